package checker

import "slices"

// keptForTheDead finds the holds of clients that had ended, and that still kept others out of a semaphore
// or a read-write lock long after their lease. The living holders hide that from the other rules, because the
// lock is never free for long. held has the entitlements of the holds.
func (cs *claims) keptForTheDead(k *lock, held []entitlement, bound int64) (found []window) {
	if !cs.moves || !cs.shares() {
		return nil
	}
	for n := range k.holds {
		h := &k.holds[n]
		if h.lease == 0 || h.freed > 0 || h.early != byDeath && h.end != byClose {
			continue
		}
		for _, i := range k.misses {
			op := &cs.h.Ops[i]
			asked := cs.earliestRefusal(op)
			if cs.refused(op) && asked-held[n].to > bound && !cs.mayLackRoom(k, held, i, asked, bound) && !cs.mayBeUpset(k, i, h.asked, asked-cs.longest-bound) {
				found = append(found, window{held[n].to, asked, i, n, KeptForDead})
				break
			}
		}
	}
	return found
}

// mayLackRoom reports whether other holds and requests may explain why the acquire at a position in Ops
// was refused at asked or later.
func (cs *claims) mayLackRoom(k *lock, held []entitlement, position int32, asked, bound int64) bool {
	op := &cs.h.Ops[position]
	inTheWay := 0
	for n, e := range held {
		h := &k.holds[n]
		until := e.to + bound // a service may end a lease late
		if back, ok := cs.handbackOf(k, h); ok {
			until = back.done + back.grace
		}
		if e.from > op.Ret || until < asked {
			continue
		}
		if h.process == op.Process && e.to >= op.Call {
			return true // a lock may refuse its own holder
		}
		inTheWay++
	}
	return inTheWay >= cs.model.Permits || cs.hasRival(k, op, asked-cs.requested/2) || cs.mayBeQueued(k, op)
}

// mayBeUpset reports whether a fault or a request without an answer since some time may explain why the acquire
// at a position in Ops was refused. Deaths before longAgo explain nothing.
func (cs *claims) mayBeUpset(k *lock, position int32, since, longAgo int64) bool {
	op := &cs.h.Ops[position]
	unanswered := func(i int32) bool { return cs.h.Ops[i].Call <= op.Ret }
	upset := func(f fault) bool {
		return f.during(since-cs.longest, op.Ret) && !(f.fatal && !f.servers && f.to < longAgo)
	}
	return slices.ContainsFunc(k.pending, unanswered) || slices.ContainsFunc(cs.upsets, upset) || cs.recovering(position)
}
