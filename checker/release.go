package checker

import (
	"cmp"
	"fmt"
	"slices"
	"sort"

	"github.com/lockcheck/lockcheck/history"
)

// releaseResult describes the releases of one lock.
type releaseResult struct {
	tested   int          // releases by processes that did not hold the lock, or no longer did
	faults   []badRelease // those that took another client's lock away
	harmless []badRelease // those that only got a wrong answer
	// explained lists the grants that overlap another client's hold because of a bad
	// release, as ascending indexes in holds.
	explained []int
}

// explains reports whether a release by a client without the lock explains a grant.
func (r *releaseResult) explains(grant int) bool {
	_, found := slices.BinarySearch(r.explained, grant)
	return found
}

// badRelease is a release that was answered ok although its process did not hold the
// lock.
type badRelease struct {
	op        int32 // position in Ops of the release
	ownHold   int   // the releasing process's last hold, -1 for none
	victim    int   // the other client's hold, the later grant that proves the loss, or ownHold; -1 for none
	nextGrant int   // the grant that the release made possible, or -1
	time      int64
}

// stray is a release by a process that, according to the history, no longer held the
// lock.
type stray struct {
	strayRelease
	ownHold int // the process's last hold, -1 for none
}

// releases finds the releases that were answered ok although their process did not hold
// the lock, and tells the harmful ones from the others. promise lists the overlapping leases
// or, if the lock has no leases, the overlapping beliefs.
func (cs *claims) releases(k *lock, low *bounds, promise *overlaps, leasesKept bool) releaseResult {
	var r releaseResult
	strays := cs.strays(k, low, leasesKept)
	for _, s := range strays {
		r.tested++
		op := &cs.h.Ops[s.op]
		if op.Outcome != history.Done {
			continue
		}
		if proof, wrong := cs.wronglyConfirmed(k, low, s, leasesKept); wrong {
			r.faults = append(r.faults, badRelease{op: s.op, ownHold: s.ownHold, victim: proof, nextGrant: -1, time: op.Ret})
		}
	}
	if len(r.faults) > 0 {
		cs.explainOverlaps(k, low, promise, strays, &r)
		slices.SortStableFunc(r.faults, func(x, y badRelease) int { return cmp.Compare(x.time, y.time) })
	}
	all := r.faults
	r.faults = nil
	for _, b := range all {
		if b.nextGrant < 0 {
			b.victim = cs.robbed(k, low, &cs.h.Ops[b.op])
		}
		if b.victim >= 0 {
			r.faults = append(r.faults, b)
		} else {
			r.harmless = append(r.harmless, b)
		}
	}
	if len(r.faults) == 0 {
		r.explained = nil
	}
	return r
}

// robbed returns the hold of another client that the service called lost after a release,
// although its lease was still valid. It returns -1 if there is none. A disturbed client is no
// witness, because its library may have sent its own release twice.
func (cs *claims) robbed(k *lock, low *bounds, release *history.Op) int {
	for i := max(0, k.confirmedBefore(release.Call)-1); i < len(k.holds) && k.holds[i].asked < release.Ret; i++ {
		h := &k.holds[i]
		if told := cs.toldEarly(h, low.low[i]); h.process != release.Process && told > release.Call && !cs.exposed(h.process, h.confirmed, told) {
			return i
		}
	}
	return -1
}

// strays lists the releases by processes that did not hold the lock. It compares only
// pairs of holds, so it may miss some.
func (cs *claims) strays(k *lock, low *bounds, leasesKept bool) []stray {
	var all []stray
	for _, s := range k.strays {
		op := &cs.h.Ops[s.op]
		all = append(all, stray{s, int(cs.finder(k).lastBefore(op.Process, op.Call))})
	}
	before := noEnds
	for i := range k.holds {
		h := &k.holds[i]
		h.late = -1
		if leasesKept && h.lease > 0 {
			if end, other := before.latestOther(h.process); end > h.seen {
				h.late = other
			}
			before = before.withEnd(low.heldUntil(k, int32(i)), h.process, int32(i))
		}
		if h.release < 0 {
			continue
		}
		s := stray{strayRelease{op: h.release, asked: true, pending: h.pending}, i}
		if _, wrong := cs.wronglyConfirmed(k, low, s, leasesKept); wrong || cs.refused(&cs.h.Ops[h.release]) {
			all = append(all, s)
		}
	}
	slices.SortFunc(all, func(x, y stray) int { return int(x.op - y.op) })
	return all
}

