package execute

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

// This file checks that a story has left no lock behind.

// tryLater restores the data except for the locks, and sends the story's first request to each copy.
// The story is stuck unless that request does what it does alone.
func tryLater(ctx context.Context, s *story) error {
	for _, name := range []string{b, a} {
		if s.isStuck() || s.env.inspector.Process(name) == nil {
			return nil
		}
		if err := tryLaterOn(ctx, s, name); err != nil {
			return err
		}
	}
	return nil
}

func tryLaterOn(ctx context.Context, s *story, name string) error {
	e := s.env
	try, err := sendUntilWorked(ctx, s, name)
	switch {
	case errors.Is(err, contents.ErrLocked):
		s.observed.Stuck = contents.ErrLocked.Error()
		return nil
	case err != nil:
		return err
	case try.worked, try.attempt.succeeded() && !try.lockedOut:
		return compareLater(ctx, s, try.run)
	case name == a && s.fault() != "":
		return s.faults.retire("a later request gets " + e.describe(try.attempt))
	case try.lockedOut || try.attempt.Outcome == servicelog.Unknown:
		s.observed.Stuck = "with the data as at the start, a later request does not do its work, and gets " + e.describe(try.attempt)
		return nil
	}
	return failsAfterRestore(e, try.attempt)
}

// compareLater uses a later request to check that the model still holds.
func compareLater(ctx context.Context, s *story, run learn.Run) error {
	if skipsQueuedWork(s) {
		return nil
	}
	return s.env.learn(ctx, learn.Repeat{Run: run})
}

// skipsQueuedWork reports whether a later request can do without its queued work, which would cost another poll.
// Work that the story has not disturbed cannot have left a lock.
func skipsQueuedWork(s *story) bool {
	return s.env.model.Backlog.AwaitsPolls() && !s.holdsWork && !s.hasMove(move.Work)
}

// laterTry is a request after a story.
type laterTry struct {
	attempt      *attempt
	run          learn.Run
	worked       bool
	lockedOut    bool // a lock may have kept the request from its work
	unknownLease bool // the story may have left a lock whose lease lockcheck cannot read
}

// sendUntilWorked repeats a later request until it does its work, or until the patience ends. It returns the last try.
func sendUntilWorked(ctx context.Context, s *story, to string) (laterTry, error) {
	c := s.env.config
	began := time.Now()
	var patience time.Duration
	for tries := 1; ; tries++ {
		try, err := sendLater(ctx, s, to)
		if err != nil {
			return try, err
		}
		if try.unknownLease && to == b {
			patience = cmp.Or(c.TTL*3/2, c.Timeout) + second
		} else if try.lockedOut {
			patience = second
		}
		waited := time.Since(began)
		if try.worked && try.unknownLease {
			return try, requireKnownLease(s, waited)
		}
		if try.worked || hasTriedEnough(tries, waited, patience) {
			return try, nil
		}
		sleep.For(ctx, min(waited, second/2))
	}
}

// sendLater restores the data, and sends the story's first request once. The locks stay, but a fault ends their leases.
func sendLater(ctx context.Context, s *story, to string) (try laterTry, err error) {
	e := s.env
	lockStays := false
	mayHaveLease := e.model.Unreadable
	isUndone := func(c contents.Change) bool {
		lock := e.model.Filter.Leftover(c)
		if lock == normalize.NoLock || (lock == normalize.Leased && s.fault() != "") {
			return true
		}
		lockStays = true
		mayHaveLease = mayHaveLease || lock == normalize.Stamped
		return false
	}
	if err := s.tools.restorer.restorePart(ctx, isUndone, to); err != nil {
		return try, err
	}
	i := s.first().Index
	if skipsQueuedWork(s) {
		try.attempt = s.tools.client.start(ctx, i, e.sender.List()[i], to)
		s.tools.client.await(ctx, try.attempt, e.model.Bound())
	} else if try.attempt, err = s.tools.client.send(ctx, i, e.sender.List()[i], to, e.model.Bound()); err != nil {
		return try, err
	}
	if try.run, err = e.snapshot(ctx, try.attempt); err != nil {
		return try, err
	}
	try.worked = e.model.Worked(try.run)
	try.unknownLease = mayHaveLease && s.observed.Interrupted
	showsLock := lockStays || try.unknownLease || len(e.calls().With(servicelog.Denied)) > 0
	try.lockedOut = showsLock && !try.worked
	return try, nil
}

// requireKnownLease returns an error if a lock became free only after a long wait, and --ttl is not set.
// Such a lock has an unknown lease, which no story has outlasted.
func requireKnownLease(s *story, waited time.Duration) error {
	usual := second + 10*s.profile().Took + fewestTries*s.env.model.Late.Quiet
	if s.env.config.TTL != 0 || waited <= usual {
		return nil
	}
	return learn.Inconclusive("the lock has a lease that lockcheck cannot read: it was free only %v after the fault. "+
		"State the lease with --ttl", waited.Round(time.Second))
}
