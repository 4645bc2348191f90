package race

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// This file has the rules for a call that takes effect at once, although it should wait for a commit.
// A new lock repairs none of them. They rest on the order of the calls, because a rival that such a call wakes
// races with the commit, which blurs the window.

var (
	releaseBeforeCommit = &flaw{
		name:     "Release before commit",
		text:     "{own} released {held} before its {write} was committed, so {other} got the lock and read old data.",
		repair:   "Release the lock only after the write is committed: put the transaction inside the lock, and wait for it.",
		ownEdges: true,
	}
	releaseWithinCopy = &flaw{
		name:     releaseBeforeCommit.name,
		text:     "{own} released {held} before its {write} was committed, so another request got the lock and read old data.",
		repair:   releaseBeforeCommit.repair,
		ownEdges: true,
	}
	queuedBeforeCommit = &flaw{
		name:     "Task queued before commit",
		text:     "{own} queued work with {early} before its {write} was committed, so that work ran on old data.",
		repair:   "Queue the work only after the commit: send {early} from a hook that runs then, such as `on_commit` or `after_commit`.",
		ownEdges: true,
	}
	clearedBeforeCommit = &flaw{
		name: "Cache cleared before commit",
		text: "{own} sent {early} before its {write} was committed, so {other} filled the cache with old data.",
		repair: "Send {early} only after the commit. " +
			"A slow reader can still fill the cache late, so let it read again after that, and remove a value that has changed.",
		ownEdges: true,
	}
)

// tooEarly returns the cause in which a call has not waited for the commit of a write.
func tooEarly(f *flaw, early, write *call) *cause {
	c := &cause{flaw: f, early: early, write: write, first: early, second: write}
	if write.Sent < early.Sent {
		c.first = write
		c.second = early
	}
	return c
}

// blameEarlyRelease applies if the suspect has released a lock inside a transaction, and the other copy has used that
// lock to read what the transaction changes. It blames the statements that the lock was meant to keep together.
func blameEarlyRelease(e *evidence) *cause {
	if e.hasFault() || e.Outlived() || e.isMirrored() {
		return nil
	}
	for _, lock := range e.own.locks {
		release := e.own.Release(lock)
		rival := e.rivalOf(lock)
		hasOwnRelease := !lock.UntilCommit && release != nil
		isHandedOver := hasOwnRelease && rival != nil && rival.At() >= release.From()
		if !isHandedOver || !e.opensUnder(lock) {
			continue
		}
		for _, guarded := range e.own.under(lock) {
			if e.own.End(guarded).At() < release.From() {
				continue
			}
			if write := e.writeUnseenUnder(rival, guarded); write != nil {
				return &cause{flaw: releaseBeforeCommit, first: guarded, second: write, write: write, lock: lock, rival: rival}
			}
		}
	}
	return nil
}

// under returns the reads and writes between a lock and its release.
func (s side) under(lock *call) calls {
	rest := s.After(lock)
	if release := s.Release(lock); release != nil {
		rest = rest.Before(release)
	}
	return rest.With(servicelog.Reads, servicelog.Writes).Where(func(c *call) bool { return !s.IsUpkeep(c) })
}

// opensUnder reports whether the window opens between a lock of the suspect and its release, or its opening is unknown.
func (e *evidence) opensUnder(lock *call) bool {
	return e.opens == nil || e.opens == lock || slices.Contains(e.between(lock, e.own.Release(lock)), e.opens)
}

// writeUnseenUnder returns the first write to the data of a statement, in the transaction of that statement, which a
// read under the other copy's lock came too early to see. It returns nil if there is none. The write may have failed.
func (e *evidence) writeUnseenUnder(rival, statement *call) *call {
	end := e.own.End(statement)
	reads := e.other.under(rival).With(servicelog.Reads).Where(func(read *call) bool { return read.From() < end.At() })
	return e.own.Where(func(w *call) bool {
		changesData := w.Role == servicelog.Writes && w.Affects(statement)
		return changesData && slices.ContainsFunc(reads, w.Affects) && e.own.End(w) == end
	}).First()
}

// blameEarlyTask applies if the work of a request has run before that request had committed what the work uses.
// The work of a second request may have run too, so then the window must open where the work is queued.
func blameEarlyTask(e *evidence) *cause {
	if !e.Had(servicelog.WorkRuns) || e.hasFault() {
		return nil
	}
	work := e.Calls.Work()
	request := e.own.Where(func(c *call) bool { return !slices.Contains(work, c) })
	queuing := e.queuingCall(request, work)
	if queuing == nil || len(e.Requests) > 1 && queuing != e.first {
		return nil
	}
	for _, use := range work.Where(func(c *call) bool { return !c.Polled && c.From() > queuing.From() }) {
		unseen := request.With(servicelog.Writes).Where(func(w *call) bool {
			return w != queuing && w.Affects(use) && e.Calls.End(w).At() > use.From()
		})
		if write := e.mainWrite(unseen, use); write != nil {
			return tooEarly(queuedBeforeCommit, queuing, write)
		}
	}
	return nil
}

// queuingCall returns the call of a request that has queued some work, or nil. That is a write to what the work has
// then polled, or else a message to a broker of an unknown protocol. The call that opens the window comes first.
func (e *evidence) queuingCall(request, work calls) *call {
	feeding := request.Where(func(c *call) bool {
		findsIt := func(poll *call) bool { return poll.Polled && c.Affects(poll) && c.From() < poll.At() }
		return c.Protocol == "" || c.Role == servicelog.Writes && slices.ContainsFunc(work, findsIt)
	})
	if slices.Contains(feeding, e.first) {
		return e.first
	}
	return feeding.Last()
}

// blameEarlyClearing applies to this order: the suspect clears a cache key, the other copy fills the key with old data,
// and only then the suspect commits.
func blameEarlyClearing(e *evidence) *cause {
	if e.hasFault() || e.differences == nil {
		return nil
	}
	for _, fill := range e.other.writes.Where(e.differences[0].IsWrittenBy) {
		clearing := e.own.Where(func(c *call) bool { return c.Does.Any(fact.Writes) && c.Affects(fill) }).Last()
		precedesFill := clearing != nil && clearing.From() <= fill.At()
		if !precedesFill || clearing.IsSQL() || !e.clears(clearing) {
			continue
		}
		for _, read := range slices.Backward(e.other.Before(fill).With(servicelog.Reads)) {
			write := e.mirrored().missed(read)
			if write != nil && !write.Shares(fill) && e.own.End(write).At() > fill.From() {
				return tooEarly(clearedBeforeCommit, clearing, write)
			}
		}
	}
	return nil
}

// clears reports whether a write of the suspect deletes its keys, or the other copy has then found nothing there.
func (e *evidence) clears(write *call) bool {
	return write.Does.Any(fact.Deletes) || slices.ContainsFunc(e.other.With(servicelog.Reads), func(read *call) bool {
		return write.Affects(read) && read.At() > write.From() && read.FoundNothing()
	})
}
