package checker

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/lockcheck/lockcheck/history"
)

// latestEnds holds the latest ends of holds by two different processes. Two are enough,
// since a client never waits for its own hold.
type latestEnds struct {
	first, second         int64 // ends, the later one first; -1 for none
	firstHold, secondHold int32 // indexes in holds
	process               int32 // process of firstHold
}

var noEnds = latestEnds{first: -1, second: -1, firstHold: -1, secondHold: -1, process: -1}

// withEnd adds the end of a hold.
func (s latestEnds) withEnd(end int64, process, holdIndex int32) latestEnds {
	switch {
	case process == s.process:
		if end > s.first {
			s.first, s.firstHold = end, holdIndex
		}
	case end > s.first:
		s.second, s.secondHold = s.first, s.firstHold
		s.first, s.firstHold, s.process = end, holdIndex, process
	case end > s.second:
		s.second, s.secondHold = end, holdIndex
	}
	return s
}

// latestOther returns the latest end of a hold by another process, and that hold.
func (s latestEnds) latestOther(process int32) (end int64, holdIndex int32) {
	if process == s.process {
		return s.second, s.secondHold
	}
	return s.first, s.firstHold
}

// bounds holds the earliest possible time of each grant of a lock, if the service kept
// its promises: the time of the request, or the end of an earlier hold.
type bounds struct {
	low         []int64
	predecessor []int32 // the earlier hold whose end is the value in low, -1 if low is the time of the request
}

// requestBounds returns the bounds that follow from the requests alone.
func (k *lock) requestBounds() *bounds {
	l := &bounds{make([]int64, len(k.holds)), make([]int32, len(k.holds))}
	for i := range k.holds {
		l.low[i], l.predecessor[i] = k.holds[i].asked, -1
	}
	return l
}

// grantBounds computes the bounds. Hold i came before hold j if j cannot have ended by
// the time i was confirmed. The holds before j delay the grant of j, and so the end of j.
// A later end can show that more holds came before j, so the search repeats until it
// finds no more.
func (k *lock) grantBounds() *bounds {
	if !k.leases {
		return k.requestBounds()
	}
	n := len(k.holds)
	l := &bounds{make([]int64, n), make([]int32, n)}
	before := make([]latestEnds, n+1) // before[i] has the ends of the first i holds
	before[0] = noEnds
	for j := range k.holds {
		h := &k.holds[j]
		low, predecessor := h.asked, int32(-1)
		for known := 0; ; {
			end := h.promisedUntil(min(low, h.confirmed))
			next := j
			if end <= h.confirmed {
				next = known + sort.Search(j-known, func(i int) bool { return k.holds[known+i].confirmed >= end })
			}
			if e, holdIndex := before[next].latestOther(h.process); e > low {
				low, predecessor = e, holdIndex
			}
			if next == known || next == j {
				break
			}
			known = next
		}
		l.low[j], l.predecessor[j] = low, predecessor
		before[j+1] = before[j]
		if h.lease > 0 {
			before[j+1] = before[j].withEnd(h.protectedUntil(min(low, h.confirmed)), h.process, int32(j))
		}
	}
	return l
}

// heldUntil returns a time until which hold i certainly lasted at the service, if no lease was broken.
// What its client believed proves nothing about that.
func (l *bounds) heldUntil(k *lock, i int32) int64 {
	h := &k.holds[i]
	return h.promisedUntil(min(l.low[i], h.confirmed))
}

// sure reports whether hold i certainly lasted beyond its confirmation.
func (l *bounds) sure(k *lock, i int32) bool { return l.heldUntil(k, i) > k.holds[i].confirmed }

// leaseResult describes how the service kept the leases of one lock.
type leaseResult struct {
	overlaps
	undecided bool // the order of the grants is uncertain, and one possible order breaks a lease
}

// brokenLeases finds the grants that a service cannot have made without breaking an
// earlier lease.
//
// For a given order, the earliest schedule makes each grant as soon as it was requested
// and the previous hold had ended. No other schedule makes any grant earlier. So a
// correct service exists if and only if this schedule makes each grant before its
// confirmation.
//
// brokenLeases first tries the order of confirmations. If a hold certainly lasted beyond
// its confirmation, its place in that order is certain. If its lease may have ended
// before the confirmation, the hold may have come earlier. brokenLeases ignores tokens,
// because risingTokens judges their order.
func (k *lock) brokenLeases(low *bounds) leaseResult {
	order := identity(len(k.holds))
	r := leaseResult{overlaps: k.schedule(order, low, false)}
	if r.count == 0 {
		return r
	}
	for i := range k.holds {
		if !low.sure(k, int32(i)) {
			// Use only the holds whose place in the order is certain: the others cannot
			// prove a violation.
			r.overlaps = k.schedule(order, low, true)
			r.undecided = r.count == 0
			break
		}
	}
	return r
}

// schedule makes each grant as early as the given order allows, and returns the grants
// that would come after their confirmation. If sureOnly is true, schedule skips holds
// whose place in the order is uncertain, but still reports a hold that lies inside
// another client's hold.
func (k *lock) schedule(order []int32, l *bounds, sureOnly bool) overlaps {
	var r overlaps
	x := make([]int64, len(order)) // by hold: time of the grant
	before, covered := noEnds, int64(-1)
	for _, i := range order {
		h := &k.holds[i]
		x[i] = l.low[i]
		predecessor := l.predecessor[i]
		forced := !sureOnly || l.sure(k, i)
		end, last := before.latestOther(h.process)
		inside := last >= 0 && h.asked >= k.holds[last].confirmed
		if (forced || inside) && end > x[i] {
			x[i], predecessor = end, last
		}
		if x[i] > h.confirmed {
			r.add(int(predecessor), int(i), h.confirmed)
			x[i] = h.confirmed
			if stop := min(k.holds[predecessor].protectedUntil(min(x[predecessor], k.holds[predecessor].confirmed)), h.protectedUntil(x[i])); h.lease > 0 {
				if from := max(h.confirmed, covered); stop > from {
					r.total += stop - from
					covered = stop
				}
			}
		} else if !forced {
			x[i] = l.low[i]
		}
		if forced { // even a grant without a lease comes before the next one
			before = before.withEnd(h.promisedUntil(x[i]), h.process, i)
		}
	}
	return r
}

