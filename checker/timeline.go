package checker

import (
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/spec"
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
	all := &results{Run: o.read(nameLocks(h)), options: o}
	t := &Timeline{}
	for k := range all.each(func(int32) bool { return true }) {
		t.add(k)
	}
	return t
}

func (t *Timeline) add(k *lock) {
	first := int32(len(t.Periods))
	for i := range k.Holds {
		p := k.period(i)
		if i > 0 && p.Expiry == 0 && !k.Shared() {
			t.Periods[len(t.Periods)-1].endWith(p.Confirmed)
		}
		t.Periods = append(t.Periods, p)
	}
	for _, c := range k.overlaps() {
		o := c.blamed()
		t.Overlaps = append(t.Overlaps, Overlap{A: first + int32(o.Hold), B: first + int32(o.Rival), From: o.From, To: o.To})
	}
	for v := range k.breaches(spec.StaleWrite) {
		if len(k.Applied) > 0 {
			t.Stale = append(t.Stale, v.Stale)
		}
	}
}

func (k *lock) period(i int) Period {
	h := &k.Holds[i]
	granted := min(k.Earliest[i], h.Confirmed)
	end := max(k.End(), h.Confirmed)
	d := k.describeAt(i, granted)
	p := Period{
		Process: h.Client, Key: k.Key, Acquire: int32(d.Acquire), Asked: h.Asked, Confirmed: h.Confirmed,
		Believed: min(h.Believed, end), From: granted, Until: min(h.Ended, end), Expiry: d.Expiry,
		Token: h.Token, HasToken: h.HasToken, Resumed: h.Resumed(), AlreadyHeld: d.AlreadyHeld, End: d.End,
	}
	if p.Expiry > 0 {
		p.Until = h.ProtectedUntil(granted)
	}
	return p
}

// endWith ends a period without a lease when the next grant was confirmed, unless it has ended before.
func (p *Period) endWith(next int64) {
	if p.Expiry == 0 && p.Until > next {
		p.Until = next
		p.Vague = true
	}
}
