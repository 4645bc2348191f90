package race

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// blameRetry applies if a copy has lost the answer to a write, and has sent the write again.
func blameRetry(e *evidence) *cause {
	lost := e.own.writes.Held()
	if lost == nil || !e.Had(servicelog.LostAnswer, servicelog.Delay, worklog.APITimeout) {
		return nil
	}
	again := e.own.After(lost).Where(func(c *call) bool { return c.Command == lost.Command && c.Connection != lost.Connection }).First()
	if again == nil || e.Had(servicelog.TakesOver, servicelog.StartsAgain) && e.Kind.FindsWork() {
		return nil
	} else if lost.Server == servicelog.API {
		return &cause{flaw: callRetried, first: lost, rival: again}
	}
	return &cause{flaw: writeRetried, first: lost, rival: again}
}

// blameConflict applies if the API answered a call with 409, because an earlier attempt was still running, and the copy
// then wrote as if the call had failed.
func blameConflict(e *evidence) *cause {
	isRefused := func(c *call) bool { return c.Server == servicelog.API && c.Code == "409" }
	refused := e.Calls.Where(isRefused).First()
	if refused == nil || !e.Had(worklog.APIConflict) {
		return nil
	}
	next := e.Calls.After(refused).Of(refused.Copy).With(servicelog.Writes).Where(func(c *call) bool { return !isRefused(c) }).First()
	if next == nil {
		return nil
	}
	return &cause{flaw: conflictAsFailure, own: refused.Copy, first: refused, second: next}
}

func blameShortLease(e *evidence) *cause {
	if !e.Outlived() || e.Lease() == 0 || e.Lease() > e.Took {
		return nil
	}
	return &cause{flaw: shortLease, first: e.own.locks.First(), lock: e.own.locks.First(), rival: e.other.locks.First()}
}

func blameCallAfterFault(e *evidence) *cause {
	if !e.hasFault() && !e.Outlived() {
		return nil
	}
	return blameCall(e)
}

// blameCall applies if the stores are right, and only the outside calls are too many.
func blameCall(e *evidence) *cause {
	row := e.extraCall()
	if row == nil || slices.ContainsFunc(e.differences, func(d servicelog.Difference) bool { return !d.Outside() }) || e.Kind.FindsWork() && e.Fault() == "" {
		return nil
	} else if row.Values[servicelog.KeyedColumn] != "" {
		return &cause{flaw: callWithNewKey, first: e.outsideWrites().First()}
	}
	if len(e.Requests) == 1 && e.Had(servicelog.WorkRuns) {
		return &cause{flaw: workWithoutKey, first: e.outsideWrites().First()}
	}
	return &cause{flaw: callWithoutKey, first: e.outsideWrites().First()}
}

// drawsToken reports whether a call can have returned a fencing token. It has advanced a counter, or has taken a lock in
// a server that numbers its changes, as etcd and ZooKeeper do.
func drawsToken(c *call) bool {
	return c.Role == servicelog.Counts || c.Counter != "" || c.Does.Any(fact.Counts) || c.Role == servicelog.Locks && c.Protocol != "RESP" && !c.IsSQL()
}

func blameToken(e *evidence) *cause {
	checked := e.own.writes.Where(func(c *call) bool { return c.Below != nil && slices.ContainsFunc(e.own.Before(c), drawsToken) }).First()
	read := e.staleReads().First()
	if !e.Outlived() || checked == nil || read == nil || checked.Sent < read.Sent || e.missed(read).At() > checked.At() {
		return nil
	}
	return &cause{flaw: tokenOnlyOnWrites, first: read, second: checked, lock: e.own.locks.First(), rival: e.other.locks.First()}
}

// blameCollision applies if both copies were held back at a write with a subquery, and the server ran them side by side.
func blameCollision(e *evidence) *cause {
	held := func(c *call) bool { return c.HeldUntil != 0 && c.MayCheck() }
	own, other := e.own.writes.Where(held).First(), e.other.writes.Where(held).First()
	if own == nil || other == nil || !e.Outlived() || max(own.HeldUntil, other.HeldUntil) > min(own.Answered, other.Answered) {
		return nil
	}
	return &cause{flaw: collision, first: own}
}

// blameLateWrite applies to any other harm after the end of a lease.
func blameLateWrite(e *evidence) *cause {
	if !e.Outlived() {
		return nil
	}
	return &cause{flaw: noFencing, first: e.first, second: e.lateWrite(), lock: e.own.locks.First(), rival: e.other.locks.First()}
}

func blameConnection(e *evidence) *cause {
	return e.lostLock(worklog.Reset, lockLostWithConnection)
}

func blameShutdown(e *evidence) *cause { return e.lostLock(worklog.Terminate, releaseOnShutdown) }

// lostLock returns a cause with a flaw if the story has a certain fault, and the suspect has written after it had a lock.
func (e *evidence) lostLock(fault string, f *flaw) *cause {
	lock, late := e.own.locks.First(), e.lateWrite()
	if e.Fault() != fault || lock == nil || late == nil {
		return nil
	}
	return &cause{flaw: f, second: late, lock: lock, rival: e.other.locks.First()}
}
