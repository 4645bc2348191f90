package checker

import (
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/history"
)

// ShutdownGrace returns how long a lock may still be refused after a holder that promises to release
// it at shutdown has ended. lease is the requested one.
func ShutdownGrace(lease time.Duration) time.Duration { return lease / 4 }

// handback is the end of a hold after which the lock must be free at once, and not only when the lease ends.
type handback struct {
	began, done int64
	grace       int64 // for which the lock may still be refused
	calm        int64 // a fault since this time explains a refusal
	cause       string
}

// handbackOf returns how a client gave a lock back, and whether it did.
func (cs *claims) handbackOf(k *lock, h *hold) (handback, bool) {
	if end := cs.endOfClient(h.process, h.confirmed); h.end == byClose && end.closed > 0 && cs.can(h.process, canShutDown) {
		return handback{end.time, end.closed, int64(ShutdownGrace(time.Duration(cs.requested))), h.confirmed, KeptAtExit}, true
	}
	released := h.end == byRelease && h.release >= 0 && h.early == notEarly
	if !cs.moves || !released {
		return handback{}, false
	}
	if h.pending && (cs.followsError(k, h) || !cs.releasedEachGrant(k, h)) {
		return handback{}, false
	}
	// A library may answer a late release without asking the service.
	op := &cs.h.Ops[h.release]
	inTime := cs.keepers[h.process] || op.Ret < h.expiry(h.asked)
	return handback{op.Call, op.Ret, cs.requested / 2, h.asked - cs.longest, NotReleased}, inTime && op.Outcome == history.Done
}

// followsError reports whether an acquire of the same client ended in an error at most one lease before h was requested.
// The lease counts from the end of that acquire, because a client may send retries long after the fault.
func (cs *claims) followsError(k *lock, h *hold) bool {
	return slices.ContainsFunc(k.pending, func(i int32) bool {
		op := &cs.h.Ops[i]
		return op.Process == h.process && op.Call <= h.asked && cs.h.AnsweredAt(op) >= h.asked-cs.longest
	})
}

// releasedEachGrant reports whether the client of a re-entrant lock has released, one by one, each grant up to a hold.
// If the service counts more, an acquire that ended in an error has added that, and must be forgotten within a lease.
func (cs *claims) releasedEachGrant(k *lock, h *hold) bool {
	return cs.reentrant && k.leases && !slices.ContainsFunc(k.holds, func(x hold) bool {
		released := !x.inner && x.release >= 0 && cs.h.Ops[x.release].Outcome == history.Done
		return x.process == h.process && x.asked <= h.asked && !released
	})
}

// keptAfterHandback finds the holds that still kept others out after their client had given the lock
// back. held has the entitlements of the holds.
func (cs *claims) keptAfterHandback(k *lock, held []entitlement) (found []window) {
	for n := range k.holds {
		h := &k.holds[n]
		back, ok := cs.handbackOf(k, h)
		if !ok {
			continue
		}
		for _, i := range k.misses {
			op := &cs.h.Ops[i]
			asked := cs.earliestRefusal(op)
			if !cs.refused(op) || asked <= back.done+back.grace {
				continue
			}
			taken := func(e entitlement) bool {
				x := &k.holds[e.hold]
				lingers := x.freed == 0 && (x.confirmed > h.asked || cs.shares()) // a service may end a lease late
				if x.process == h.process && x.asked <= back.began {
					// If an earlier release may have failed, the service may have counted this grant as a nested one.
					unreleased := x.release >= 0 && cs.h.Ops[x.release].Outcome == history.Unknown
					mayBeLeft := unreleased && e.to >= h.asked || x.surplus && e.to >= h.asked-cs.longest
					return cs.reentrant && mayBeLeft
				}
				return e.from <= op.Ret && (e.to >= back.done || lingers)
			}
			unanswered := func(m int32) bool { return cs.h.Ops[m].Call >= min(h.asked, back.calm) && cs.h.Ops[m].Call <= op.Ret }
			upset := func(f fault) bool { return f.during(back.calm, op.Ret) }
			if !slices.ContainsFunc(held, taken) && !cs.hasRival(k, op, asked-back.grace) && !slices.ContainsFunc(k.pending, unanswered) &&
				!slices.ContainsFunc(cs.upsets, upset) && !cs.recovering(i) && (back.cause == KeptAtExit || !cs.mayBeQueued(k, op)) {
				found = append(found, window{back.done, asked, i, n, back.cause})
				break
			}
		}
	}
	return found
}

// hasRival reports whether another client competed with the acquire op. A rival is an acquire that failed
// too, and that was in progress at some moment from since until op returned.
func (cs *claims) hasRival(k *lock, op *history.Op, since int64) bool {
	return slices.ContainsFunc(k.misses, func(i int32) bool {
		x := &cs.h.Ops[i]
		return x.Process != op.Process && x.Call <= op.Ret && x.Ret >= since && x.Outcome == history.Failed
	})
}

// mayBeQueued reports whether an acquire may have been refused because another client's place in the
// queue had not expired yet. A client that waited may leave one behind, and so may a writer among readers.
// An acquire that ended in an error has no place left once its client has had the lock to itself.
func (cs *claims) mayBeQueued(k *lock, op *history.Op) bool {
	return slices.ContainsFunc(k.misses, func(i int32) bool {
		x := &cs.h.Ops[i]
		last := cs.finder(k).lastBefore(x.Process, op.Call)
		servedSince := last >= 0 && k.holds[last].asked > x.Call
		if x.Outcome == history.Unknown && servedSince && !cs.shares() {
			return false
		}
		queued := x.Outcome == history.Unknown || cs.h.Terms[x.Term].Until > x.Call || cs.reads(op) && !cs.reads(x)
		return queued && x.Process != op.Process && x.Call <= op.Ret && x.Ret >= op.Call-cs.longest
	})
}
