package services

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/processes"
	"github.com/lockcheck/lockcheck/internal/kinds/services/explain"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/sys/memory"
	"github.com/lockcheck/lockcheck/reports"
)

// lane is a set of servers with its executor. Each lane makes its own serial runs, so lanes share nothing.
type lane struct {
	servers  *run.Lane // nil until a story needs the servers
	executor *execute.Executor
}

// lanes implements executors on real servers. It plays each story on whichever lane is idle.
// For an application that is always the first lane, because the search addresses the further ones itself.
type lanes struct {
	ctx     context.Context // ends the servers of all lanes
	test    *explore.Test
	setting execute.Setting
	control explore.Case

	idle        chan *lane
	ready       atomic.Int64  // how many lanes take stories
	grown       chan struct{} // receives when ready has grown
	closing     chan struct{}
	opening     sync.WaitGroup
	sharedFile  string        // a file that all lanes would write, which keeps the test to one lane; or ""
	changedFile func() string // returns a file that the program has changed in its folder, or ""; nil if only one lane is wanted

	// Only an application has these.
	testing          sync.Mutex // lets the tests run on one lane at a time, because they may share files and ports
	availableAtFirst int64      // bytes of memory before the first lane started
	size             int64      // bytes of memory that the first lane needs
	unreadStore      string

	mu          sync.Mutex
	further     []*lane // the lanes of an application besides the first
	closeErrors []error // from the lanes that have been shut; close returns them
}

func newLanes(ctx context.Context, t *explore.Test, setting execute.Setting) *lanes {
	c := setting.Config
	l := &lanes{
		ctx:     ctx,
		test:    t,
		setting: setting,
		control: caseOf(t.Subjects[0], "", plan.Control(c)),
		idle:    make(chan *lane, mostLanes),
		grown:   make(chan struct{}, 1),
		closing: make(chan struct{}),
	}
	l.add(&lane{})
	if l.wanted() == 1 {
		return l
	}
	l.changedFile = c.WatchFolder(t.Out)
	if c.Records() {
		l.availableAtFirst = memory.Available()
	} else {
		l.setting.Tried = sync.OnceFunc(l.growUnlessShared)
	}
	return l
}

func (l *lanes) wanted() int {
	return min(lanesFor(l.setting.Config, runtime.GOMAXPROCS(0)), mostLanes)
}

func (l *lanes) growUnlessShared() {
	if l.setting.Config.Parallel == 0 {
		l.sharedFile = l.changedFile()
	}
	if l.sharedFile == "" {
		l.grow(l.wanted() - 1)
	}
}

func (l *lanes) notes() []string {
	if l.sharedFile != "" {
		return []string{program.SharedFileNote(l.sharedFile)}
	}
	if wanted := lanesFor(l.setting.Config, runtime.GOMAXPROCS(0)); wanted > mostLanes {
		return []string{fmt.Sprintf("--parallel %d was lowered to %d, because each story needs servers of its own", wanted, mostLanes)}
	}
	return nil
}

func (l *lanes) add(one *lane) {
	l.idle <- one
	l.ready.Add(1)
	select {
	case l.grown <- struct{}{}:
	default:
	}
}

func (l *lanes) room() int { return int(l.ready.Load()) }

func (l *lanes) roomier() <-chan struct{} { return l.grown }

// grow opens n further lanes in the background. A lane is used only if it passes the control story.
func (l *lanes) grow(n int) {
	for range n {
		l.opening.Go(func() {
			one := &lane{}
			x, err := l.playOn(one, l.control, execute.Pace{Abort: l.closing})
			if err == nil && x.played.Status == reports.Pass {
				l.add(one)
			} else {
				l.shut(one)
			}
		})
	}
}

func (l *lanes) play(c explore.Case, pace execute.Pace) (execution, error) {
	one := <-l.idle
	defer func() { l.idle <- one }()
	x, err := l.playOn(one, c, pace)
	isFirstRecording := x.Application != nil && c.Scenario.Moves == nil
	if isFirstRecording && l.wanted() > 1 {
		l.measure(one, x.Application)
	}
	return x, err
}

func (l *lanes) locate(ctx context.Context, calls []execute.Blamed) []servicelog.Origin {
	one := <-l.idle
	defer func() { l.idle <- one }()
	if one.servers == nil { // the lane could not be opened
		return nil
	}
	return one.executor.Locate(ctx, calls...)
}

func (l *lanes) awaitTimers(ctx context.Context) (execute.Result, bool) {
	one := <-l.idle
	defer func() { l.idle <- one }()
	if one.servers == nil || !one.executor.CanPlay() {
		return execute.Result{}, false
	}
	return one.executor.AwaitTimers(ctx), true
}

func (l *lanes) withWorkshop(use func(explain.Workshop)) {
	one := <-l.idle
	defer func() { l.idle <- one }()
	if one.servers != nil {
		use(one.executor)
	}
}

// playOn plays a story, on new servers if the lane has none that it can use.
func (l *lanes) playOn(one *lane, c explore.Case, pace execute.Pace) (execution, error) {
	if one.servers != nil && !one.executor.CanPlay() {
		l.shut(one)
	}
	if one.servers == nil {
		return l.start(one, l.setting, c, pace)
	}
	return one.play(c, pace)
}

// start starts the servers of a lane, and plays its first story. The caller must shut the lane even after an error.
func (l *lanes) start(one *lane, setting execute.Setting, c explore.Case, pace execute.Pace) (_ execution, err error) {
	if setting.Config.Records() {
		l.testing.Lock()
		defer l.testing.Unlock()
	}
	one.executor = &execute.Executor{Setting: setting}
	c.Player = one.executor
	one.servers, err = run.OpenLane(l.ctx, c.Scenario, l.test.Options(c))
	if err != nil {
		return execution{}, err
	}
	return one.play(c, pace)
}

func (one *lane) play(c explore.Case, pace execute.Pace) (execution, error) {
	one.executor.Pace = pace
	one.servers.Accept(c.Spec.Accepted)
	played, err := one.servers.Play(c.Scenario, "")
	if err != nil {
		return execution{}, err
	}
	if played.Status != reports.Pass {
		keepWithLogs(played, one.executor.Logs())
	}
	return execution{played: played, Result: one.executor.Result()}, nil
}

// keepWithLogs makes played.Keep write the logs into the run's folder too.
func keepWithLogs(played *run.Played, logs func() processes.Logs) {
	keep := played.Keep
	played.Keep = func() (*reports.Run, error) {
		r, err := keep()
		if err == nil && r.Unsaved == nil {
			r.Unsaved = logs().Save(r.Dir)
		}
		return r, err
	}
}

func (l *lanes) shut(one *lane) {
	if one.servers == nil {
		return
	}
	err := errors.Join(one.executor.Close(), one.servers.Close(nil))
	one.servers = nil
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closeErrors = append(l.closeErrors, err)
}

// close ends all lanes. No story may be in progress.
func (l *lanes) close() error {
	close(l.closing)
	l.opening.Wait()
	var shutting sync.WaitGroup
	for range l.room() {
		shutting.Go(func() { l.shut(<-l.idle) })
	}
	for _, one := range l.further {
		shutting.Go(func() { l.shut(one) })
	}
	shutting.Wait()
	return errors.Join(l.closeErrors...)
}
