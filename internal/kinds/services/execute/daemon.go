package execute

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/scenarios"
)

// daemon has what workers and schedulers share. Their copies fetch the work themselves, so a story cannot choose
// a copy. Instead, whichever copy reaches the hold first gets the name A.
type daemon struct {
	env      *env
	launcher *launcher
}

// startAlone runs the set-up, and starts A. title names the work in reports.
func (d *daemon) startAlone(ctx context.Context, title string) error {
	e := d.env
	if err := e.learn(ctx, learn.Begin{Titles: []string{title}}); err != nil {
		return err
	}
	e.traffic.FollowPolls()
	if err := e.shell.SetUp(ctx); err != nil {
		return err
	}
	if e.config.Invariant == "" { // only an invariant would notice files that the lanes share
		e.tried()
	}
	if err := d.launcher.launch(ctx, a); err != nil {
		return err
	}
	return inOrder(ctx, d.launcher.launchDependents, e.track)
}

// requireRunning returns an error if A has ended although it had no rival.
func (d *daemon) requireRunning() error {
	e := d.env
	if e.copies.Runs(a) {
		return nil
	}
	p := e.inspector.Process(a)
	exit := cmp.Or(p.Said.Describe(p.Err()), learn.Succeeded)
	err := fmt.Errorf("the %s ends without a second replica: %s. If it is a job, add --once", e.config.Kind, exit)
	return e.inspector.WithLog(err, a)
}

// profile returns what one copy does for an item or a tick.
func (d *daemon) profile() learn.Profile { return d.env.model.Requests[0] }

// ensureRunning starts a copy unless it is running. Start-up calls that are not in the profile are marked as background.
func (d *daemon) ensureRunning(ctx context.Context, name string) error {
	e := d.env
	if e.copies.Runs(name) {
		return nil
	}
	e.traffic.Begin()
	if err := d.launcher.launch(ctx, name); err != nil {
		return err
	}
	e.watch.Settle(ctx, 3*moment)
	e.traffic.MarkBackground(func(c *servicelog.Call) bool { return !d.profile().Has(c) })
	return nil
}

// ensureCopies starts the copies that a story needs.
func (d *daemon) ensureCopies(ctx context.Context, s *story) error {
	if err := d.ensureRunning(ctx, a); err != nil || s.observed.Alone {
		return err
	}
	return d.ensureRunning(ctx, b)
}

func (d *daemon) swap() {
	d.env.traffic.Swap()
	d.env.copies.Swap()
}

// addWork adds an item or a tick to a story. It counts as a request that has succeeded at once.
func (d *daemon) addWork(s *story, name string) {
	x := &attempt{cancel: func() {}, done: make(chan struct{})}
	x.Copy = name
	x.Sent = d.env.traffic.Now()
	x.Outcome = servicelog.Done
	close(x.done)
	s.attempts = append(s.attempts, x)
}

// patience returns how long a story waits for a takeover that may never happen.
// It allows two leases, because many queues look for expired items only once per lease.
func (d *daemon) patience(p Pace) time.Duration {
	e := d.env
	measured := min(p.Takeover*3/2, e.config.Timeout)
	return max(2*e.model.Lease, measured) + 2*e.model.Chance + second
}

// stuckLimit returns how long a story waits before it reports that the work has stopped.
func (d *daemon) stuckLimit(p Pace) time.Duration { return max(d.env.config.Timeout, 2*d.patience(p)) }

// turnLimit returns how long B gets to begin its work while A is held back.
// It returns the argument usual, except after a cut, a freeze or an outage.
func (d *daemon) turnLimit(s *story, usual time.Duration) time.Duration {
	switch {
	case s.outlastsLease() && d.env.model.Lease == 0 && s.pace.Takeover == 0: // a replay has measured no takeover
		return d.stuckLimit(s.pace)
	case s.outlastsLease(), s.faults.outage != nil:
		return d.patience(s.pace) + d.env.facts.Start
	}
	return usual
}

// areIdle reports whether each named copy has finished its work, is held back, or waits for the other copy.
func (d *daemon) areIdle(ctx context.Context, names ...string) (bool, error) {
	for _, name := range names {
		if works, err := d.env.watch.Works(ctx, name, d.env.calls().Of(name), d.profile()); works || err != nil {
			return false, err
		}
	}
	return true, nil
}

