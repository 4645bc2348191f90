package checker

import (
	"fmt"
	"slices"
	"time"
)

// overlaps describes the grants of one lock that were made during an earlier hold.
type overlaps struct {
	count int
	total int64 // time with two or more holders
	first int64
	// pair is the first overlap: the indexes in holds of the earlier hold and of the
	// grant.
	pair [2]int
	// grants lists the indexes in holds of all these grants. They ascend if the holds
	// were visited in order.
	grants []int
	// earlier[i] is the index of the hold that grants[i] overlaps.
	earlier []int
}

func (o *overlaps) add(earlier, later int, start int64) {
	if o.count == 0 || start < o.first {
		o.first, o.pair = start, [2]int{earlier, later}
	}
	o.count++
	o.grants = append(o.grants, later)
	o.earlier = append(o.earlier, earlier)
}

// contains reports whether a grant is in grants, which must be ascending.
func (o *overlaps) contains(grant int) bool {
	_, found := slices.BinarySearch(o.grants, grant)
	return found
}

// beliefs finds the grants that a client received while another client believed that it
// held the lock.
//
// A belief begins when the client reads the answer that its acquire succeeded. The
// harness itself observed both ends of each belief, so nothing is uncertain here. With
// holds ordered by confirmation, a grant overlaps an earlier hold if and only if it was
// confirmed before the latest end so far.
func (cs *claims) beliefs(k *lock, low *bounds) overlaps {
	var o overlaps
	last, covered := -1, int64(-1) // hold with the latest end; end of the time counted in total
	for i := range k.holds {
		h := &k.holds[i]
		if !h.everBelieved() {
			continue
		}
		if last >= 0 {
			l := &k.holds[last]
			if h.confirmed < l.believed && overlapDespite(cs.o.Skew, l, h) {
				o.add(cs.worstBeliever(k, low, last, i), i, h.confirmed)
				end := min(h.believed, l.believed, max(cs.end, h.confirmed))
				if from := max(h.confirmed, covered); end > from {
					o.total += end - from
					covered = end
				}
			}
			if h.believed <= l.believed {
				continue
			}
		}
		last = i
	}
	return o
}

// worstBeliever returns the hold to blame for the overlap of hold i with the earlier hold last. In a
// story of moves, a client often goes on believing for long without being to blame, and must not
// hide the overlaps of others.
func (cs *claims) worstBeliever(k *lock, low *bounds, last, i int) int {
	h := &k.holds[i]
	for n := i - 1; n >= 0 && cs.moves; n-- {
		if x := &k.holds[n]; x.process != h.process && x.believed > h.confirmed && !cs.couldNotNotice(k, low, [2]int{n, i}) {
			return n
		}
	}
	return last
}

// sumOverlap adds up the overlaps of all locks. first is the lock with the first
// overlap, or -1.
func sumOverlap(locks []*overlaps) (sum overlaps, first int) {
	first = -1
	for i, k := range locks {
		if k.count == 0 {
			continue
		}
		if first < 0 || k.first < sum.first {
			sum.first, sum.pair, first = k.first, k.pair, i
		}
		sum.count += k.count
		sum.total += k.total
	}
	return sum, first
}

// mutexVerdict returns the verdict on the property Mutex.
func (cs *claims) mutexVerdict(js []judged) Property {
	version := "2"
	if cs.moves || cs.shares() {
		version = "3"
	}
	p, none := cs.noGrants(Mutex, version)
	switch {
	case none:
		return p
	case cs.shares():
		p = cs.sharedBeliefVerdict(p, js)
	default:
		p = cs.beliefVerdict(p, js)
	}
	var claims []violation
	for i := range js {
		claims = append(claims, js[i].claims...)
	}
	v := cs.firstOf(Mutex, claims)
	stands := p.Verdict == Violated && !p.Unnoticeable
	if v == nil || stands && (!cs.o.knows(Mutex, p.Cause) || cs.o.knows(Mutex, v.cause)) {
		return p
	}
	p.Count, p.Overlap, p.Unnoticeable, p.FollowsFrom = len(claims), 0, false, ""
	v.describe(&p)
	return p
}