func identity(n int) []int32 {
	ids := make([]int32, n)
	for i := range ids {
		ids[i] = int32(i)
	}
	return ids
}

// leaseVerdict returns the verdict on the property Lease.
func (cs *claims) leaseVerdict(js []judged) Property {
	p, none := cs.noGrants(Lease, "2")
	if none {
		return p
	}
	all := make([]*overlaps, len(js))
	undecided := -1
	for i := range js {
		all[i] = &js[i].lease.overlaps
		if js[i].lease.undecided {
			undecided = i
		}
	}
	sum, i := sumOverlap(all)
	switch {
	case cs.h.Timeless:
		p.Verdict, p.Why = NotApplicable, "the history has no timestamps, so leases cannot be checked"
	case !cs.tally.leases:
		p.Verdict, p.Why = NotApplicable, "no grant has a lease, and --ttl was not given"
	case i >= 0 && cs.shares():
		p.Count = sum.count
		cs.brokenSharedLease(&cs.locks[i], &js[i]).describe(&p)
	case i >= 0:
		k, j := &cs.locks[i], &js[i]
		a, b := &k.holds[sum.pair[0]], &k.holds[sum.pair[1]]
		low := min(j.low.low[sum.pair[0]], a.confirmed)
		p.Verdict, p.Count, p.Overlap, p.First = Violated, sum.count, time.Duration(sum.total), sum.first
		p.Cause, p.Culprit = cs.brokenLeaseCause(a, b), Service
		if leaseFollows(js) {
			p.FollowsFrom, p.Cause = Release, ForeignRelease
		}
		early := formatMillis(a.expiry(low) - b.confirmed)
		end := "and its lease could not end before " + formatMillis(a.expiry(low))
		freed := cs.processName(a.process) + "'s lease ended"
		if a.endedAt < a.expiry(low) && a.end == byRelease {
			early, end, freed = formatMillis(a.endedAt-b.confirmed), cs.describeBeliefEnd(a), cs.processName(a.process)+" released it"
		}
		p.Why = fmt.Sprintf("%s was granted %s at %s although %s held it %s: the service broke its promise by %s",
			cs.processName(b.process), cs.lockName(k), formatMillis(b.confirmed), cs.processName(a.process), end, early)
		p.Story = fmt.Sprintf("%s was granted the lock %s before %s", cs.processName(b.process), early, freed)
		if p.FollowsFrom != "" {
			p.Why += ", because it let another client's release free the lock"
		}
		p.Witness = cs.witness(k, p.Why, []Hold{cs.describe(a, low), cs.describe(b, j.low.low[sum.pair[1]])}, cs.events(a), cs.renewalEvents(a), cs.grantEvents(b))
	case undecided >= 0:
		p.Verdict = Unknown
		p.Why = fmt.Sprintf("the order of the grants of %s is uncertain, and one possible order breaks a lease: there are no tokens, and some leases may have ended before their grant was confirmed", cs.lockName(&cs.locks[undecided]))
	case cs.shares():
		p.Verdict = Held
		p.Why = fmt.Sprintf("none of %s was made while valid leases left no room for it", plural(cs.grants, "grant", "grants"))
	default:
		p.Verdict = Held
		p.Why = fmt.Sprintf("none of %s was made while another lease was valid", plural(cs.grants, "grant", "grants"))
	}
	return p
}

// brokenLeaseCause says how hold b came to be granted during the lease of hold a.
func (cs *claims) brokenLeaseCause(a, b *hold) string {
	switch {
	case cs.moves && cs.h.Ops[b.answer].Kind == history.KindRenew:
		return LostRenewed
	case a.inner && cs.releasedBetween(a, a.asked, b.confirmed):
		return InnerRelease
	}
	return GrantedTwice
}

// releasedBetween reports whether the client of a hold invoked a release of its lock after the
// grant, and between from and to.
func (cs *claims) releasedBetween(h *hold, from, to int64) bool {
	ops := cs.h.Ops[h.answer:]
	for i := 0; i < len(ops) && ops[i].Call < to; i++ {
		if op := &ops[i]; op.Kind == history.KindRelease && op.Call >= from && op.Process == h.process && op.Key == ops[0].Key {
			return true
		}
	}
	return false
}

// renewalEvents returns the events of the last renewal that certainly came in time.
func (cs *claims) renewalEvents(h *hold) []int64 {
	if h.renewed < 0 {
		return nil
	}
	n, _ := slices.BinarySearchFunc(cs.h.Ops, h.renewed, func(op history.Op, t int64) int { return cmp.Compare(op.Call, t) })
	for ; n < len(cs.h.Ops) && cs.h.Ops[n].Call == h.renewed; n++ {
		if op := &cs.h.Ops[n]; op.Process == h.process {
			return operationEvents(op)
		}
	}
	return nil
}

// leaseFollows reports whether every grant during another lease is the consequence of a release
// by a client that did not hold the lock.
func leaseFollows(js []judged) bool {
	for i := range js {
		if slices.ContainsFunc(js[i].lease.grants, func(grant int) bool { return !js[i].release.explains(grant) }) {
			return false
		}
	}
	return true
}
