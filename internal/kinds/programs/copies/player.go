// Package copies plays stories with two copies of a whole program. It starts them behind their
// proxies, disturbs one, collects the evidence of their work, and runs the user's checks.
package copies

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/outage"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/rig"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
	"github.com/lockcheck/lockcheck/internal/wire"
	"github.com/lockcheck/lockcheck/scenarios"
)

// player plays one story. Its times are those of the history.
type player struct {
	worklog.Program
	ctx    context.Context
	stage  *stage.Stage
	config *program.Config
	rig    *rig.Rig
	random *rand.Rand
	lock   []backends.Endpoint // the lock's servers that clients use
	a, b   *programCopy        // faults hit a

	since  time.Duration  // when the fault began
	kind   string         // of the fault, or ""
	visits bool           // B must finish its job before the fault on A is healed
	outage *outage.Outage // nil unless the servers fail
	mends  []func() error

	stopHelpers func()         // ends load and probes
	background  sync.WaitGroup // all other goroutines; they end once the rig is closed

	mu         sync.Mutex // guards the fields below, and those of copies and executions
	changed    chan struct{}
	requests   []worklog.Request
	unreadable []wire.Message // an example, if some traffic has no names
	loadFails  string         // how the load has failed, unless it ever succeeded
	bypass     error
}

// Play plays the moves of a story, and ends all copies. It writes their output into the stage's folder.
// The stage needs Config.Program.
func (plan Plan) Play(ctx context.Context, s *stage.Stage, sc *scenarios.Scenario) (err error) {
	c := plan.Config
	p := &player{ctx: ctx, stage: s, config: c, changed: make(chan struct{}), stopHelpers: func() {}}
	// A log has the time at which each line arrived, as the diagram shows it.
	p.rig = &rig.Rig{Config: c, Stage: s, LogDir: s.Dir, Stamp: func() string { return fmt.Sprintf("%9.1f  ", p.now().Seconds()*1e3) }}
	p.random = rand.New(rand.NewPCG(uint64(s.Seed), 0))
	p.Program = worklog.Program{
		Once: c.Once, Evidence: c.Evidence(), Lease: s.Lease, Leased: c.TTL > 0, Alone: isAlone(sc), Data: c.Data,
	}
	record.Note(s.Events, history.Event{F: worklog.ProgramEvent, Value: record.Encode(p.Program)})
	defer func() { err = p.close(err) }()
	if err := p.open(); err != nil {
		return err
	}
	if err := p.prepareOutage(sc.Moves); err != nil {
		return err
	}
	for _, m := range sc.Moves {
		if err := p.make(m); err != nil {
			return err
		}
	}
	return p.end()
}

// open prepares the data and the copies, and starts what runs beside them.
func (p *player) open() (err error) {
	if err := p.rig.Open(); err != nil {
		return err
	}
	if p.lock, err = p.rig.NameServers(); err != nil {
		return err
	}
	p.rig.AddSecrets(p.rig.FindSecrets(p.config))
	p.stage.Listen(p.heard)
	if p.a, err = p.newCopy(first); err != nil {
		return err
	}
	if p.b, err = p.newCopy(second); err != nil {
		return err
	}
	if err := p.setUp(); err != nil {
		return err
	}
	return p.startHelpers()
}

// close ends everything that the story has started, and completes the history. It returns why the
// story did not reach its end; failure is the reason so far.
func (p *player) close(failure error) error {
	p.stopHelpers()
	err := p.rig.Close()
	p.background.Wait()
	p.noteRequests()
	switch {
	case p.ctx.Err() != nil:
		failure = context.Cause(p.ctx)
	case p.bypass != nil:
		failure = p.bypass // other failures may follow from it
	}
	return errors.Join(err, failure)
}

func (p *player) now() time.Duration { return time.Duration(p.stage.Events.Now()) }

// update changes what mu guards, and wakes those who wait.
func (p *player) update(change func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change()
	close(p.changed)
	p.changed = make(chan struct{})
}

// holds evaluates a condition on what mu guards.
func (p *player) holds(condition func() bool) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return condition()
}

// await waits until a condition holds, for at most the time limit. It reports whether it does.
func (p *player) await(limit time.Duration, condition func() bool) bool {
	deadline := p.now() + limit
	return p.awaitUntil(func() time.Duration { return deadline }, condition)
}

// awaitUntil is await with a deadline that may move. It calls both functions with mu held.
func (p *player) awaitUntil(deadline func() time.Duration, condition func() bool) bool {
	for p.ctx.Err() == nil {
		p.mu.Lock()
		met, left, changed := condition(), deadline()-p.now(), p.changed
		p.mu.Unlock()
		if met || left <= 0 {
			return met
		}
		select {
		case <-changed:
		case <-time.After(left):
		case <-p.ctx.Done():
		}
	}
	return false
}

// sleep lets time pass, as for a lease. It reports whether the story goes on.
func (p *player) sleep(d time.Duration) bool { return sleep.For(p.ctx, d) }

// expiry returns the time after which a lock is certainly free if its holder has stopped renewing
// it, or has lost its connection.
func (p *player) expiry() time.Duration {
	const margin = 500 * time.Millisecond
	if !p.Leased {
		return margin
	}
	return p.Lease*5/4 + margin
}

// Patience returns how long a story waits for B to take over from A.
func Patience(c *program.Config) time.Duration {
	return max(c.TTL, program.DefaultLease)*3/2 + time.Second + c.Learnt.Takes
}

func (p *player) patience() time.Duration { return Patience(p.config) }

// bound returns the time after which an undisturbed copy counts as stuck. It is generous,
// because a verdict depends on it.
func (p *player) bound() time.Duration {
	if p.config.Learnt.Takes == 0 {
		return p.config.Timeout
	}
	return p.patience() + min(p.config.Timeout, max(10*time.Second, 10*p.config.Learnt.Takes))
}