// beliefVerdict completes the verdict on Mutex from the overlaps of beliefs.
func (cs *claims) beliefVerdict(p Property, js []judged) Property {
	all := make([]*overlaps, len(js))
	for i := range js {
		all[i] = &js[i].beliefs
	}
	sum, i := sumOverlap(all)
	if i < 0 {
		p.Verdict = Held
		p.Why = fmt.Sprintf("none of %s was made while another client still believed that it held the lock", plural(cs.grants, "grant", "grants"))
		return p
	}
	place := "the first"
	if pair, lock := cs.noticeable(js); lock < 0 {
		p.Unnoticeable = true
	} else if lock != i || pair != sum.pair {
		i, sum.pair, place = lock, pair, "one"
	}
	k := &cs.locks[i]
	a, b := &k.holds[sum.pair[0]], &k.holds[sum.pair[1]]
	p.Verdict, p.Count, p.Overlap, p.First = Violated, sum.count, time.Duration(sum.total), sum.first
	p.FollowsFrom = cs.mutexFollows(js, p.Unnoticeable)
	p.Cause, p.Culprit, p.Why = cs.doubleHolder(k, &js[i], sum.pair)
	p.Story = fmt.Sprintf("%s and %s both believed", cs.processName(a.process), cs.processName(b.process))
	if !cs.h.Timeless {
		p.Story += " for "
		if cs.cutShort(a, b) {
			p.Story += "at least "
		}
		p.Story += formatMillis(min(a.believed, b.believed, max(cs.end, b.confirmed)) - b.confirmed)
	}
	p.Story += " that they held the lock"
	if p.Count > 1 {
		p.Story += fmt.Sprintf(", %s of %d times", place, p.Count)
	}
	low := js[i].low.low
	p.Witness = cs.witness(k, p.Why, []Hold{cs.describe(a, low[sum.pair[0]]), cs.describe(b, low[sum.pair[1]])}, cs.events(a), cs.grantEvents(b))
	return p
}

// cutShort reports whether the overlap of hold a with the later hold b would have lasted longer
// if the story had gone on: the client of a never stopped believing, or b ended while a fault
// still kept the news from that client.
func (cs *claims) cutShort(a, b *hold) bool {
	return a.believed >= min(cs.closed, cs.end+1) || b.believed < a.believed && cs.exposed(a.process, b.believed, b.believed)
}

// doubleHolder explains why two clients believed at once that they held the lock, and
// who broke a promise.
func (cs *claims) doubleHolder(k *lock, j *judged, pair [2]int) (cause, culprit, why string) {
	a, b := &k.holds[pair[0]], &k.holds[pair[1]]
	A, B := cs.processName(a.process), cs.processName(b.process)
	end := min(a.believed, b.believed, max(cs.end, b.confirmed))
	got := "got"
	if cs.alreadyHeld(b) {
		got = "renewed"
	}
	last := fmt.Sprintf("%s still believed that it held %s at %s, %s after %s had %s it", A, cs.lockName(k), formatMillis(end), formatMillis(end-b.confirmed), B, got)
	leaseEnd := j.low.heldUntil(k, int32(pair[0]))
	switch {
	case j.release.explains(pair[1]):
		return ForeignRelease, Service, last + "; in between, a client that did not hold the lock had released it"
	case a.inner && (a.lease == 0 || cs.keepers[a.process]) && !cs.exposed(a.process, a.asked, b.confirmed) && cs.releasedBetween(a, a.asked, b.confirmed):
		return InnerRelease, Service, last + "; in between, " + A + " had released only a nested acquire"
	case a.lease == 0:
		cause, culprit = cs.sessionCause(k, a, b, TwoHolders)
		if cause == TwoHolders && j.low.heldUntil(k, int32(pair[1])) <= a.confirmed && b.lease > 0 {
			return LeaseOver, "", fmt.Sprintf("%s. Either %s's grant, which had no lease, had ended, or the answer to %s came after the lease in it had ended", last, A, B)
		}
		return cause, culprit, last + "; the grant had no lease, so the service either granted the lock twice, or had ended " + A + "'s session"
	case j.lease.contains(pair[1]):
		return cs.brokenLeaseCause(a, b), Service, fmt.Sprintf("%s; %s's lease was valid until at least %s: the service broke its promise", last, A, formatMillis(leaseEnd))
	case leaseEnd > b.confirmed:
		// The grant that was confirmed last was made first.
		return LateAnswer, B, fmt.Sprintf("%s heard only at %s that it had been granted %s. Its lease had ended by then, and %s had held the lock since %s: %s relied on an answer that came too late, the service kept its promise",
			B, formatMillis(b.confirmed), cs.lockName(k), A, formatMillis(a.confirmed), B)
	}
	if a.confirmed < b.asked || j.low.heldUntil(k, int32(pair[1])) > a.confirmed {
		return cs.outlivedCause(k, a, b), A, fmt.Sprintf("%s; %s's lease had ended by then: the client outlived its lease, the service kept its promise", last, A)
	}
	return LeaseOver, "", fmt.Sprintf("%s. Either %s outlived its lease, or the answer to %s came after the lease in it had ended: the service kept its promise", last, A, B)
}

// mutexFollows returns the property whose violations explain all overlapping beliefs, or
// "" if none does. If clients should have noticed some overlaps, the others do not count.
func (cs *claims) mutexFollows(js []judged, unnoticeable bool) string {
	follows := func(explains func(j *judged, grant int) bool) bool {
		for i := range js {
			j := &js[i]
			for n, later := range j.beliefs.grants {
				pair := [2]int{j.beliefs.earlier[n], later}
				if !explains(j, later) && (unnoticeable || !cs.couldNotNotice(&cs.locks[i], j.low, pair)) {
					return false
				}
			}
		}
		return true
	}
	switch {
	case follows(func(j *judged, grant int) bool { return j.release.explains(grant) }):
		return Release
	case follows(func(j *judged, grant int) bool { return j.lease.contains(grant) }):
		return Lease
	}
	return ""
}
