package race

import (
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

const lockInDatabase = "Lock in the transaction that writes (`SELECT … FOR UPDATE`, an advisory lock), or let a unique index or a conditional write refuse the second request."

// sharedByRequests applies if all requests went to one copy. The search has tried them on two before.
func sharedByRequests(e *evidence) *finding {
	if e.Kind != servicelog.Service || slices.ContainsFunc(e.Requests, func(r servicelog.Request) bool { return r.Copy != e.own.name }) {
		return nil
	}
	first, second := grantedTwice(e.own.ByEffect())
	if first == nil {
		return &finding{
			"State shared within a copy: two requests in one process disturbed each other.",
			"Look for a variable, a client or a transaction that all requests share, and give each request its own.", calls{e.lateWrite()},
		}
	}
	return &finding{
		fmt.Sprintf("Lock shared within a copy: %s did not keep apart two requests of one process.", quote(first)),
		"Give each request its own connection, lock object and owner id. A lock of a session or an owner lets that session or owner in again.", calls{first, second},
	}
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

// refusalWithEffect applies if a copy never got the lock, and its answer does not tell what it did.
func refusalWithEffect(e *evidence) *finding {
	denials := e.own.With(servicelog.Denied) // a story sends a refused request again
	denied := denials.First()
	if denied == nil || e.Kind.FindsWork() || len(e.own.After(denied).With(servicelog.Locks)) > 0 || len(e.own.After(denials.Last()).With(servicelog.Writes)) > 0 {
		return nil
	}
	if slices.ContainsFunc(e.Requests, func(r servicelog.Request) bool { return r.Copy == e.own.name && r.Outcome == servicelog.Done }) {
		return &finding{
			fmt.Sprintf("Success without the work: %s was refused the lock by %s, and answered with success.", e.own.name, quote(denied)),
			"Wait for the lock, or answer with 409. If the body says that the request was refused, name its text with --refused.", calls{denied},
		}
	}
	if early := e.damaged(e.own.writes).First(); early != nil {
		return &finding{
			fmt.Sprintf("Write before the lock: %s was refused the lock, but its %s stays.", e.own.name, quote(early)),
			"Take the lock before the first write, or undo the write.", calls{early, denied},
		}
	}
	return nil
}

func foreignRelease(e *evidence) *finding {
	denied := e.own.With(servicelog.Denied).First()
	if denied == nil {
		return nil
	}
	next := e.own.After(denied).With(servicelog.Locks, servicelog.Unlocks, servicelog.Writes).First()
	if next == nil || next.Role != servicelog.Unlocks || !e.overlap() {
		return nil
	}
	return &finding{
		fmt.Sprintf("Release of another's lock: %s was refused the lock, and then freed it with %s while %s held it.", e.own.name, quote(next), e.other.name),
		"Release only a lock that this request got, and let the server compare the owner.", calls{denied, next},
	}
}

func ignoredRefusal(e *evidence) *finding {
	denied := e.own.With(servicelog.Denied).Last()
	if denied == nil {
		return nil
	}
	later := e.own.After(denied)
	write := e.damaged(later.With(servicelog.Writes)).First()
	if write == nil || slices.ContainsFunc(later.With(servicelog.Locks), denied.Shares) || !slices.ContainsFunc(e.other.writes, write.Shares) {
		return nil
	}
	return &finding{
		fmt.Sprintf("Refusal ignored: %s did not get the lock from %s, and went on with %s while %s was at work.", e.own.name, quote(denied), quote(write), e.other.name),
		"End the request if the lock is refused or the wait times out. Take over a lock or a record in progress only after its lease has ended.", calls{denied, write},
	}
}

func lockEndsAtOnce(e *evidence) *finding {
	lock := e.own.locks.First()
	if lock == nil || e.own.Release(lock) != lock {
		return nil
	}
	if last := e.own.Before(lock).Beside(lock).With(servicelog.Begins, servicelog.Commits, servicelog.Aborts).Last(); lock.InTransaction || last != nil && last.Role == servicelog.Begins {
		return nil // the copy has ended within its transaction
	}
	return &finding{
		fmt.Sprintf("Lock outside a transaction: %s locks only until its transaction ends, and %s had begun none on that connection.", quote(lock), e.own.name),
		"Begin a transaction first, and lock, read and write on its connection.", calls{lock, e.lateWrite()},
	}
}

func processLock(e *evidence) *finding {
	if !e.ProcessLock || len(e.Calls.With(servicelog.Locks)) > 0 {
		return nil
	}
	return &finding{
		"Lock in each process: one copy handles these requests one at a time, but no server knows of that, so A and B both went ahead.",
		"Use a lock that all copies share. " + lockInDatabase, calls{e.damaged(e.staleReads()).Last(), e.lateWrite()},
	}
}

// overlap reports whether both copies held their first lock at the same time.
func (e *evidence) overlap() bool {
	own, other := e.own.Holds(), e.other.Holds()
	return len(own) > 0 && len(other) > 0 && own[0].From < other[0].To && other[0].From < own[0].To
}

func notAtomic(e *evidence) *finding {
	lock, rival := e.own.locks.First(), e.other.locks.First()
	if !e.overlap() || !lock.Repeats(rival) {
		return nil
	}
	switch does := lock.Does; {
	case does.Any(fact.Shared):
		return &finding{fmt.Sprintf("Shared lock: %s lets several holders in.", quote(lock)), "Take an exclusive lock.", calls{lock, rival}}
	case does.Any(fact.RowLock) && lock.Says.Any(fact.Empty):
		return &finding{
			fmt.Sprintf("Lock on a missing row: %s found no row, so it locked nothing.", quote(lock)),
			"Lock a row that exists, such as the parent, or take an advisory lock, or add a unique index.", calls{lock, rival},
		}
	case does.Any(fact.Guarded | fact.Locks | fact.Unknown), lock.Counter != "":
		return nil
	}
	return &finding{
		fmt.Sprintf("Lock not atomic: %s succeeded for both requests, because it does not check that the lock is free.", quote(lock)),
		"Check and take the lock in one command, such as `SET … NX` or a conditional `UPDATE`, and look at its result.", calls{lock, rival},
	}
}

func differentKeys(e *evidence) *finding {
	if !e.overlap() {
		return nil
	}
	lock, rival := e.own.locks[0], e.other.locks[0]
	how := fmt.Sprintf("%s locked with %s, and %s with %s", e.own.name, quote(lock), e.other.name, quote(rival))
	if quote(lock) == quote(rival) {
		how = fmt.Sprintf("the server granted %s to both at once", quote(lock))
	}
	return &finding{
		"Different keys: " + how + ", so neither waited.",
		"Build the key only from what the lock protects, in one spelling, and use it in every request that changes that data.", calls{lock, rival},
	}
}

func oneSidedLock(e *evidence) *finding {
	write := e.damaged(e.own.writes).First()
	if write == nil || len(e.own.With(servicelog.Locks, servicelog.Denied)) > 0 || len(e.other.locks) == 0 {
		return nil
	}
	return &finding{
		fmt.Sprintf("Request without the lock: %s locked with %s, but %s sent %s without any lock.", e.other.name, quote(e.other.locks[0]), e.own.name, quote(write)),
		"Take the same lock in every request that changes this data.", calls{e.other.locks[0], write},
	}
}

// releaseBeforeCommit suspects the other copy, whose write the own one has missed under the lock.
func releaseBeforeCommit(e *evidence) *finding {
	if len(e.own.locks) == 0 || len(e.other.locks) == 0 {
		return nil
	}
	release := e.other.Release(e.other.locks[0])
	for _, read := range e.staleReads() {
		write := e.missed(read, read.From())
		commit := e.other.End(write)
		if release == nil || read.Sent < e.own.locks[0].Sent || release.Sent > read.At() || commit == release {
			continue
		}
		return &finding{
			fmt.Sprintf("Release before commit: %s freed the lock before its %s took effect, so %s got the lock and read old data with %s.", e.other.name, quote(commit), e.own.name, quote(read)),
			"Release the lock only after the write is committed: put the transaction inside the lock, and wait for it.", calls{release, read, commit},
		}
	}
	return nil
}

const lockBeforeSnapshot = "Take the lock before the transaction begins, or use READ COMMITTED."

// oldSnapshot applies if a read under the lock came after the other's commit, but its transaction is older.
func oldSnapshot(e *evidence) *finding {
	lock := e.own.locks.First()
	if lock == nil {
		return nil
	}
	for _, read := range e.own.After(lock).With(servicelog.Reads) {
		end := e.own.End(read)
		earlier := e.own.Before(read).Beside(read).Where(func(c *call) bool { return e.own.End(c) == end })
		first := earlier.With(servicelog.Reads, servicelog.Locks, servicelog.Denied).First()
		if first == nil || e.missed(read, first.Sent) == nil || e.missed(read, read.At()) != nil {
			continue
		}
		// Unless the transaction keeps its snapshot, a stale read before the lock explains more.
		keeps := read.Protocol == "MySQL" || slices.ContainsFunc(earlier, func(c *call) bool { return c.Does.Any(fact.KeepsSnapshot) })
		if keeps || readBeforeLock(e) == nil {
			return &finding{
				fmt.Sprintf("Snapshot older than the lock: %s's transaction took its snapshot at %s, before %s committed. So %s saw old data under the lock.", e.own.name, quote(first), e.other.name, quote(read)),
				lockBeforeSnapshot, calls{first, read},
			}
		}
	}
	return nil
}

func readBeforeLock(e *evidence) *finding {
	lock := e.own.locks.First()
	if lock == nil {
		return nil
	}
	asked := e.own.With(servicelog.Locks, servicelog.Denied)[0].Sent
	read := e.damaged(e.staleReads().Where(func(c *call) bool { return c.Sent < asked && e.missed(c, c.From()).Sent < lock.At() })).Last()
	if read == nil {
		return nil
	}
	return &finding{
		fmt.Sprintf("Read before the lock: %s sent %s before it had the lock, and relied on the result after %s had changed the data.", e.own.name, quote(read), e.other.name),
		"Take the lock first, and then read and check the data again.", calls{read, lock},
	}
}

func insideStatement(e *evidence) *finding {
	write := e.own.writes.Where((*call).ChecksAndWrites).First()
	if write == nil || len(e.Calls.With(servicelog.Locks)) > 0 || len(e.staleReads()) > 0 {
		return nil
	}
	return &finding{
		fmt.Sprintf("Race inside a statement: %s checks and writes, but it does not see a write that is not committed yet.", quote(write)), lockInDatabase, calls{write},
	}
}

func noLock(e *evidence) *finding {
	read := e.damaged(e.staleReads()).Last()
	if read == nil || len(e.own.Before(read).With(servicelog.Locks, servicelog.Denied)) > 0 {
		return nil
	}
	write := e.damaged(e.own.After(read).With(servicelog.Writes)).First()
	return &finding{
		fmt.Sprintf("No lock: %s read with %s and wrote with %s, and nothing kept %s out in between.", e.own.name, quote(read), quote(write), e.other.name),
		lockInDatabase, calls{read, write},
	}
}
