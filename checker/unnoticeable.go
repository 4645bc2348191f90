package checker

import (
	"cmp"
	"slices"

	"github.com/lockcheck/lockcheck/history"
)

// noticeable returns the first overlap of beliefs, of any lock, that a client should have
// noticed, and the index of its lock. It prefers those whose cause is not known. The index is -1
// if there is none.
func (cs *claims) noticeable(js []judged) (pair [2]int, lock int) {
	lock = -1
	first, fresh := int64(never), false
	for i := range js {
		o, k := &js[i].beliefs, &cs.locks[i]
		for n, later := range o.grants {
			overlap := [2]int{o.earlier[n], later}
			start := k.holds[later].confirmed
			if fresh && start >= first || cs.couldNotNotice(k, js[i].low, overlap) {
				continue
			}
			cause, _, _ := cs.doubleHolder(k, &js[i], overlap)
			if unknown := !cs.o.knows(Mutex, cause); unknown || !fresh && start < first {
				first, pair, lock, fresh = start, overlap, i, unknown
			}
		}
	}
	return pair, lock
}

// couldNotNotice reports whether two clients held a lock at once only because one of them
// could not know that it had lost it. A client cannot know that while it works, or while it
// is frozen or cut off, unless it keeps a deadline by its own clock. It must know as soon as
// the service answers it again. A client that renews in the background must not lose the lock
// at all unless a fault disturbs it. Stories have two more exceptions, in heldOnWhileCut and usedUp.
func (cs *claims) couldNotNotice(k *lock, low *bounds, pair [2]int) bool {
	a, b := &k.holds[pair[0]], &k.holds[pair[1]]
	loser := a
	switch {
	case cs.moves && b.asked < a.confirmed && cs.frozen(b.process, b.asked, b.confirmed):
		loser = b // it may have been frozen after its last look at the clock
	case cs.heldOnWhileCut(k, a, b), cs.usedUp(k, a, b):
		return false
	case a.lease == 0:
		// Only a fault can end a session without the client's knowledge.
		if !cs.mayHaveLostSession(a, b.confirmed) {
			return false
		}
	case low.heldUntil(k, int32(pair[0])) > b.confirmed:
		if !b.resumed() {
			return false // the client relied on the answer to an acquire, which came too late
		}
		loser = b // its lease had ended before it learned that its renewal had succeeded
	}
	if cs.h.Terms[cs.h.Ops[loser.answer].Term].Until > 0 {
		return false
	}
	end := min(a.believed, b.believed, max(cs.end, b.confirmed))
	if cs.keepers[loser.process] && !cs.hindered(loser.process, loser.asked, b.confirmed) {
		return false // nothing kept it from renewing the lock
	}
	if noticed := b.confirmed + loser.lease; !cs.moves && loser.lease > 0 && end > noticed && cs.keepers[loser.process] && !cs.disturbed(loser.process, loser.confirmed, noticed) {
		return false // nothing kept it from noticing that it could not renew the lock
	}
	return !cs.confirms(loser.process, k.id, b.confirmed, end)
}

// mayHaveLostSession reports whether a fault may have ended the session of a hold by t.
func (cs *claims) mayHaveLostSession(h *hold, t int64) bool {
	if cs.moves {
		return cs.exposed(h.process, h.confirmed, t)
	}
	return slices.ContainsFunc(cs.clientFaults[h.process], func(f fault) bool { return f.from >= h.confirmed && f.from <= t })
}

// confirms reports whether the service told a client before the time end that it still held a
// lock. Only replies to requests after the loss of the lock count. A client that renews in the
// background may need up to a lease to notice the loss. In a story of moves, checks are left to
// unnoticedLosses.
func (cs *claims) confirms(process, key int32, lost, end int64) bool {
	if cs.keepers[process] {
		lost += cs.longest
	}
	ops := cs.h.Ops
	all := cs.confirmations()[[2]int32{process, key}]
	first, _ := slices.BinarySearchFunc(all, lost, func(i int32, t int64) int { return cmp.Compare(ops[i].Call, t) })
	for i := first; i < len(all) && ops[all[i]].Call < end; i++ {
		if ops[all[i]].Ret < end {
			return true
		}
	}
	return false
}

// indexConfirmations returns the positions in Ops of the answers that confirm a hold, by process and key.
func (cs *claims) indexConfirmations() map[[2]int32][]int32 {
	index := map[[2]int32][]int32{}
	for i := range cs.h.Ops {
		if op := &cs.h.Ops[i]; op.Outcome == history.Done && (op.Kind == history.KindRenew || op.Kind == history.KindCheck && !cs.moves) {
			id := [2]int32{op.Process, op.Key}
			index[id] = append(index[id], int32(i))
		}
	}
	return index
}
