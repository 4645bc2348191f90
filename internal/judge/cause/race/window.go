package race

import (
	"cmp"
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// window is a measured window among the calls of a story. A call is nil if the window has no such edge.
type window struct {
	measured      bool
	opens, closes *call
	// first and second are the statements that the edges stand for. See servicelog.Window.Read and decidingWrite.
	first, second *call
}

func (e *evidence) findWindow() (w window) {
	if e.Window == nil {
		return w
	}
	w = window{measured: true, opens: e.own.At(e.Window.Opens), closes: e.own.At(e.Window.Closes)}
	var twin *call
	if w.closes == nil && e.Window.Closes != (servicelog.Place{}) { // an error or a fault has kept A from that call
		w.closes = e.own.After(w.opens).Where(func(c *call) bool { return c.Failed }).First()
		if twin = e.other.At(e.Window.Closes); w.closes != nil || twin != nil && twin.Role == servicelog.Commits {
			twin = nil
		}
		w.closes = cmp.Or(w.closes, e.held())
	}
	w.opens = e.own.AtOrBefore(w.opens)
	w.closes = e.Calls.AtOrAfter(w.closes)
	if w.closes == w.opens {
		w.closes = nil
	}
	w.first = cmp.Or(e.own.AtOrBefore(e.own.At(e.Window.Read)), w.opens)
	if w.first != nil && w.first.Role == servicelog.Commits {
		w.first = cmp.Or(e.mainWrite(e.own.Where(func(c *call) bool { return e.own.End(c) == w.first }), nil), w.first)
	}
	w.second = cmp.Or(e.other.AtOrAfter(twin), e.decidingWrite(w), w.closes)
	return w
}

// held returns the first call that the story has held back, or nil.
func (e *evidence) held() *call { return e.Calls.Held() }

// between returns the suspect's calls after one and up to another, which may be nil.
func (e *evidence) between(after, last *call) calls {
	rest := e.own.After(after)
	if i := slices.Index(rest, last); i >= 0 {
		return rest[:i+1]
	}
	return rest
}

// sharesSnapshot reports whether two calls are in one transaction that sees the data as of its first statement.
func (e *evidence) sharesSnapshot(one, other *call) bool {
	return e.inOneTransaction(one, other) && (one.Protocol == "MySQL" || slices.ContainsFunc(e.Calls.Beside(one), func(c *call) bool { return c.Does.Any(fact.KeepsSnapshot) }))
}

func (e *evidence) inOneTransaction(one, other *call) bool {
	return one != nil && other != nil && one.Connection == other.Connection && e.Calls.End(one) != one && (e.Calls.End(one) == e.Calls.End(other) || e.Calls.End(one) == other)
}

// decidingWrite returns the write to blame in place of the call that closes the window, or nil to blame that call itself.
// If the window closes at a COMMIT, or at a write that does not affect the read, it returns the main write of the
// transaction. If the window closes at a second read, it returns the first write that affects the first read.
func (e *evidence) decidingWrite(w window) *call {
	if w.closes == nil || w.closes.Failed {
		return nil
	}
	rest, end := e.own.After(w.first), e.own.End(w.closes)
	switch isRead := w.first != nil && w.first.Role == servicelog.Reads; {
	case w.closes.Role == servicelog.Commits:
		end = w.closes
	case isRead && w.closes.Role == servicelog.Reads:
		return rest.With(servicelog.Writes).Where(func(c *call) bool { return c.Affects(w.first) }).First()
	case !isRead || w.closes.Role != servicelog.Writes || w.closes.Affects(w.first):
		return nil
	case !slices.ContainsFunc(e.differences, func(d servicelog.Difference) bool { return d.IsWrittenBy(w.closes) }) && slices.Contains(e.own.After(w.closes), e.own.End(w.first)):
		end = e.own.End(w.first) // a write beside the transaction, such as to a cache, has told the other request first
	}
	return e.mainWrite(rest.Where(func(c *call) bool { return e.own.End(c) == end }), w.first)
}

// mainWrite picks one write among some calls, or returns nil. In this order, it prefers a write that has failed, one to
// the read's first table, one to any table of the read, and one to a table that differs. read may be nil.
func (e *evidence) mainWrite(some calls, read *call) *call {
	all := some.Where(func(c *call) bool { return c.Role == servicelog.Writes })
	seen := all.Where(func(c *call) bool { return read != nil && c.Affects(read) })
	main := seen.Where(func(c *call) bool { return writes(c, cmp.Or(read.Objects...)) })
	return cmp.Or(all.Where(func(c *call) bool { return c.Failed }).First(), main.First(), seen.First(), e.damaged(all).First())
}

// blameWindow names the cause of a race by what covers its window.
func blameWindow(e *evidence) *cause {
	if !e.measured || e.closes == nil || e.hasFault() {
		return nil
	}
	c := &cause{first: e.first, second: e.second}
	switch guard := e.guard(); {
	case e.opens == nil && e.ProcessLock:
		c.flaw = noSharedLock
	case e.opens == nil:
		return nil
	case e.releasedBy(e.opens) != nil:
		c = e.afterRelease(e.releasedBy(e.opens))
	case e.second.Role == servicelog.Locks && e.second.Shares(e.opens) && isBlind(e.second):
		c.flaw, c.lock, c.rival = lockNotAtomic, e.second, e.rivalOf(e.second)
	case e.wasRefused(e.second) && e.Failure() != nil && e.differences == nil:
		c.flaw = refusalNotHandled
	case e.wasRefused(e.second) && slices.ContainsFunc(e.own.After(e.second).With(servicelog.Writes), func(w *call) bool { return !w.HadNoEffect() }):
		c.flaw = resultIgnored
	case guard == nil:
		c = e.unguarded(c)
	case !slices.Contains(e.own.After(e.opens), guard):
		c = e.guardedInVain(c, guard)
	case slices.Contains(e.own.After(guard), e.first):
		c = &cause{flaw: oldSnapshot, first: e.opens, second: e.first, lock: guard}
	default:
		c.flaw, c.lock, c.rival = lockedLate, guard, e.rivalOf(guard)
	}
	return e.inTermsOfWork(c)
}

// releasedBy returns the suspect's lock that ends with a call, or nil.
func (e *evidence) releasedBy(c *call) *call {
	return e.own.locks.Where(func(lock *call) bool { return lock != c && e.own.Release(lock) == c && !lock.Says.Any(fact.Empty) }).Last()
}

// afterRelease returns the cause of a window that opens where a lock ends. Unless the database provides that lock,
// its release is a library's call, so the last statement under the lock stands for it.
func (e *evidence) afterRelease(lock *call) *cause {
	guarded := e.own.under(lock)
	first := cmp.Or(guarded.Where(e.second.Affects).Last(), guarded.Last())
	c := &cause{flaw: releasedBetween, first: first, second: e.second, lock: lock}
	if first == nil || lock.UntilCommit || lock.Does.Any(fact.Advisory) {
		c.flaw = unlockedEarly
		c.first = e.opens
	}
	onlyReadsOn := e.second.Role == servicelog.Reads && len(e.own.After(e.second).With(servicelog.Writes)) == 0
	if onlyReadsOn && e.differences == nil {
		c.flaw = lateRead
	}
	return c
}

// isBlind reports whether a call takes a lock without a check that the lock is free.
func isBlind(lock *call) bool {
	return !lock.Does.Any(fact.Guarded|fact.Locks|fact.Unknown) && lock.Counter == ""
}

// rivalOf returns the other copy's first call for a lock like one of the suspect's, or nil.
func (e *evidence) rivalOf(lock *call) *call {
	like := e.other.locks.Where(func(c *call) bool {
		return c.Server == lock.Server && (c.Resembles(lock) || c.Objects != nil && c.Shares(lock))
	})
	return cmp.Or(like.Where(lock.Repeats).First(), like.First())
}

// wasRefused reports whether a condition has stopped a statement of the suspect, which then has not tried it again.
func (e *evidence) wasRefused(w *call) bool {
	return w.IsSQL() && w.Does.Any(fact.Writes) && (w.Sought != nil || isInsert(w)) && w.HadNoEffect() && !slices.ContainsFunc(e.own.After(w), w.Repeats) &&
		slices.ContainsFunc(e.other.calls, func(c *call) bool { return c.Does.Any(fact.Writes) && c.Affects(w) && !c.HadNoEffect() })
}

// guard returns the suspect's lock that is meant to protect the writes in the window, or nil. Such a lock is taken before
// those writes, lasts until the window closes, and concerns their data. A lock that is taken inside the window counts
// only if the other copy asks for it too. guard prefers a lock that covers the whole window.
func (e *evidence) guard() *call {
	if e.opens == nil {
		return nil
	}
	inside := e.between(e.opens, e.closes)
	guards := e.own.locks.Where(func(lock *call) bool {
		release := e.own.Release(lock)
		lasts := release == nil || release == e.closes || slices.Contains(e.own.After(e.closes), release) || lock == e.closes
		// A key that comes and goes looks like a lock. It is meant as one only if something checks that it is free.
		checked := !isBlind(lock) || slices.ContainsFunc(e.own.Before(lock), func(c *call) bool { return c.Does.Any(fact.Reads) && c.Shares(lock) })
		if !lasts || !checked || release == lock || slices.Contains(e.own.After(e.closes), lock) || !e.concernsWindow(lock) {
			return false
		}
		common := slices.ContainsFunc(e.other.With(servicelog.Locks, servicelog.Denied), lock.Repeats)
		return !slices.Contains(inside, lock) || common && len(inside.Before(lock).With(servicelog.Writes)) == 0
	})
	return cmp.Or(guards.Where(func(lock *call) bool { return !slices.Contains(inside, lock) }).Last(), guards.First())
}

// concernsWindow reports whether a lock may be meant for the data in the window. A lock on rows must be on a table
// that the edges name, or on its parent. Nothing tells what a lock with a name is meant for.
func (e *evidence) concernsWindow(lock *call) bool {
	if !lock.Does.Any(fact.RowLock) || len(lock.Objects) == 0 {
		return true
	}
	return slices.ContainsFunc(present(e.first, e.second).Objects(), func(table string) bool {
		return table == lock.Objects[0] || e.Tables.Find(table).RefersTo(lock.Objects[0])
	})
}

// unguarded completes the cause of a window that no lock covers.
func (e *evidence) unguarded(c *cause) *cause {
	brief := e.own.Before(e.closes).With(servicelog.Locks).Where(func(lock *call) bool {
		return e.own.Release(lock) == lock && !lock.InTransaction && e.concernsWindow(lock)
	}).Last()
	unused := e.unusedLock()
	switch waited := e.waitedCall(); {
	case brief != nil:
		c.flaw, c.lock = lockOutsideTransaction, brief
	case unused != nil:
		c.flaw, c.lock = releasedUnused, unused
	case e.first.ChecksAndWrites() && e.inOneTransaction(e.first, e.closes) && e.isCheckedByRival(e.first):
		c.flaw = insideStatement
	case e.first.Role == servicelog.Writes && e.inOneTransaction(e.first, e.closes): // only the other copy can have read old data
		return e.mirrored().onlyStaleRead(noLock, waited)
	case e.ProcessLock:
		c.flaw = noSharedLock
	case e.inOneTransaction(e.first, e.second):
		c.flaw = noLockInside
	default:
		c.flaw = noLock
	}
	return c
}

// unusedLock returns a lock that both requests take, and that the suspect has released without any read or write
// under it, before the first statement to blame. It returns nil if there is none.
func (e *evidence) unusedLock() *call {
	earlier := e.own.Before(e.first)
	return e.own.locks.Where(func(lock *call) bool {
		release := e.own.Release(lock)
		isReleased := release != lock && slices.Contains(earlier, release)
		isNamedLock := !lock.Does.Any(fact.RowLock) && !isBlind(lock)
		isCommon := slices.ContainsFunc(e.other.locks, lock.Repeats)
		return isReleased && isNamedLock && isCommon && len(e.own.under(lock)) == 0
	}).Last()
}

// isCheckedByRival reports whether a write of the other copy has a check on the data that a write of the suspect changes.
func (e *evidence) isCheckedByRival(write *call) bool {
	return slices.ContainsFunc(e.other.calls, func(c *call) bool { return c.MayCheck() && write.Affects(c) })
}

// waitedCall returns the call of the other copy that got its reply only when the suspect went on, or nil.
func (e *evidence) waitedCall() *call {
	held := e.held()
	return e.other.Where(func(c *call) bool { return held != nil && c.From() < held.HeldUntil && held.HeldUntil < c.Answered }).First()
}

// onlyStaleRead blames the suspect's read before a call, if no other read there has missed a write. Otherwise it returns nil.
func (e *evidence) onlyStaleRead(f *flaw, before *call) *cause {
	reads := e.own.Before(before).With(servicelog.Reads).Where(func(read *call) bool { return e.missed(read) != nil })
	if len(reads) == 0 || slices.ContainsFunc(reads, func(read *call) bool { return !read.Repeats(reads[0]) }) {
		return nil
	}
	writes := e.own.After(reads.Last()).Where(func(c *call) bool { return c.Role == servicelog.Writes })
	return &cause{flaw: f, own: e.own.name, first: reads.Last(), second: cmp.Or(writes.Where(reads[0].Shares).First(), e.damaged(writes).First(), before), lock: before}
}

// guardedInVain completes the cause of a window that a lock covers. What the other copy did about that lock tells why it failed.
func (e *evidence) guardedInVain(c *cause, lock *call) *cause {
	c.lock, c.rival = lock, e.rivalOf(lock)
	isRow := lock.Does.Any(fact.RowLock)
	others := e.other.locks.Where(func(x *call) bool { return !x.Does.Any(fact.RowLock) && x.Server == lock.Server })
	asked := e.other.With(servicelog.Locks, servicelog.Denied).Where(lock.Resembles).First()
	early := e.other.Before(asked).Where(func(w *call) bool { return w.Does.Any(fact.Writes) && w.Affects(c.first) }).First()
	switch {
	case isRow && lock.Says.Any(fact.Empty):
		c.flaw = missingRow
	case early != nil:
		return &cause{flaw: writeOutsideLock, own: e.other.name, first: early, second: asked, rival: lock}
	case c.rival == nil && !isRow && len(others) > 0:
		c.flaw, c.rival = differentKeys, others[0]
	case c.rival == nil && len(e.other.With(servicelog.Denied)) == 0 && len(e.other.writes) > 0:
		return e.mirrored().withoutLock(lock, cmp.Or(e.missed(e.first), e.damaged(e.other.writes).First()))
	case c.rival == nil:
		return nil
	case c.rival.At() > e.closes.From(): // it has got the lock only after the window
		return e.mirrored().staleDespiteLock(c.rival)
	case lock.Does.Any(fact.Shared):
		c.flaw = sharedLock
	case isRow: // the copies have locked different rows
		return e.unguarded(&cause{first: c.first, second: c.second})
	case isBlind(lock) && lock.Repeats(c.rival):
		c.flaw = lockNotAtomic
	default:
		c.flaw = differentKeys
	}
	return c
}

// withoutLock blames a write that the suspect has sent without the other copy's lock, and the stale read before that write.
func (e *evidence) withoutLock(rival, write *call) *cause {
	reads := e.own.Before(write).With(servicelog.Reads).Where(func(read *call) bool { return e.missed(read) != nil })
	read := cmp.Or(reads.Where(write.Affects).Last(), reads.Last())
	c := &cause{flaw: oneSidedLock, own: e.own.name, first: read, second: write, write: write, rival: rival}
	if read == nil {
		c.first = write
		c.second = nil
	} else if rival.Does.Any(fact.RowLock) && rival.Shares(read) {
		c.flaw = oneSidedRowLock
	}
	return c
}

// staleDespiteLock explains a copy that has waited for a lock, and has relied on old data all the same.
func (e *evidence) staleDespiteLock(lock *call) *cause {
	for _, read := range e.own.After(lock).With(servicelog.Reads) {
		snapshot := e.own.Before(read).With(servicelog.Reads, servicelog.Locks, servicelog.Denied).Where(func(c *call) bool { return e.inOneTransaction(c, read) }).First()
		if snapshot != nil && e.missedAt(read, snapshot.Sent) != nil && (e.sharesSnapshot(snapshot, read) || e.onlyStaleRead(lockedLate, lock) == nil) {
			return &cause{flaw: oldSnapshot, own: e.own.name, first: snapshot, second: read, lock: lock}
		}
	}
	return e.onlyStaleRead(lockedLate, lock)
}

// inTermsOfWork gives the cause of a worker or a scheduler the flaw that names its item or its tick. c may be nil.
func (e *evidence) inTermsOfWork(c *cause) *cause {
	if c == nil || c.first == nil || !slices.Contains([]string{noLock.name, lockNotAtomic.name, insideStatement.name, differentKeys.name}, c.flaw.name) {
		return c
	}
	switch {
	case e.Kind == servicelog.Scheduler && c.lock == nil:
		c.flaw = tickNotClaimed
	case e.Kind != servicelog.Worker:
	case len(e.Requests) > 1 && !e.Requests[1].Later && !e.ranTwice():
		c.flaw = sharedByItems
	case c.first.Polled:
		c.flaw = claimNotExclusive
	}
	return c
}

// blameStatement applies if only simultaneous requests do the harm, and a write has a check of its own. The search
// has held the request back between all its statements before, so the race lies inside one.
func blameStatement(e *evidence) *cause {
	write := e.own.writes.Where((*call).ChecksAndWrites).First()
	if write == nil || e.measured || e.Fault() != "" || len(e.staleReads()) > 0 || !write.Polled && len(e.Calls.With(servicelog.Locks)) > 0 {
		return nil
	}
	return e.inTermsOfWork(&cause{flaw: insideStatement, first: write})
}
