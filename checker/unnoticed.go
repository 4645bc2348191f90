package checker

import (
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/history"
)

// unnoticedLosses finds the clients that still claimed a lost lock when they had had time and a
// connection to learn of the loss. A client claims a lock by answering a check with true. One that
// renews in the background and sends loss notices also does so by silence, for one more lease.
func (cs *claims) unnoticedLosses(k *lock, low *bounds) (found []violation) {
	trueValue := int32(slices.Index(cs.h.Values, "true"))
	for i := range cs.h.Ops {
		op := &cs.h.Ops[i]
		if op.Key != k.id || op.Kind != history.KindCheck || op.Outcome != history.Done || op.Value < 0 || op.Value != trueValue {
			continue
		}
		if n := int(cs.finder(k).lastBefore(op.Process, op.Call)); n >= 0 {
			if rival := cs.knownLoss(k, low, n, op.Call); rival >= 0 {
				found = append(found, cs.unnoticedLoss(k, low, n, rival, op.Ret, "said", operationEvents(op)))
			}
		}
	}
	for n := range k.holds {
		h := &k.holds[n]
		if !cs.keepers[h.process] || !cs.can(h.process, canNotify) {
			continue
		}
		end := min(h.believed, cs.end)
		due := end - max(cs.requested, h.lease)
		if rival := cs.knownLoss(k, low, n, due); rival >= 0 && !cs.exposed(h.process, due, end) {
			found = append(found, cs.unnoticedLoss(k, low, n, rival, end, "believed", cs.events(h)))
		}
	}
	return found
}

// knownLoss returns the hold that took the lock from hold n, if the client of n must know by t that
// it has lost the lock. Otherwise it returns -1.
func (cs *claims) knownLoss(k *lock, low *bounds, n int, t int64) int {
	h := &k.holds[n]
	if t <= h.confirmed {
		return -1
	}
	confirmed := h.confirmed
	for _, op := range cs.h.Ops[h.answer:] {
		if op.Call >= t {
			break
		}
		switch asks := op.Kind == history.KindAcquire || op.Kind == history.KindRenew; {
		case !asks || op.Process != h.process || op.Key != k.id:
		case op.Outcome == history.Unknown:
			return -1 // it may have got the lock back
		case op.Outcome == history.Done:
			confirmed = op.Ret
		}
	}
	rival := cs.displacer(k, low, n, confirmed, t)
	if rival < 0 || t < cs.mustKnow(h, k.holds[rival].confirmed, t) {
		return -1
	}
	return rival
}

// mustKnow returns the time from which the client of a hold must know of a loss that was certain
// at the time lost. Only faults that began by t count.
func (cs *claims) mustKnow(h *hold, lost, t int64) int64 {
	lease := max(cs.requested, h.lease)
	// Other clients ask the service or their clock when they are asked themselves.
	watches := cs.keepers[h.process] || cs.can(h.process, canNotify)
	calm := lost
	for _, f := range cs.faultsOn(h.process) {
		switch {
		case !f.during(h.asked, t):
		case f.jumps():
			return never // its clock cannot tell it any more how old the grant is
		case watches && f.to-f.from >= lease/4: // after a shorter fault, the first new connection works
			calm = max(calm, f.recovered())
		default:
			calm = max(calm, f.to)
		}
	}
	if watches {
		return calm + lease
	}
	return calm
}

// displacer returns the first hold, confirmed before the time to, which proves that hold n did not
// stand at some instant after the time from. It returns -1 if there is none.
func (cs *claims) displacer(k *lock, low *bounds, n int, from, to int64) int {
	h := &k.holds[n]
	for i := 0; i < len(k.holds) && k.holds[i].confirmed < to; i++ {
		x := &k.holds[i]
		later := x.asked > from || low.heldUntil(k, int32(i)) > max(from, x.confirmed)
		if x.process == h.process || !later || x.shared && h.shared {
			continue
		}
		others := map[int32]bool{x.process: true}
		for j := 0; j < i && cs.model.Permits > 1; j++ {
			y := &k.holds[j]
			if y.process != h.process && cs.standsUntil(y) > max(from, x.confirmed) && (y.confirmed < x.asked || cs.standsUntil(x) > x.confirmed) {
				others[y.process] = true
			}
		}
		if len(others) >= cs.model.Permits {
			return i
		}
	}
	return -1
}

// unnoticedLoss describes that the client of hold n claimed at t what it had lost to the rival.
func (cs *claims) unnoticedLoss(k *lock, low *bounds, n, rival int, t int64, verb string, events []int64) violation {
	a, b := &k.holds[n], &k.holds[rival]
	A, B := cs.processName(a.process), cs.processName(b.process)
	why := fmt.Sprintf("%s still %s at %s that it held %s, although %s had got it in its place at %s, and %[1]s had had time and a connection to learn of that",
		A, verb, formatMillis(t), cs.lockName(k), B, formatMillis(b.confirmed))
	return violation{
		time: t, cause: UnnoticedLoss, culprit: A, why: why,
		story:   fmt.Sprintf("%s still %s that it held the lock, %s after it had lost it to %s", A, verb, formatMillis(t-b.confirmed), B),
		witness: cs.witness(k, why, []Hold{cs.describe(a, low.low[n]), cs.describe(b, low.low[rival])}, cs.grantEvents(a), cs.grantEvents(b), events),
	}
}
