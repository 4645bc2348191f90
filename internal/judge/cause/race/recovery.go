package race

import (
	"cmp"
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// This file has the rules for what an interrupted request leaves behind.

// lastStep returns the write that opens the window. Without one, it returns the suspect's last write that took effect
// before the fault, or else its last lock. It may return nil.
func (e *evidence) lastStep() *call {
	if e.first != nil && e.first.Role == servicelog.Writes {
		return e.first
	}
	for _, steps := range []calls{e.own.writes, e.own.locks} {
		if done := steps.Where(func(c *call) bool {
			end := e.own.End(c)
			return end.Answered != 0 && end.Role != servicelog.Aborts && c.Sent < e.FaultTime()
		}).Last(); done != nil || e.Kind != servicelog.Service {
			return done
		}
	}
	return nil
}

// blameRepeatedCall explains a service whose retry repeats an outside call.
func blameRepeatedCall(e *evidence) *cause {
	row, outside := e.extraCall(), e.outsideWrites().Of(e.own.name)
	if e.Kind != servicelog.Service || !e.Unfinished() || row == nil || len(outside) == 0 {
		return nil
	} else if row.Values[servicelog.KeyedColumn] != "" {
		return &cause{flaw: retryWithNewKey, first: outside[0]}
	}
	return &cause{flaw: retryWithoutKey, first: outside[0]}
}

// blameSteps explains data that a retry, a later run or a second delivery has not mended.
func blameSteps(e *evidence) *cause {
	done, interrupted := e.lastStep(), e.Unfinished()
	if e.Kind == servicelog.Worker {
		interrupted = e.lacksRows()
	}
	if done == nil || !interrupted || e.Fault() == "" {
		return nil
	}
	return &cause{flaw: severalSteps, first: done}
}

// blameLeftover explains a retry or a later item that a row keeps out.
func blameLeftover(e *evidence) *cause {
	if !slices.ContainsFunc(e.Requests, func(r servicelog.Request) bool { return r.Later }) {
		return nil
	}
	kept, done := e.own.locks.Where(func(c *call) bool { return !c.UntilCommit && e.keeps(c) }).Last(), e.lastStep()
	switch {
	case kept != nil && e.Kind == servicelog.Worker:
		return &cause{flaw: lockOfDeadCopy, first: kept}
	case kept != nil || done == nil:
		return nil
	}
	return &cause{flaw: leftInProgress, first: done}
}

// keeps reports whether a lock is still held: the server answered the call that took it, and no release has succeeded.
func (e *evidence) keeps(lock *call) bool {
	release := e.Calls.Release(lock)
	return lock.Answered != 0 && (release == nil || release == lock || release.Lost || release.Failed || release.Objects != nil && e.Calls.End(release).Answered == 0)
}

// blameKeptLock explains why no later request succeeds. It never returns nil.
func blameKeptLock(e *evidence) *cause {
	kept := e.Calls.With(servicelog.Locks).Where(e.keeps)
	lock, rival := kept.First(), kept.Last()
	switch {
	case lock == nil && e.Kind == servicelog.Scheduler:
		return &cause{flaw: leadWithoutEnd}
	case lock == nil:
		return cmp.Or(blameUnlock(e), &cause{flaw: unknownStuck})
	case e.Fault() == worklog.KillMain && lock.Does.Any(fact.Advisory):
		return &cause{flaw: lockKeptByChild, first: lock}
	case lock.Copy != rival.Copy && e.Fault() == "":
		return &cause{flaw: deadlock, lock: kept.Of("A").First(), rival: kept.Of("B").First()}
	case e.Fault() == "", e.Had(worklog.APIError, worklog.APITimeout, worklog.APIConflict):
		return &cause{flaw: lockNotReleased, own: lock.Copy, first: lock}
	}
	return &cause{flaw: lockWithoutEnd, own: lock.Copy, first: lock}
}

func blameUnlock(e *evidence) *cause {
	for _, lock := range e.Calls.With(servicelog.Locks) {
		release, ofSession := e.Calls.Release(lock), lock.Does.Any(fact.Advisory)
		if ofSession && release != nil && e.Calls.Beside(lock).Release(lock) == nil {
			return &cause{flaw: unlockElsewhere, own: lock.Copy, first: lock, second: release}
		}
	}
	return nil
}