// wronglyConfirmed reports whether a release was answered ok although its process cannot
// have held the lock at any instant. proof is the hold that proves it: another client's,
// or an earlier one of the same process that it had already released. It is -1 if no
// single hold proves it.
func (cs *claims) wronglyConfirmed(k *lock, low *bounds, s stray, leasesKept bool) (proof int, wrong bool) {
	op := &cs.h.Ops[s.op]
	if s.ownHold >= 0 && k.holds[s.ownHold].release == s.op {
		if j := k.successor(s.ownHold, op.Call, low, leasesKept); j >= 0 {
			return j, true
		}
		leased := k.holds[s.ownHold].lease > 0 // without a lease, nothing shows that the hold had ended
		return k.otherHold(s.ownHold), leased && leasesKept && cs.impossible(k, s.strayRelease, true)
	}
	// If the release lies within another client's hold, its process did not hold the
	// lock.
	last := k.confirmedBefore(op.Call) - 1
	if last >= 0 && k.holds[last].process != op.Process && k.holds[last].lease > 0 {
		until := k.holds[last].protectedUntil(k.holds[last].asked)
		if leasesKept {
			until = low.heldUntil(k, int32(last))
		}
		if op.Ret < until {
			return last, true
		}
	}
	switch {
	case cs.impossible(k, s.strayRelease, leasesKept) && (leasesKept || s.ownHold < 0):
		return k.otherHold(s.ownHold), true
	case s.pending, !s.asked && !s.released:
		return -1, false // an earlier request, perhaps made before the record began, may have been granted by then
	case s.released:
		return s.ownHold, true
	case s.ownHold >= 0: // it had been told of the loss
		j := k.successor(s.ownHold, op.Call, low, leasesKept)
		return j, j >= 0
	}
	return last, last >= 0 // without this grant, the process might have held the lock since before the record began
}

// otherHold returns a hold other than i, preferably the last one; -1 if there is none.
func (k *lock) otherHold(i int) int {
	n := len(k.holds) - 1
	if n == i {
		n--
	}
	return n
}

// confirmedBefore returns the number of holds confirmed before t.
func (k *lock) confirmedBefore(t int64) int {
	return sort.Search(len(k.holds), func(i int) bool { return k.holds[i].confirmed >= t })
}

// successor returns a hold of another client that was certainly granted after hold i, and
// so proves that i had ended before t. It returns -1 if there is none, or if an
// unanswered request may have got the lock back. If no lease was broken (leasesKept), the
// holds reveal more of the order.
func (k *lock) successor(i int, t int64, low *bounds, leasesKept bool) int {
	h := &k.holds[i]
	if h.lease == 0 || h.pending {
		return -1
	}
	if !leasesKept && t < h.seen+h.lease {
		return -1 // the lease of hold i may still be valid
	}
	if h.late >= 0 {
		return int(h.late)
	}
	if i > 0 && !leasesKept {
		if n := &k.holds[i-1]; n.process != h.process && h.seen < n.renewed && n.seen < t {
			return i - 1 // an earlier hold was renewed after this one
		}
	}
	for j := i + 1; j < len(k.holds) && k.holds[j].confirmed < t; j++ {
		switch n := &k.holds[j]; {
		case n.process == h.process:
			return -1
		case h.seen < n.asked, h.seen < n.renewed && n.seen < t, leasesKept && low.heldUntil(k, int32(j)) > h.seen:
			return j
		}
	}
	return -1
}

// explainOverlaps finds the overlapping grants caused by a client that released a lock it
// did not hold, between the two grants or shortly before. One bad release can cause a
// chain of overlaps: the client that lost its lock does not know it, and later releases
// the next client's lock. The chain ends when all holds from that time have ended.
func (cs *claims) explainOverlaps(k *lock, low *bounds, promise *overlaps, strays []stray, r *releaseResult) {
	deletions := slices.Clone(r.faults)
	slices.SortStableFunc(deletions, func(x, y badRelease) int { return cmp.Compare(cs.h.Ops[x.op].Call, cs.h.Ops[y.op].Call) })
	blamed := map[int32]int{} // index in r.faults of each bad release
	for i := range r.faults {
		blamed[r.faults[i].op] = i
	}
	end, next := int64(-1), 0
	for i := range k.holds {
		h := &k.holds[i]
		for len(deletions) > 0 && cs.h.Ops[deletions[0].op].Call < h.confirmed {
			if v := deletions[0].victim; v >= 0 {
				end = max(end, cs.latestEnd(k, low, v))
			}
			deletions = deletions[1:]
		}
		in := h.confirmed < end
		for ; next < promise.count && promise.grants[next] == i; next++ {
			victim := promise.earlier[next]
			if s, ok := cs.findForeignRelease(k, strays, victim, h.confirmed); ok {
				b := badRelease{op: s.op, ownHold: s.ownHold, victim: victim, nextGrant: i, time: h.confirmed}
				switch n, known := blamed[s.op]; {
				case !known:
					blamed[s.op] = len(r.faults)
					r.faults = append(r.faults, b)
				case r.faults[n].nextGrant < 0:
					r.faults[n] = b
				}
				end, in = max(end, cs.latestEnd(k, low, victim)), true
			}
			if in {
				r.explained = append(r.explained, i)
			}
		}
		if in {
			end = max(end, cs.latestEnd(k, low, i))
		}
	}
	slices.Sort(r.explained)
}

