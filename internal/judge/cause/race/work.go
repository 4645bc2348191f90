package race

import (
	"cmp"
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// effects returns the successful writes of both copies to what differs, with the command that is the most frequent.
func (e *evidence) effects() calls {
	all := e.damaged(e.Calls.With(servicelog.Writes).Where(func(c *call) bool { return !c.Polled && c.Answered != 0 }))
	var most calls
	for _, one := range all {
		if like := all.Where(func(c *call) bool { return c.Command == one.Command }); len(like) > len(most) {
			most = like
		}
	}
	return most.ByEffect()
}

// ranTwice reports whether the effects of a worker were written more often than its items call for.
func (e *evidence) ranTwice() bool {
	return e.Kind == servicelog.Worker && (e.HasSurplus() && len(e.Requests) == 1 || len(e.effects()) > len(e.Requests) && !e.lacksRows())
}

func (e *evidence) lacksRows() bool {
	return slices.ContainsFunc(e.differences, func(d servicelog.Difference) bool { return len(d.Now) < len(d.Serial) })
}

// blameRedelivery explains a worker or a scheduler that does its work again after a fault.
func blameRedelivery(e *evidence) *cause {
	effect := e.effects().First()
	if e.Fault() == "" || effect == nil || !e.ranTwice() && e.Kind != servicelog.Scheduler {
		return nil
	}
	c, outside := &cause{flaw: handlerRepeated, first: effect}, effect.Server == servicelog.API && e.extraCall() != nil
	switch {
	case e.Kind == servicelog.Scheduler && outside:
		c.flaw = tickCalls
	case e.Kind == servicelog.Scheduler:
		c.flaw = tickRepeated
	case outside:
		c.flaw = handlerCalls
	}
	return c
}

// blameTimer explains a scheduler whose copies both run a tick, although no read of theirs has missed anything.
func blameTimer(e *evidence) *cause {
	effect, lock := e.effects().First(), e.Calls.With(servicelog.Locks).First()
	switch {
	case e.Kind != servicelog.Scheduler || e.Fault() != "" || effect == nil || e.overlap() || len(e.staleReads()) > 0:
		return nil
	case lock == nil:
		return &cause{flaw: timerInEachCopy, first: effect}
	}
	return &cause{flaw: lockForgetsTick, first: lock, second: effect, lock: lock, rival: e.other.locks.First()}
}

// blameLostItem explains why no worker finishes an item.
func blameLostItem(e *evidence) *cause {
	if e.Kind != servicelog.Worker || len(e.Calls) == 0 {
		return nil
	}
	before := e.own.Where(func(c *call) bool { return c.Answered != 0 && c.Sent <= e.FaultTime() })
	c := &cause{flaw: itemGivenUp, first: cmp.Or(before.With(servicelog.Locks, servicelog.Writes, servicelog.Unlocks).Last(), e.Calls.First())}
	switch {
	case e.StillQueued:
		c.flaw = claimWithoutEnd
	case e.Had(servicelog.TakesOver):
		c.flaw = markedEarly
	case worklog.HitsServers(e.Fault()):
		c.flaw = itemLost
	}
	return c
}

// blameSpoiltData explains a job that cannot run again although no lock is left.
func blameSpoiltData(e *evidence) *cause {
	if e.Kind != servicelog.Job || slices.ContainsFunc(e.Calls.With(servicelog.Locks), func(c *call) bool {
		return e.keeps(c) && e.Fault() != "" && !c.UntilCommit && (len(e.other.locks) == 0 || c.Objects != nil && c.Copy == e.own.name)
	}) {
		return nil
	}
	if e.Fault() != "" {
		return blameSteps(e)
	}
	lock := e.own.locks.First()
	for _, write := range e.own.Where(func(c *call) bool {
		return c.Does.Any(fact.Inserts) && !c.Failed && (lock == nil || c.Sent <= lock.Sent)
	}) {
		if slices.ContainsFunc(e.other.calls, func(c *call) bool { return c.Repeats(write) && !c.Failed }) {
			return &cause{flaw: spoiltData, first: write}
		}
	}
	return nil
}
