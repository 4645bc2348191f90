package race

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// This file has the rules for state in the process of a copy.

// blameMemory explains a service whose copies disagree even when they get their requests in turn.
func blameMemory(e *evidence) *cause {
	if !e.Remembers || e.Fault() != "" {
		return nil
	}
	return &cause{flaw: stateInProcess, first: e.lateWrite()}
}

// blameSharedProcess applies if all requests went to one copy.
func blameSharedProcess(e *evidence) *cause {
	wentElsewhere := slices.ContainsFunc(e.Requests, func(r servicelog.Request) bool { return r.Copy != e.own.name })
	if e.Kind != servicelog.Service || len(e.Requests) < 2 || wentElsewhere {
		return nil
	}
	if lock, again := grantedTwice(e.own.ByEffect()); lock != nil {
		return &cause{flaw: lockWithinCopy, first: lock, lock: lock, rival: again}
	}
	if c := blameEarlyRelease(e.splitAtHold()); c != nil { // on a busy machine, the stories with two copies may have missed it
		c.flaw = releaseWithinCopy
		return c
	}
	if !e.NeedsOneCopy {
		return &cause{flaw: unknown}
	}
	return &cause{flaw: stateWithinCopy, first: e.lateWrite()}
}

// splitAtHold returns a view of a story with one copy, in which the calls during the hold are those of the rival.
func (e *evidence) splitAtHold() *evidence {
	held := e.held()
	isRival := func(c *call) bool { return held != nil && held.Sent < c.Sent && c.Sent < held.HeldUntil }
	view := *e
	view.own = newSide(e.own.name, e.own.Where(func(c *call) bool { return !isRival(c) }))
	view.other = newSide(e.own.name, e.own.Where(isRival))
	return &view
}

// grantedTwice returns two grants of one lock without a release between them, or nil. The calls must be
// ordered by effect.
func grantedTwice(all calls) (first, second *call) {
	for _, lock := range all.With(servicelog.Locks) {
		// Equal statements on two sessions may name different locks.
		same := func(c *call) bool { return c.Repeats(lock) && (lock.Lease > 0 || c.Connection == lock.Connection) }
		again, release := all.After(lock).With(servicelog.Locks).Where(same).First(), all.Release(lock)
		if again != nil && (release == nil || release.From() > again.At()) {
			return lock, again
		}
	}
	return nil, nil
}
