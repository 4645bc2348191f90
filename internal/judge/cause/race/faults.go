package race

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

const (
	fence = "Let the data refuse a late write: make the write conditional on what was read, or use a fencing token for reads and writes, " +
		"or lock in the transaction that writes (`SELECT … FOR UPDATE`)."
	fenceInsert = "Before the check, lock a row that all these requests need, such as the parent of the new row (`SELECT … FOR UPDATE`), in the transaction that inserts. " +
		"A condition in the INSERT is not enough, and a unique index stops only equal rows."
	giveExpiry = "Give the lock an expiry in the command that takes it, and release it after errors too. If it has a lease that lockcheck cannot read, state that with --ttl."
	sendKey    = "No lock and no fencing token protects an outside call. Send an idempotency key that is the same for each attempt at this work, such as the id of the order."
)

func sentTwice(e *evidence) *finding {
	lost := e.own.writes.Where(func(c *call) bool { return c.HeldUntil != 0 }).First()
	if lost == nil || !e.Had(servicelog.LostAnswer, servicelog.Delay, worklog.APITimeout) {
		return nil
	}
	again := e.own.After(lost).Where(func(c *call) bool { return c.Command == lost.Command && c.Connection != lost.Connection }).First()
	if again == nil || e.Had(servicelog.TakesOver, servicelog.StartsAgain) && e.Kind.FindsWork() {
		return nil
	}
	f := &finding{
		fmt.Sprintf("Retry of a write: %s got no answer to %s and sent it again, but the server carried out both.", e.own.name, quote(lost)),
		"Make the write idempotent, for example with an id for each request, or turn off the automatic retries of the client library.",
		calls{lost, again},
	}
	if lost.Server == servicelog.API {
		f.repair = sendKey
	}
	return f
}

// conflictAsFailure applies if a copy went on to write after the API had said that the same call was still in progress.
func conflictAsFailure(e *evidence) *finding {
	isRefused := func(c *call) bool { return c.Server == servicelog.API && c.Code == "409" }
	refused := e.Calls.Where(isRefused).First()
	if refused == nil || !e.Had(worklog.APIConflict) {
		return nil
	}
	next := e.Calls.After(refused).Of(refused.Copy).With(servicelog.Writes).Where(func(c *call) bool { return !isRefused(c) }).First()
	if next == nil {
		return nil
	}
	return &finding{
		fmt.Sprintf("Call in progress taken for a failure: %s got 409 for %s, and went on with %s. But the first call with that key took effect.", refused.Copy, quote(refused), quote(next)),
		"After a 409, send the call again later with the same key, or fail and leave the work open for a retry.", calls{refused, next},
	}
}

func shortLease(e *evidence) *finding {
	if !e.Outlived() || e.Lease() == 0 || e.Lease() > e.Took {
		return nil
	}
	return &finding{
		fmt.Sprintf("Lease shorter than the work: the lock lasts %v, but one request alone takes %v.", e.Lease(), e.Took.Round(time.Millisecond)),
		"Take a longer lease, or renew it. " + fence, calls{e.own.locks.First(), e.other.locks.First()},
	}
}

func unkeyedCallAfterFault(e *evidence) *finding {
	if (e.Fault() == "" || e.Fault() == servicelog.Delay) && !e.Outlived() {
		return nil
	}
	return unkeyedCall(e)
}

// keyFlaw begins the cause of an outside call that has taken effect twice.
func keyFlaw(call *servicelog.Row) string {
	if call.Values[servicelog.KeyedColumn] != "" {
		return "Outside call with a new idempotency key each time: "
	}
	return "Outside call without an idempotency key: "
}

// unkeyedCall applies if the stores are right, and only the outside calls are too many.
func unkeyedCall(e *evidence) *finding {
	row := e.extraCall()
	if row == nil || slices.ContainsFunc(e.differences, func(d servicelog.Difference) bool { return !d.Outside() }) {
		return nil
	}
	cause := keyFlaw(row)
	switch {
	case e.Outlived():
		cause += "a lease ended, and "
	case len(e.Calls.With(servicelog.Locks)) == 0:
		cause += "there is no lock, and "
	}
	outside := e.Calls.With(servicelog.Writes).Where(func(c *call) bool { return c.Server == servicelog.API })
	return &finding{cause + "both requests sent `" + row.Table + "`.", sendKey, outside}
}

// drawsToken reports whether a call can have returned a fencing token. It has advanced a counter, or has taken a lock in
// a server that numbers its changes, as etcd and ZooKeeper do.
func drawsToken(c *call) bool {
	return c.Role == servicelog.Counts || c.Counter != "" || c.Does.Any(fact.Counts) || c.Role == servicelog.Locks && c.Protocol != "RESP" && !c.IsSQL()
}

func tokenOnlyOnWrites(e *evidence) *finding {
	checked := e.own.writes.Where(func(c *call) bool { return c.Below != nil && slices.ContainsFunc(e.own.Before(c), drawsToken) }).First()
	read := e.staleReads().First()
	if !e.Outlived() || checked == nil || read == nil || checked.Sent < read.Sent || e.missed(read, read.From()).At() > checked.At() {
		return nil
	}
	return &finding{
		fmt.Sprintf("Token only on writes: after a lease had ended, %s read with %s, and then %s's write took effect. The token in %s did not notice that.", e.own.name, quote(read), e.other.name, quote(checked)),
		"Store the token in the row before you read it, and write only if the row still has that token.", calls{read, checked},
	}
}