// awaitPause lets a copy work as far as it can.
func (d *daemon) awaitPause(ctx context.Context, name string) error {
	_, err := d.env.watch.Poll(ctx, d.env.model.Bound(), func() (bool, error) { return d.areIdle(ctx, name) })
	return err
}

// endTurn lets B work as far as it can. The story is missed if B does not reach place, unless place is the zero value.
func (d *daemon) endTurn(ctx context.Context, s *story, place scenarios.Message) error {
	e := d.env
	if err := d.awaitPause(ctx, b); err != nil || place.Command == "" {
		return err
	}
	if !e.watch.Await(ctx, e.model.Chance, func() bool { return e.watch.Holds(b) }) {
		s.observed.Missed = b + " did not send " + place.Command
	}
	return nil
}

// move makes the moves that are the same for workers and schedulers.
func (d *daemon) move(ctx context.Context, s *story, m scenarios.Move) (made bool, err error) {
	switch m.Name {
	case move.Cut, move.Freeze: // the next move, B's turn, waits for the end of the lease
		return true, s.faults.isolate(ctx, m.Name)
	case move.EndSessions:
		s.faults.interrupt(move.Reset)
		s.note(a, servicelog.SessionEnded)
		return true, d.env.traffic.ResetSessions(a)
	case move.Resume:
		if err := s.faults.resume(); err != nil {
			return true, err
		}
		return true, d.awaitPause(ctx, a)
	case move.Request, move.Retry, move.Finish, move.Delay:
		return true, unknownMove(d.env, m)
	}
	return false, nil
}

// supervise restarts each named copy that has ended, as systemd or Kubernetes would.
func (d *daemon) supervise(ctx context.Context, s *story, names ...string) error {
	const mostRestarts = 6
	if err := context.Cause(ctx); err != nil || s.observed.Alone {
		return err
	}
	for _, name := range names {
		if d.env.copies.Runs(name) || s.restarts == mostRestarts {
			continue
		}
		if err := d.restart(ctx, s, name); err != nil {
			return err
		}
	}
	return nil
}

func (d *daemon) restart(ctx context.Context, s *story, name string) error {
	e := d.env
	if p := e.inspector.Process(name); p != nil && s.fault() == "" {
		s.remark("a replica ended without a fault, and was started again: " + p.Said.LastWords())
	}
	if _, err := s.noteCrash(ctx, name); err != nil {
		return err
	}
	if err := errors.Join(e.copies.Stop(name), e.resetHeld(name)); err != nil {
		return err
	}
	if _, err := e.copies.Spawn(name); err != nil {
		return err
	}
	e.inspector.Scan(name)
	s.restarts++
	s.note(name, servicelog.StartsAgain)
	return nil
}

// release lets A go on, and then B.
func (d *daemon) release(ctx context.Context, s *story) error {
	defer d.env.traffic.Release(b)
	if err := s.faults.resume(); err != nil || !d.env.watch.Holds(b) {
		return err
	}
	return d.awaitPause(ctx, a)
}

// close completes a story, and leaves the copies in a state that the next story can rely on.
func (d *daemon) close(ctx context.Context, s *story) (err error) {
	e := d.env
	s.observed.Judged = !s.isStuck()
	s.observed.TriedLater = true
	if s.isStuck() || s.breaksInvariant() { // the cause may be in a store that nothing restores
		e.tainted = true
	}
	for _, name := range []string{a, b} {
		isRestart := func(i servicelog.Incident) bool { return i.Kind == servicelog.StartsAgain && i.Copy == name }
		if slices.ContainsFunc(s.observed.Incidents, isRestart) {
			e.awaitIdle(ctx, name, 3*e.facts.Start)
		} else if name == a && s.observed.Interrupted { // A may live on without its connection
			err = e.copies.Stop(a)
		}
	}
	return err
}

// abort ends the story and marks the servers as tainted, because an unfinished item or tick may have left data anywhere.
func (d *daemon) abort(ctx context.Context, s *story) error {
	d.env.tainted = true
	return s.abort(ctx)
}
