package checker

import (
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
)

// refusedHolders finds the holders that could not renew, check or release their lock in the first half of a
// lease, although the story had had no fault. If another client has taken or released the lock meanwhile, other
// properties say what went wrong. If that kind of call has never worked, the adapter is wrong.
// An error of a server explains no failure in a hold that was requested after it.
func (cs *claims) refusedHolders(k *lock) (found []window) {
	for n := range k.holds {
		h := &k.holds[n]
		if h.inner || h.mixed { // the client and the service may count its grants differently
			continue
		}
		w, lease, failed := cs.firstFailure(k, n)
		if !failed || w.to-w.from >= lease/2 {
			continue
		}
		faulted := slices.ContainsFunc(cs.upsets, func(f fault) bool {
			bygone := f.answers && f.to < h.asked
			return f.from <= w.to && !bygone
		})
		ended := cs.endOfClient(h.process, h.confirmed).time <= w.to
		explained := faulted || ended || cs.meddled(k, h, w.to)
		if !explained && cs.workedBefore(w.attempt) {
			found = append(found, w)
		}
	}
	return found
}

// firstFailure returns the first call of the nth hold that did not succeed, and the lease that the holder had
// from the beginning of the window.
func (cs *claims) firstFailure(k *lock, n int) (_ window, lease int64, found bool) {
	h := &k.holds[n]
	began := cs.earliestGrant(k, h)
	lease = cs.leaseSince(&cs.h.Ops[h.answer], began)
	for i := h.answer + 1; int(i) < len(cs.h.Ops); i++ {
		op := &cs.h.Ops[i]
		switch {
		case op.Process != h.process || op.Key != k.id || record.LockCall(op.Kind) == "":
		case op.Kind == history.KindAcquire:
			return window{}, 0, false
		case !cs.worked(op):
			w := window{from: began, to: cs.h.AnsweredAt(op), attempt: i, last: n, cause: HolderRefused}
			return w, lease, true
		case op.Kind == history.KindRelease:
			return window{}, 0, false
		case op.Kind == history.KindRenew:
			began = op.Call
			lease = cs.leaseSince(op, op.Call)
		}
	}
	return window{}, 0, false
}

// leaseSince returns the lease that a grant or a renewal promises from a time on, and at most the requested one.
// A waiter is owed the requested lease, whatever its grant states.
func (cs *claims) leaseSince(op *history.Op, began int64) int64 {
	left := cs.h.Terms[op.Term].TTL
	if left == 0 || began > op.Call {
		return cs.requested
	}
	return min(cs.requested, op.Ret-began+left)
}

// worked reports whether a call succeeded. A check must have been answered with true.
func (cs *claims) worked(op *history.Op) bool {
	denied := op.Kind == history.KindCheck && op.Value >= 0 && cs.h.Values[op.Value] == "false"
	return op.Outcome == history.Done && !denied
}

// workedBefore reports whether a call of the same kind has succeeded before the one at a position in Ops.
func (cs *claims) workedBefore(position int32) bool {
	kind := cs.h.Ops[position].Kind
	return slices.ContainsFunc(cs.h.Ops[:position], func(op history.Op) bool { return op.Kind == kind && cs.worked(&op) })
}

// meddled reports whether another client has taken, renewed or released a lock between the grant of a hold and t.
func (cs *claims) meddled(k *lock, h *hold, t int64) bool {
	began := cs.earliestGrant(k, h)
	return slices.ContainsFunc(cs.h.Ops, func(op history.Op) bool {
		changes := op.Outcome != history.Failed && op.Kind != history.KindCheck && record.LockCall(op.Kind) != ""
		madeRoom := op.Kind == history.KindRelease && op.Call <= began
		meanwhile := op.Call <= t && op.Ret > began
		waitedOn := op.Kind == history.KindAcquire && op.Ret > t
		byRival := op.Key == k.id && op.Process != h.process
		duringHold := meanwhile && !madeRoom && !waitedOn
		return byRival && changes && duringHold
	})
}
