package execute

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/traffic"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/watch"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// This file lets the requests of a service or the runs of a job come to their end.

// finishRequests ends all holds, and waits until the copies have finished all requests. A request that hangs makes the story stuck.
func finishRequests(ctx context.Context, s *story) error {
	if err := releaseHolds(ctx, s); err != nil {
		return err
	}
	if s.observed.Interrupted {
		if err := finishInterrupted(ctx, s); err != nil {
			return err
		}
	}
	limit := hangLimit(s) * time.Duration(max(1, len(s.attempts)/2))
	if !s.env.awaitAnswers(ctx, limit, func() bool { return len(s.pending()) == 0 }) {
		if err := context.Cause(ctx); err != nil {
			return err
		}
		format := s.env.config.Kind.Reword("a request still waited after %v, although nothing held it back")
		s.observed.Stuck = fmt.Sprintf(format, limit.Round(time.Second))
		s.tools.hopeless[hangKey(s)] = true
	}
	s.abandonAll()
	s.tools.client.awaitLateWork(ctx, s.attempts...)
	if err := s.tools.backlog.drain(ctx, drainOptions{enough: func() (bool, error) { return isDataComplete(ctx, s) }}); err != nil {
		return err
	}
	s.markEnded()
	return s.endBurst(ctx)
}

func releaseHolds(ctx context.Context, s *story) error {
	if s.isBurst {
		awaitBurst(ctx, s)
	} else if !s.observed.Interrupted {
		if err := takeTurns(ctx, s); err != nil {
			return err
		}
	}
	err := s.faults.resume()
	s.env.traffic.Release(b)
	return err
}

// awaitBurst waits until all requests of a burst have reached their copies.
func awaitBurst(ctx context.Context, s *story) {
	e := s.env
	isOnItsWay := func(x *attempt) bool {
		if e.rules.startsProcess {
			return !e.watch.Holds(x.Copy)
		}
		return !x.arrived.Load()
	}
	e.watch.Await(ctx, second+5*e.model.Requests[0].Took, func() bool { return !slices.ContainsFunc(s.pending(), isOnItsWay) })
	e.watch.Settle(ctx, moment)
}

// takeTurns lets each held request go on alone, until it is answered or blocked. If both went on at once, chance would
// order their calls. The story could then fail by a race that its moves do not describe, and its replay would pass.
func takeTurns(ctx context.Context, s *story) error {
	e := s.env
	both := s.pending()
	if len(both) != 2 || both[0].Copy == both[1].Copy {
		return nil
	}
	for i, x := range both {
		other := both[1-i]
		if !e.watch.Holds(x.Copy) || other.hasEnded() {
			continue
		}
		e.traffic.Hold(other.Copy, func(c *traffic.Call, reply bool) bool { return !reply && !c.Background })
		if err := s.faults.thaw(); err != nil {
			return err
		}
		e.traffic.Release(x.Copy)
		if err := follow(ctx, s, x, false); err != nil {
			return err
		}
	}
	return nil
}

// finishInterrupted ends the lease of a lock that nobody will release, so that no request has to wait for it.
// If A hangs after the fault, A is killed: such a hang says nothing about the lock.
func finishInterrupted(ctx context.Context, s *story) error {
	e := s.env
	patience := longestDelay + 10*s.profile().Took
	e.watch.Await(ctx, patience, func() bool { return len(s.pending()) < 2 })
	for _, x := range s.pending() {
		r := watched(s, x)
		r.Backoff = 0
		if _, err := e.watch.Follow(ctx, r, watch.Answered|watch.Waiting, patience); err != nil {
			return err
		}
		if len(s.pending()) != 1 || e.watch.Await(ctx, e.model.Late.Quiet, x.hasEnded) {
			continue
		}
		if e.traffic.Activity(x.Copy, 0).Denied {
			if err := e.endLeases(ctx); err != nil {
				return err
			}
		}
	}
	if e.watch.Await(ctx, patience, s.first().hasEnded) || ctx.Err() != nil {
		return context.Cause(ctx)
	}
	s.first().abandon()
	if err := s.faults.retire(e.config.Kind.Reword("its request got no response")); err != nil {
		return err
	}
	return e.endLeases(ctx)
}

// hangKey returns the key in tools.hopeless for a hang of this story.
func hangKey(s *story) string {
	return fmt.Sprintln("hang", s.profile().Title, s.first().Index, s.observed.Interrupted) // all rounds use the same indexes
}

// hangLimit returns how long a request may take before it counts as hung. The limit is short if a fault on the same
// request has caused a hang before, because a wrong guess then only repeats that finding.
func hangLimit(s *story) time.Duration {
	m := s.env.model
	if s.observed.Interrupted && s.tools.hopeless[hangKey(s)] {
		return m.Bound() - m.Margin() + second
	}
	return m.Bound()
}

// isDataComplete reports whether the data already equals that of a serial run. The story then need not wait for another poll.
func isDataComplete(ctx context.Context, s *story) (_ bool, err error) {
	e := s.env
	if !e.model.Backlog.AwaitsPolls() || !s.tools.backlog.isServed(0) {
		return false, nil
	}
	sofar := s.observed
	if sofar.Run, err = e.snapshot(ctx, s.attempts...); err != nil {
		return false, err
	}
	for i, r := range sofar.Requests {
		sofar.Requests[i].Ended = max(r.Ended, e.traffic.Now())
	}
	return e.oracle.IsDrained(&sofar), nil
}

// findPooledLock makes the story stuck if the pool's idle sessions have more locks than usual. A later request would not
// detect such a lock reliably, because the request may get the very session that holds the lock.
func findPooledLock(ctx context.Context, s *story, usual int) error {
	e := s.env
	if !e.config.Pooled() || s.isStuck() || len(e.calls().With(servicelog.Locks)) == 0 {
		return nil
	}
	released, err := e.watch.Poll(ctx, second, func() (bool, error) {
		locks, err := e.database.IdleLocks(ctx)
		return locks <= usual, err
	})
	if err == nil && !released {
		s.observed.Stuck = "an idle session in the pool still has the lock, so whoever gets another session cannot take it"
	}
	return err
}
