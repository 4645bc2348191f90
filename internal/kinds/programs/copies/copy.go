package copies

import (
	"errors"
	"fmt"
	"maps"
	"strconv"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/process"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/internal/sys/logfile"
)

// Names of the copies.
const first, second = "A", "B"

// programCopy is a copy of the program. It keeps its proxies and its ports when it starts again.
type programCopy struct {
	name   string
	values program.Values // with its proxies
	direct program.Values // with the servers themselves, for its probe
	log    *logfile.File

	*execution // the latest; nil before the first

	// starting is held while the copy starts, so that a proxy that asks who has opened its first
	// connection waits for the answer. It guards started.
	starting sync.Mutex
	started  *guard.Family // of the latest execution

	worked      time.Duration  // the latest time at which it certainly worked, or 0
	stretches   int            // that have ended
	established bool           // it has worked for long enough to give a stretch
	progress    time.Duration  // when it last sent a request that is no mere repetition
	names       map[string]int // how often it has sent each request
	reached     map[string]bool
	payloads    int  // that are running
	finish      bool // its payloads end at once
}

// execution is one start of a copy.
type execution struct {
	family       *guard.Family
	began        time.Duration
	exited, gone bool   // the main process has ended; all processes have
	failure      string // of the main process
	ready        bool   // it has printed the line of Config.Ready
	requested    bool   // it has sent something to a server of the lock
	tail         process.Tail
}

func (p *player) newCopy(name string) (*programCopy, error) {
	r := &programCopy{name: name, direct: maps.Clone(p.values), names: map[string]int{}, reached: map[string]bool{}}
	r.direct[program.Copy] = name
	ports, release, err := servers.ReservePorts(program.FreePorts)
	if err != nil {
		return nil, err
	}
	p.cleanups = append(p.cleanups, release)
	for i, port := range ports {
		r.direct[program.FreePort(i+1)] = strconv.Itoa(port)
	}
	routes, err := p.stage.Join(name, r)
	if err != nil {
		return nil, err
	}
	r.values = maps.Clone(r.direct)
	maps.Copy(r.values, program.ServerValues(p.stage.Split(routes)))
	if r.log, err = p.openLog("copy-" + name); err != nil {
		return nil, err
	}
	if p.Evidence == worklog.ByPayload {
		r.values[program.Payload], err = p.offerPayload(r)
	}
	return r, err
}

var errNotStarted = errors.New("it has not started")

// PIDs implements stage.Copy.
func (r *programCopy) PIDs() ([]int, error) {
	r.starting.Lock()
	family := r.started
	r.starting.Unlock()
	if family == nil {
		return nil, errNotStarted
	}
	return family.PIDs()
}

// MainPID implements stage.Copy.
func (r *programCopy) MainPID() (int, error) {
	if r.execution == nil {
		return 0, errNotStarted
	}
	return r.family.MainPID()
}

// launch starts a copy, whose last main process must have ended.
func (p *player) launch(r *programCopy) error {
	output, sink, err := process.NewOutput(p.config.Work != "" || p.config.Ready != "")
	if err != nil {
		return err
	}
	defer sink.Close()
	x := &execution{began: p.now()}
	record.Note(p.stage.Events, history.Event{F: worklog.LaunchEvent, Client: r.name})
	p.update(func() { r.execution = x })
	r.starting.Lock()
	family, err := guard.StartFamily(r.values.ExpandAll(p.config.Command), p.config.Dir, p.config.Environment(r.values), sink)
	r.started = family
	r.starting.Unlock()
	if err != nil {
		output.Close()
		return fmt.Errorf("the program cannot start: %w", err)
	}
	p.update(func() { x.family = family })
	ending, read := make(chan struct{}), make(chan struct{})
	p.cleanups = append(p.cleanups, func() error {
		close(ending)
		err := process.Kill(family)
		process.AwaitOutput(read)
		output.Close() // in case a process has escaped with it
		<-read
		return err
	})
	p.background.Go(func() {
		defer close(read)
		p.readOutput(r, x, output)
	})
	p.background.Go(func() { p.reap(r, x, read, ending) })
	return nil
}

// reap records the end of an execution, unless the story has ended it.
func (p *player) reap(r *programCopy, x *execution, read, ending <-chan struct{}) {
	err, at := x.family.Err(), p.stage.Events.Now()
	select {
	case <-ending:
		return
	default:
	}
	process.AwaitOutput(read)
	failure := x.tail.Describe(err)
	record.Note(p.stage.Events, history.Event{F: worklog.ExitEvent, Client: r.name, Until: at, Error: failure})
	p.update(func() { x.exited, x.failure = true, failure })
	<-x.family.Gone
	p.update(func() { x.gone = true })
}

// contends reports whether the latest execution has got as far as the lock. The caller must hold mu.
func (p *player) contends(r *programCopy) bool {
	return r.worked > r.began || (r.ready || p.config.Ready == "") && (r.requested || len(p.lock) == 0)
}