// collided applies if both copies were held back at a write with a subquery, and the server ran them side by side.
func collided(e *evidence) *finding {
	held := func(c *call) bool { return c.HeldUntil != 0 && c.MayCheck() }
	own, other := e.own.writes.Where(held).First(), e.other.writes.Where(held).First()
	if own == nil || other == nil || !e.Outlived() || max(own.HeldUntil, other.HeldUntil) > min(own.Answered, other.Answered) {
		return nil
	}
	return &finding{
		fmt.Sprintf("Race inside a statement: a lease ended, and both copies sent %s. Its check does not see a write that is not committed yet.", quote(own)),
		fenceInsert, calls{own, other},
	}
}

func noFencing(e *evidence) *finding {
	if !e.Outlived() {
		return nil
	}
	late, what := e.lateWrite(), "work"
	if late != nil {
		what = quote(late)
	}
	repair := fence
	if writes := e.own.writes.Where(func(c *call) bool { return late != nil && c.Server == late.Server }); e.Kind == servicelog.Service && len(writes) > 0 && len(writes.Where(isInsert)) == len(writes) {
		repair = fenceInsert
	}
	return &finding{
		fmt.Sprintf("No fencing: %s's lease ended, and %s took the lock. Nothing stopped %[1]s's %[3]s.", e.own.name, e.other.name, what),
		repair, calls{e.damaged(e.staleReads()).Last(), late},
	}
}

func isInsert(c *call) bool { return c.Does.Any(fact.Inserts) }

func lostConnection(e *evidence) *finding {
	lock, late := e.own.locks.First(), e.lateWrite()
	if e.Fault() != worklog.Reset || lock == nil || late == nil {
		return nil
	}
	return &finding{
		fmt.Sprintf("Lock lost with its connection: %s's lock from %s ended, and it went on with %s on another connection.", e.own.name, quote(lock), quote(late)),
		"Lock, read and write on one connection, in one transaction, and do not reconnect within a request. Or make the write conditional on what was read.",
		calls{lock, late},
	}
}

func releasedOnShutdown(e *evidence) *finding {
	lock, late := e.own.locks.First(), e.lateWrite()
	if e.Fault() != worklog.Terminate || lock == nil || late == nil {
		return nil
	}
	// A SIGTERM handler may have its own unlock command. The serial runs never saw it, so it counts as a write.
	release := cmp.Or(e.own.After(lock).With(servicelog.Writes, servicelog.Unlocks).Where(lock.Shares).First(), e.own.Release(lock))
	return &finding{
		fmt.Sprintf("Release on shutdown: after SIGTERM, %s gave up its lock while %s was under way.", e.own.name, quote(late)),
		"On SIGTERM, let the requests in progress finish. Only then release locks and close connections.", calls{release, late},
	}
}

func unlockOnAnotherConnection(e *evidence) *finding {
	for _, lock := range e.Calls.With(servicelog.Locks) {
		release, ofSession := e.Calls.Release(lock), lock.Does.Any(fact.Advisory)
		if ofSession && release != nil && e.Calls.Beside(lock).Release(lock) == nil {
			return &finding{
				fmt.Sprintf("Unlock on another connection: the lock from %s belongs to its connection, so %s's %s freed nothing.", quote(lock), lock.Copy, quote(release)),
				"Keep the connection out of the pool from the lock to the unlock, or use a lock that ends with the transaction.", calls{lock, release},
			}
		}
	}
	return nil
}

// keeps reports whether a lock was granted and never freed.
func (e *evidence) keeps(lock *call) bool {
	release := e.Calls.Release(lock)
	return lock.Answered != 0 && (release == nil || release == lock || release.Lost || release.Failed || release.Objects != nil && e.Calls.End(release).Answered == 0)
}

// stuck explains why no later request succeeds.
func stuck(e *evidence) *finding {
	kept := e.Calls.With(servicelog.Locks).Where(e.keeps)
	lock, rival := kept.First(), kept.Last()
	switch {
	case lock == nil && e.Kind == servicelog.Scheduler:
		return &finding{"Lock without an end: " + e.mishap() + ", and no copy got the lead or the next tick.", giveExpiry, nil}
	case lock != nil && e.Fault() == worklog.KillMain && lock.Does.Any(fact.Advisory):
		return &finding{
			fmt.Sprintf("Lock kept by a child: A's main process was killed, but a child still has the connection with %s.", quote(lock)),
			"Make child processes die with their parent, or run the job where all its processes end together, as in a container or a systemd unit.", calls{lock},
		}
	case lock == nil:
		return cmp.Or(unlockOnAnotherConnection(e), &finding{repair: "The calls do not show the cause. Check that every path out of a request releases its locks and ends its transaction."})
	case lock.Copy != rival.Copy && e.Fault() == "":
		return &finding{"Deadlock: each request holds a lock, and waits for that of the other.", "Take locks in one order everywhere, such as by id.", kept}
	case e.Fault() == "", e.Had(worklog.APIError, worklog.APITimeout, worklog.APIConflict):
		return &finding{fmt.Sprintf("Lock not released: %s never freed the lock from %s.", lock.Copy, quote(lock)), "Release the lock on every path out of the request, in a finally or defer.", calls{lock}}
	}
	return &finding{
		fmt.Sprintf("Lock without an end: %s did not release the lock from %s, and nothing else ends it.", lock.Copy, quote(lock)),
		giveExpiry, calls{lock},
	}
}
