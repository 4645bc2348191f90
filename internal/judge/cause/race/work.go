package race

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

const (
	idempotent = "Make the effect idempotent: give it a unique key from the id of the %s, or commit it in one transaction with the record that the %[1]s is done."
	claimOnce  = "Claim the item in one statement that checks its state, such as `UPDATE … WHERE state = 'new'` or `SELECT … FOR UPDATE SKIP LOCKED` in the transaction that marks it, and work only if that succeeds."
	lockFirst  = "Take a lock that needs no table, such as an advisory lock, before the first look at the schema or the data."
	recordTick = "Record each tick under its scheduled time, with a unique index, in the transaction that has its effect."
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

// mishap says in a clause what has happened to the first copy.
func (e *evidence) mishap() string {
	if e.Outlived() {
		return "A's lease ended"
	}
	if e.Had(servicelog.SessionEnded) {
		return "A lost its lock with a connection and went on with another"
	}
	return cmp.Or(map[string]string{
		worklog.Kill: "A was killed", worklog.KillMain: "A's main process was killed", worklog.Terminate: "A got SIGTERM", worklog.Reset: "A lost a connection",
		servicelog.LostAnswer: "A lost an answer", worklog.Restart: "the server restarted", worklog.Failover: "the server failed over",
		worklog.APIError: "the API gave A an error", worklog.APITimeout: "the API did not answer A", worklog.APIConflict: "the API still worked on A's call",
	}[e.Fault()], "A was slow")
}

// repeatedEffect explains a worker or a scheduler that does its work again after a fault.
func repeatedEffect(e *evidence) *finding {
	writes := e.effects()
	if e.Fault() == "" || len(writes) == 0 || !e.ranTwice() && e.Kind != servicelog.Scheduler {
		return nil
	}
	f := &finding{
		fmt.Sprintf("Handler not idempotent: %s, the item was delivered again, and %s took effect both times.", e.mishap(), quote(writes[0])),
		fmt.Sprintf(idempotent, "item"), writes[:min(2, len(writes))],
	}
	if e.Kind == servicelog.Scheduler {
		f.cause, f.repair = fmt.Sprintf("Tick not idempotent: %s, the tick ran again, and %s took effect both times.", e.mishap(), quote(writes[0])), recordTick
	}
	if read := e.damaged(e.staleReads()).Last(); read != nil && read.Shares(writes[0]) {
		f.cause += fmt.Sprintf(" The check with %s came too early to see the other write.", quote(read))
	}
	if row := e.extraCall(); row != nil && writes[0].Server == servicelog.API {
		if f.repair = sendKey; row.Values[servicelog.KeyedColumn] != "" {
			f.cause += " Its idempotency key was new each time."
		}
	}
	return f
}

// claimedTwice explains two workers with one item and no fault.
func claimedTwice(e *evidence) *finding {
	if e.Fault() != "" || !e.ranTwice() || len(e.own.calls) == 0 || len(e.other.calls) == 0 {
		return nil
	}
	if f := cmp.Or(lockEndsAtOnce(e), ignoredRefusal(e), readBeforeLock(e)); f != nil && (len(e.Calls.With(servicelog.Denied)) > 0 || !e.overlap()) {
		return f
	}
	return &finding{
		fmt.Sprintf("Claim not exclusive: A and B both got the item from %s, and nothing stopped the second.", quote(e.own.First())), claimOnce,
		calls{e.own.First(), e.other.First()},
	}
}

// sharedByItems explains two items whose handlers change the same data.
func sharedByItems(e *evidence) *finding {
	read := e.damaged(e.staleReads().Where(func(c *call) bool { return !c.Polled })).Last()
	if e.Kind != servicelog.Worker || len(e.Requests) < 2 || e.Requests[1].Later || e.ranTwice() || read == nil {
		return nil
	}
	write := e.damaged(e.own.After(read).With(servicelog.Writes)).First()
	return &finding{
		fmt.Sprintf("Data shared by items: the claim covers only an item. %s read with %s and wrote with %s, while %s changed the same data for another item.", e.own.name, quote(read), quote(write), e.other.name),
		"Change the data in one statement, or lock it in the transaction that writes (`SELECT … FOR UPDATE`).", calls{read, write},
	}
}

// tickForgotten explains a scheduler whose copies both run a tick without a fault.
func tickForgotten(e *evidence) *finding {
	writes := e.effects()
	if e.Kind != servicelog.Scheduler || e.Fault() != "" || len(writes) == 0 {
		return nil
	}
	lock := e.Calls.With(servicelog.Locks).First()
	switch {
	case lock == nil && len(e.Calls.With(servicelog.Reads)) == 0:
		return &finding{fmt.Sprintf("Timer in each copy: A and B both sent %s, and nothing kept the second from the tick.", quote(writes[0])), recordTick, writes[:min(2, len(writes))]}
	case lock == nil:
		read := e.Calls.With(servicelog.Reads).First()
		return &finding{fmt.Sprintf("Tick not claimed: A and B both found the tick due with %s, before either had recorded it.", quote(read)), recordTick, append(calls{read}, writes[:min(2, len(writes))]...)}
	case e.overlap() || len(e.staleReads()) > 0:
		return nil
	}
	return &finding{
		fmt.Sprintf("Lock forgets the tick: %s keeps two copies apart, but the later one gets it when it is free again, and repeats the tick.", quote(lock)),
		recordTick, calls{e.own.locks.First(), e.other.locks.First()},
	}
}

// failedRun explains a job that fails beside another one.
func failedRun(e *evidence) *finding {
	crashed := e.Failure()
	if e.Kind != servicelog.Job || crashed == nil || crashed.Copy != e.own.name || e.differences != nil || e.Broken() {
		return nil
	}
	failed := e.own.Where(func(c *call) bool { return c.Failed && !c.LacksScript() })
	guilty := cmp.Or(failed.Where(func(c *call) bool { return c.Role == servicelog.Writes }).First(), failed.First())
	switch {
	case guilty == nil:
		return &finding{
			fmt.Sprintf("Unfinished work seen: %s failed although no server gave it an error, while %s was halfway.", e.own.name, e.other.name),
			"Take one lock before the first read. If this failure is how the job gives way, name its text with --refused.", calls{e.own.Last()},
		}
	case guilty.ServerError() == servicelog.Deadlock:
		return &finding{fmt.Sprintf("Deadlock: the server ended %s's %s.", e.own.name, quote(guilty)), "Take one lock for the whole job, or take locks in one order.", calls{guilty}}
	case len(e.own.Before(guilty).With(servicelog.Locks)) == 0:
		return &finding{
			fmt.Sprintf("Work without the lock: %s sent %s before it had any lock, and got %s because %s had been quicker.", e.own.name, quote(guilty), guilty.Answer, e.other.name),
			lockFirst, calls{guilty},
		}
	case guilty.ServerError() == servicelog.SerializationFailure:
		return &finding{
			fmt.Sprintf("Snapshot older than the lock: %s's transaction took its snapshot before %s had committed, so the server refused %s.", e.own.name, e.other.name, quote(guilty)),
			lockBeforeSnapshot, calls{e.own.locks.First(), guilty},
		}
	}
	meant, asWrite := *guilty, *e // the other rules look only at calls that have succeeded
	asWrite.own.calls = slices.Clone(e.own.calls)
	meant.Failed, asWrite.own.calls[slices.Index(e.own.calls, guilty)] = false, &meant
	return cmp.Or(releaseBeforeCommit(&asWrite), oldSnapshot(&asWrite), readBeforeLock(&asWrite))
}

// bothWrote is the last rule for a job without a lock. Its check may have left no trace, as one in a catalogue or a file does.
func bothWrote(e *evidence) *finding {
	writes := e.effects()
	if e.Kind != servicelog.Job || len(e.Calls.With(servicelog.Locks)) > 0 || len(writes.Of(e.own.name)) == 0 || len(writes.Of(e.other.name)) == 0 {
		return nil
	}
	return &finding{fmt.Sprintf("No lock: A and B both found the work undone, and sent %s.", quote(writes[0])), lockFirst, writes[:2]}
}

// unfinishedItem explains why no worker finishes an item.
func unfinishedItem(e *evidence) *finding {
	if e.Kind != servicelog.Worker || len(e.Calls) == 0 {
		return nil
	}
	before := e.own.Where(func(c *call) bool { return c.Answered != 0 && c.Sent <= e.FaultTime() })
	last := cmp.Or(before.With(servicelog.Locks, servicelog.Writes, servicelog.Unlocks).Last(), e.Calls.First())
	switch {
	case e.StillQueued:
		return &finding{
			fmt.Sprintf("Claim without a timely end: %s at work on the item (%s), and nothing gave it back to the queue.", e.mishap(), quote(last)),
			"Give the claim a lease, and let the workers take expired items again. If there is a longer lease, shorten it for this test, or state it with --ttl.", calls{last},
		}
	case e.Had(servicelog.TakesOver):
		return &finding{
			fmt.Sprintf("Marked as done before the work: %s after %s, so the second delivery skipped the item.", e.mishap(), quote(last)),
			"Record that the item is done only with its effect, in one transaction. Do not acknowledge an item whose lock is refused.", calls{last},
		}
	case worklog.HitsServers(e.Fault()):
		return &finding{"Item lost with the server: " + e.mishap() + ", and the queue no longer had it.", "Keep the queue on a server that syncs each write, or in the database that has the data.", calls{last}}
	}
	return &finding{
		fmt.Sprintf("Item given up before the work: %s (%s), and the queue does not deliver the item again.", e.mishap(), quote(last)),
		"Keep the item in the queue under a lease, acknowledge it only after its effect is committed, and retry it after an error.", calls{last},
	}
}

// spoiltForLaterRuns explains a job that cannot run again although no lock is left.
func spoiltForLaterRuns(e *evidence) *finding {
	if e.Kind != servicelog.Job || slices.ContainsFunc(e.Calls.With(servicelog.Locks), func(c *call) bool {
		return e.keeps(c) && e.Fault() != "" && !c.UntilCommit && (len(e.other.locks) == 0 || c.Objects != nil && c.Copy == e.own.name)
	}) {
		return nil
	}
	if e.Fault() != "" {
		return halfDone(e)
	}
	lock := e.own.locks.First()
	for _, write := range e.own.Where(func(c *call) bool {
		return c.Does.Any(fact.Inserts) && !c.Failed && (lock == nil || c.Sent <= lock.Sent)
	}) {
		if twin := e.other.Where(func(c *call) bool { return c.Repeats(write) && !c.Failed }).First(); twin != nil {
			return &finding{
				fmt.Sprintf("Work without the lock: A and B both sent %s, and no later run copes with the result.", quote(write)),
				"Add a unique index, or take an advisory lock before the first look at the data.", calls{twin, write},
			}
		}
	}
	return nil
}
