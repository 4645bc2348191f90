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
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
)

// mostLanes limits --parallel, because each lane has servers of its own.
const mostLanes = 16

// lane is a set of servers with its executor. Each lane makes its own serial runs, so lanes share nothing.
type lane struct {
	servers  *run.Lane // nil until a story needs the servers
	executor *execute.Executor
}

// lanes implements executors on real servers. It plays each story on whichever lane is idle.
type lanes struct {
	ctx     context.Context // ends the servers of all lanes
	test    *explore.Test
	setting execute.Setting
	control explore.Case

	idle       chan *lane
	ready      atomic.Int64  // how many lanes take stories
	grown      chan struct{} // receives when ready has grown
	closing    chan struct{}
	opening    sync.WaitGroup
	sharedFile string // a file that all lanes would write, which keeps the test to one lane; or ""

	mu          sync.Mutex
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
	if wanted := min(lanesFor(c), mostLanes); wanted > 1 {
		changedFile := c.WatchFolder(t.Out)
		l.setting.Tried = sync.OnceFunc(func() {
			if c.Parallel == 0 {
				l.sharedFile = changedFile()
			}
			if l.sharedFile == "" {
				l.grow(wanted - 1)
			}
		})
	}
	return l
}

// lanesFor returns how many stories should run at a time, regardless of mostLanes.
func lanesFor(c *program.Config) int {
	const mostByDefault = 4
	perCore := rulesOf(c).lanesPerCore
	switch {
	case perCore == 0:
		return 1
	case c.Parallel > 0:
		return c.Parallel
	case c.Reset != "": // all lanes would reset the same store
		return 1
	case c.Contained(): // each lane runs all services of the compose file
		return 2
	}
	return min(mostByDefault, perCore*runtime.GOMAXPROCS(0))
}

func (l *lanes) notes() []string {
	if l.sharedFile != "" {
		return []string{program.SharedFileNote(l.sharedFile)}
	}
	if wanted := lanesFor(l.setting.Config); wanted > mostLanes {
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
			played, err := l.playOn(one, l.control, execute.Pace{Abort: l.closing})
			if err == nil && played.Status == reports.Pass {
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
	played, err := l.playOn(one, c, pace)
	if err != nil {
		return execution{}, err
	}
	return execution{played: played, Result: one.executor.Result()}, nil
}

func (l *lanes) locate(ctx context.Context, calls []execute.Blamed) []servicelog.Origin {
	one := <-l.idle
	defer func() { l.idle <- one }()
	if one.servers == nil { // the lane could not be opened
		return nil
	}
	return one.executor.Locate(ctx, calls...)
}

func (l *lanes) playOn(one *lane, c explore.Case, pace execute.Pace) (_ *run.Played, err error) {
	if one.servers != nil && !one.executor.CanPlay() {
		l.shut(one)
	}
	if one.servers == nil {
		one.executor = &execute.Executor{Setting: l.setting}
		c.Player = one.executor
		if one.servers, err = run.OpenLane(l.ctx, c.Scenario, l.test.Options(c)); err != nil {
			return nil, err
		}
	}
	one.executor.Pace = pace
	one.servers.Accept(c.Spec.Accepted)
	played, err := one.servers.Play(c.Scenario, "")
	if err == nil && played.Status != reports.Pass {
		keepWithLogs(played, one.executor.Logs())
	}
	return played, err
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
	shutting.Wait()
	return errors.Join(l.closeErrors...)
}
