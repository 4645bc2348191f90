package execute

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
	"github.com/lockcheck/lockcheck/scenarios"
)

// scheduler is the driver of a program that works by the clock. Its data is never restored, because the copies must
// remember their ticks. Each story begins and ends just after a punctual tick.
type scheduler struct {
	env       *env
	daemon    *daemon
	lastTick  time.Time // when the latest tick had its effect
	firstTick time.Time // the tick before the current story
}

func newScheduler(e *env, t *tools) (driver, modeller) {
	d := &scheduler{env: e, daemon: &daemon{env: e, launcher: t.launcher}}
	return d, fixedModel(d.makeModel)
}

func (d *scheduler) begin(ctx context.Context, s *story) error {
	e := d.env
	startsCopy := !s.observed.Alone && (!e.copies.Runs(a) || !e.copies.Runs(b))
	if err := d.daemon.ensureCopies(ctx, s); err != nil {
		return err
	}
	if startsCopy || time.Since(d.lastTick) > e.model.Period/2 {
		if ticks, err := d.awaitPunctualTick(ctx, nil); !ticks {
			e.tainted = true
			return cmp.Or(err, oracle.Missed("the ticks had stopped before it began"))
		}
	}
	if err := e.data.Mark(ctx); err != nil {
		return err
	}
	e.beginRun()
	e.data.ResetAge()
	d.firstTick = d.lastTick
	return nil
}

func (d *scheduler) move(ctx context.Context, s *story, m scenarios.Move) (made bool, err error) {
	switch m.Name {
	case move.Work, move.Alone:
		if err := s.faults.prepareOutage(ctx); err != nil {
			return true, err
		}
		return true, d.daemon.holdFirst(ctx, s, m.At.Message(), nil, func() error {
			d.daemon.addWork(s, a)
			return nil
		})
	case move.Turn:
		return true, d.turn(ctx, s, m.At.Message())
	case move.Gather:
		d.daemon.addWork(s, a)
		sleep.For(ctx, 2*d.env.model.Period)
		return true, nil
	}
	return d.daemon.move(ctx, s, m)
}

func (d *scheduler) abort(ctx context.Context, s *story) error { return d.daemon.abort(ctx, s) }

// turn gives B the time for a tick. After a cut or a freeze, it also waits for the end of A's lease.
func (d *scheduler) turn(ctx context.Context, s *story, place scenarios.Message) error {
	e := d.env
	leaseEnd := time.Now().Add(e.model.Lease * 5 / 4)
	ticked, err := d.awaitRivalTick(ctx, s)
	if err != nil {
		return err
	}
	if ticked && s.fault() != "" {
		s.noteTakeover(e.traffic.Now(), b)
	}
	if s.outlastsLease() && (ticked || e.watch.Holds(b)) {
		e.watch.Await(ctx, time.Until(leaseEnd), func() bool { return e.watch.Holds(b) })
		s.note(a, servicelog.LeaseEnded)
	}
	if err := d.daemon.endTurn(ctx, s, place); err != nil {
		return err
	}
	if s.fault() == "" {
		s.observed.Incidents = e.model.NoteExpiry(s.observed.Incidents, e.calls(), e.traffic.Now())
	}
	return nil
}

// awaitRivalTick waits until B has ticked, or is held back.
func (d *scheduler) awaitRivalTick(ctx context.Context, s *story) (ticked bool, err error) {
	e := d.env
	limit := e.model.Period * 5 / 4
	if e.model.Lease > 0 && !e.config.Tries(worklog.Cut) {
		limit = min(limit, e.model.Lease/2)
	}
	before, err := e.changes(ctx)
	if err != nil {
		return false, err
	}
	isAnswered := func(c *servicelog.Call) bool { return c.Answered != 0 }
	if !slices.ContainsFunc(e.calls().Of(a).With(servicelog.Writes), isAnswered) { // then any changes so far are B's tick
		before = nil
	}
	return d.awaitEffects(ctx, before, d.daemon.turnLimit(s, limit), func() (bool, error) {
		err := d.daemon.supervise(ctx, s, b)
		return e.watch.Holds(b), err
	})
}

func (d *scheduler) end(ctx context.Context, s *story) error {
	if err := d.daemon.release(ctx, s); err != nil {
		return err
	}
	ticks, err := d.awaitLastTick(ctx, s)
	if err != nil {
		return err
	}
	s.observed.Span = d.lastTick.Sub(d.firstTick)
	if err := s.observe(ctx); err != nil {
		return err
	}
	if !ticks {
		s.observed.Stuck = fmt.Sprintf("no tick had its effect within %v", d.daemon.stuckLimit(s.pace).Round(time.Second))
	} else if err := d.checkInvariant(ctx, s); err != nil {
		return err
	}
	if d.env.config.Invariant != "" && s.log.Rows != nil { // the damage stays, and would fail the invariant of later stories
		d.env.tainted = true
	}
	return d.daemon.close(ctx, s)
}

// awaitLastTick watches the ticks until a fault can have no further effect. It returns false if the ticks have stopped.
func (d *scheduler) awaitLastTick(ctx context.Context, s *story) (ticks bool, err error) {
	e := d.env
	if err := d.daemon.awaitPause(ctx, a); err != nil {
		return false, err
	}
	span := e.model.Lease * 5 / 4    // an interrupted tick may run again when its lease ends
	if s.hasMove(move.EndSessions) { // detecting two leaders takes several ticks
		span = max(span, 3*e.model.Period)
	}
	for {
		ticks, err := d.awaitPunctualTick(ctx, s)
		if !ticks || !s.observed.Interrupted || e.watch.Since(s.incidents().FaultTime()) >= span {
			return ticks, err
		}
	}
}

// checkInvariant gives a failed invariant a second try if a tick ran at the same time.
func (d *scheduler) checkInvariant(ctx context.Context, s *story) error {
	calls := len(d.env.calls())
	if err := s.checkInvariant(ctx); err != nil || !s.breaksInvariant() || len(d.env.calls()) <= calls {
		return err
	}
	if ticks, err := d.awaitPunctualTick(ctx, s); !ticks {
		return err
	}
	return s.checkInvariant(ctx)
}
