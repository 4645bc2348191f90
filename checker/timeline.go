package checker

import (
	"github.com/lockcheck/lockcheck/history"
)

// Timeline says who held which lock, for drawing and counting. The properties are
// judged on the same holds.
type Timeline struct {
	Periods  []Period  // lock by lock, and ordered by Confirmed within a lock
	Overlaps []Overlap // of two clients' beliefs
	// Stale lists, in ascending order, the positions in History.Applied of the writes
	// that the resource accepted after a write of a newer grant.
	Stale []int32
}

// Period is the time for which a client held a lock, in times of the history.
type Period struct {
	Process, Key int32
	Acquire      int32 // Index of the invocation that was granted
	Asked        int64 // time of that invocation
	Confirmed    int64 // when the answer was read and the belief began
	Believed     int64 // end of the belief, or of the history if it is still open
	From         int64 // earliest time of the grant if the service keeps its promises
	Until        int64 // when the hold ended for the service: release, notice or earliest expiry
	Expiry       int64 // earliest end of the lease, 0 without one
	Token        int64 // valid if HasToken
	HasToken     bool
	Resumed      bool   // a renewal began this period, because the lease may have ended before
	Vague        bool   // there is no lease, so the service may have freed the lock at any time before Until
	AlreadyHeld  bool   // see Hold.AlreadyHeld
	End          string // what ended the belief
}

// Overlap is a time during which two clients believed that they held the lock. A and
// B are indexes in Timeline.Periods; B was confirmed later.
type Overlap struct {
	A, B     int32
	From, To int64
}

// Holds returns who held which lock.
func Holds(h *history.History, o Options) *Timeline {
	cs := allHolds(nameLocks(h), o)
	t := &Timeline{}
	for b := range cs.batches() {
		cs.extend(t, b.locks, cs.judgeBatch(b))
	}
	return t
}

// extend adds judged locks to a timeline.
func (cs *claims) extend(t *Timeline, locks []lock, js []judged) {
	for n := range locks {
		k, j := &locks[n], &js[n]
		first := int32(len(t.Periods))
		for i := range k.holds {
			h := &k.holds[i]
			low := min(j.low.low[i], h.confirmed)
			d := cs.describe(h, low)
			p := Period{
				Process: h.process, Key: k.id, Acquire: cs.h.Ops[h.answer].Index, Asked: h.asked, Confirmed: h.confirmed,
				Believed: min(h.believed, max(cs.end, h.confirmed)), From: low, Until: min(h.endedAt, max(cs.end, h.confirmed)), Expiry: d.Expiry,
				Token: h.token, HasToken: h.hasToken, Resumed: h.resumed(), AlreadyHeld: d.AlreadyHeld, End: d.End,
			}
			if p.Expiry > 0 {
				p.Until = h.protectedUntil(low)
			}
			if i > 0 && h.lease == 0 && !cs.shares() {
				if last := &t.Periods[len(t.Periods)-1]; last.Expiry == 0 && last.Until > h.confirmed {
					last.Until, last.Vague = h.confirmed, true
				}
			}
			t.Periods = append(t.Periods, p)
		}
		for i, b := range j.beliefs.grants {
			a := j.beliefs.earlier[i]
			t.Overlaps = append(t.Overlaps, Overlap{
				A: first + int32(a), B: first + int32(b), From: k.holds[b].confirmed,
				To: min(k.holds[a].believed, k.holds[b].believed, max(cs.end, k.holds[b].confirmed)),
			})
		}
		t.Stale = append(t.Stale, j.fence.stale...)
		if j.writers != nil {
			t.Stale = append(t.Stale, j.writers.fence.stale...)
		}
	}
}