// latestEnd returns the latest time at which a hold and its pending release can end.
func (cs *claims) latestEnd(k *lock, low *bounds, i int) int64 {
	h, x := &k.holds[i], low.low[i]
	if h.release < 0 {
		return h.protectedUntil(x)
	}
	if ret := cs.h.Ops[h.release].Ret; ret < never {
		return max(h.protectedUntil(x), ret)
	}
	return max(h.protectedUntil(x), h.expiry(x))
}

// findForeignRelease returns a stray release by another process that may have deleted the
// victim's lock before t. The release was not refused. It was invoked after the victim's
// grant was confirmed, or it was still under way at that time and the lease of its
// process had ended. If the victim released a nested acquire afterwards, that is blamed instead.
// No release is blamed if a fault may have ended the victim's session, and its lock with it.
func (cs *claims) findForeignRelease(k *lock, strays []stray, victim int, t int64) (stray, bool) {
	v := &k.holds[victim]
	if v.lease == 0 && cs.exposed(v.process, v.confirmed, t) {
		return stray{}, false
	}
	n, _ := slices.BinarySearchFunc(strays, t, func(s stray, t int64) int { return cmp.Compare(cs.h.Ops[s.op].Call, t) })
	// Look at the last 64 releases only: older ones came long before the victim's grant.
	for tries := 0; n > 0 && tries < 64; tries++ {
		n--
		s := strays[n]
		op := &cs.h.Ops[s.op]
		if op.Outcome == history.Failed || op.Process == v.process {
			continue
		}
		late := s.ownHold >= 0 && k.holds[s.ownHold].lease > 0 && k.holds[s.ownHold].expiry(k.holds[s.ownHold].asked) <= v.confirmed
		if op.Call >= v.confirmed || late && op.Ret > v.confirmed {
			return s, !v.inner || !cs.releasedBetween(v, op.Ret, t)
		}
	}
	return stray{}, false
}

// releaseVerdict returns the verdict on the property Release.
func (cs *claims) releaseVerdict(js []judged) Property {
	p, none := cs.noGrants(Release, "3")
	tested, best := cs.tally.strays, -1
	for i := range js {
		r := &js[i].release
		p.Count += len(r.faults)
		if len(r.faults) > 0 && (best < 0 || r.faults[0].time < js[best].release.faults[0].time) {
			best = i
		}
	}
	switch {
	case best >= 0:
		k, f := &cs.locks[best], &js[best].release.faults[0]
		p.Verdict, p.First, p.Cause, p.Culprit = Violated, f.time, ForeignRelease, Service
		p.Why, p.Story = cs.releaseWhy(k, f), cs.releaseStory(k, f)
		events := [][]int64{operationEvents(&cs.h.Ops[f.op])}
		var holds []Hold
		for n, i := range []int{f.ownHold, f.victim, f.nextGrant} {
			if i >= 0 && (n != 1 || i != f.ownHold) {
				holds = append(holds, cs.describe(&k.holds[i], js[best].low.low[i]))
				events = append(events, cs.grantEvents(&k.holds[i]))
			}
		}
		p.Witness = cs.witness(k, p.Why, holds, events...)
	case none:
	case tested == 0:
		p.Verdict, p.Why = NotApplicable, "no client tried to release a lock that it had lost or never held"
	default:
		p.Verdict = Held
		p.Why = fmt.Sprintf("no release by a client that did not hold the lock was seen to free another client's lock (%s)", plural(tested, "was tried", "were tried"))
	}
	return p
}

func (cs *claims) releaseStory(k *lock, f *badRelease) string {
	who := cs.processName(cs.h.Ops[f.op].Process)
	if f.nextGrant < 0 {
		return fmt.Sprintf("%s's release deleted %s's lock", who, cs.processName(k.holds[f.victim].process))
	}
	return fmt.Sprintf("%s's release deleted %s's lock, and %s got it too", who, cs.processName(k.holds[f.victim].process), cs.processName(k.holds[f.nextGrant].process))
}

func (cs *claims) releaseWhy(k *lock, f *badRelease) string {
	op := &cs.h.Ops[f.op]
	who := cs.processName(op.Process)
	victim := &k.holds[f.victim]
	V := cs.processName(victim.process)
	if f.nextGrant < 0 {
		return fmt.Sprintf("a release of %s by %s at %s was answered ok although %s had got the lock at %s, and %[4]s then found its lock gone before the end of its lease",
			cs.lockName(k), who, formatMillis(op.Call), V, formatMillis(victim.confirmed))
	}
	answer := "answered ok"
	if op.Outcome == history.Unknown {
		answer = "which got no answer"
	}
	n := &k.holds[f.nextGrant]
	return fmt.Sprintf("a release of %s by %s at %s, %s, took away the lock that %s had held since %s: %s got it at %s",
		cs.lockName(k), who, formatMillis(op.Call), answer, V, formatMillis(victim.confirmed), cs.processName(n.process), formatMillis(n.confirmed))
}
