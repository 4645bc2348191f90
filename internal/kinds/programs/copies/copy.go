package copies

import (
	"context"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/process"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/rig"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
)

// Names of the copies.
const first, second = "A", "B"

// programCopy is a copy of the program, with the evidence of its work.
type programCopy struct {
	*rig.Copy
	name       string
	*execution // the latest; nil before the first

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
	began        time.Duration
	exited, gone bool   // the main process has ended; all processes have
	failure      string // of the main process
	ready        bool   // it has printed the line of Config.Ready
	requested    bool   // it has sent something to a server of the lock
}

func (p *player) newCopy(name string) (*programCopy, error) {
	c, err := p.rig.NewCopy(name, p.config)
	r := &programCopy{Copy: c, name: name, names: map[string]int{}, reached: map[string]bool{}}
	if err == nil && p.Evidence == worklog.ByPayload {
		r.Values[program.Payload], err = p.offerPayload(r)
	}
	return r, err
}

// launch starts a copy, whose last main process must have ended.
func (p *player) launch(r *programCopy) error {
	x := &execution{began: p.now()}
	record.Note(p.stage.Events, history.Event{F: worklog.LaunchEvent, Client: r.name})
	p.update(func() { r.execution = x })
	started, err := r.Start(p.readLines(r, x))
	if err != nil {
		return err
	}
	ending := make(chan struct{})
	p.rig.Defer(func() error { close(ending); return nil })
	p.background.Go(func() { p.reap(r, x, started, ending) })
	return nil
}

// reap records the end of an execution, unless the story has ended it.
func (p *player) reap(r *programCopy, x *execution, started *process.Process, ending <-chan struct{}) {
	<-started.Exited
	at := p.stage.Events.Now()
	select {
	case <-ending:
		return
	default:
	}
	failure, _ := started.Wait(context.Background()) // it has ended
	record.Note(p.stage.Events, history.Event{F: worklog.ExitEvent, Client: r.name, Until: at, Error: failure})
	p.update(func() { x.exited, x.failure = true, failure })
	<-started.Gone
	p.update(func() { x.gone = true })
}

// contends reports whether the latest execution has got as far as the lock. The caller must hold mu.
func (p *player) contends(r *programCopy) bool {
	return r.worked > r.began || (r.ready || p.config.Ready == "") && (r.requested || len(p.lock) == 0)
}
