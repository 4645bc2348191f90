package find

import (
	"cmp"
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/holds"
	"github.com/lockcheck/lockcheck/internal/check/spec"
)

// This file finds the harm that wrong releases did.

// ToldEarly returns when the service told a client that it did not hold the lock, although the lease of
// hold i had certainly not ended. It returns -1 if the service did not.
func (f *Found) ToldEarly(k *holds.Lock, i int) int64 {
	h := &k.Holds[i]
	t := h.Ended
	if h.End == holds.ByFailedRelease && h.Release != none {
		t = k.Ops[h.Release].Ret
	}
	byService := h.End == holds.ByFailedRelease || h.End == holds.ByFailedRenewal
	if !byService || h.Lease == 0 || t >= h.Expiry(min(f.Earliest[i], h.Confirmed)) {
		return -1
	}
	return t
}

// robbed returns the hold of another client that the service called lost after a release,
// although its lease was still valid, or none. A disturbed client is no
// witness, because its library may have sent its own release twice.
func (s *search) robbed(release *history.Op) int {
	holder := max(0, s.ConfirmedBefore(release.Call)-1)
	for i := holder; i < min(len(s.Holds), s.ConfirmedBefore(release.Ret)+recent); i++ {
		h := &s.Holds[i]
		told := s.ToldEarly(s.Lock, i)
		mayBeHit := h.Client != release.Process && h.Asked < release.Ret
		if mayBeHit && told > release.Call && !s.Exposed(h.Client, h.Confirmed, told) {
			return i
		}
	}
	return none
}

// victims returns the holds, latest first, during whose lease hold i was certainly granted. If the lock has no leases,
// it returns those whose belief hold i overlaps.
func (s *search) victims(i int) (all []int) {
	rival := &s.Holds[i]
	for n := i - 1; n >= max(0, i-recent); n-- {
		h := &s.Holds[n]
		certainlyLater := rival.Asked >= h.Confirmed || s.heldUntil(i) > h.Confirmed
		inLease := h.Lease > 0 && certainlyLater && s.heldUntil(n) > rival.Confirmed
		bothBelieve := rival.EverBelieved() && h.Believed > rival.Confirmed
		inBelief := !s.Leases && bothBelieve && s.overlapDespiteSkew(h, rival)
		if h.Excludes(rival) && (inLease || inBelief) {
			all = append(all, n)
		}
	}
	return all
}

// intruders returns, ascending, the holds that were granted during another's lease or, if the lock has no leases,
// during another's belief.
func (s *search) intruders() (all []int) {
	if s.Leases || s.options.Doubted(spec.Overlap) {
		return s.LeaseBreakers
	}
	for _, v := range s.Violations {
		all = append(all, v.Rival)
	}
	return all
}

// traceIntruders finds the overlapping grants that a stray release caused, and returns the wrong releases with those
// that did. One release can cause a chain of overlaps: the client that lost its lock does not know it, and later
// releases the next client's lock. The chain ends when all holds from that time have ended.
func (s *search) traceIntruders(strays []stray, wrong []wrongRelease) (_ []wrongRelease, intruders []int) {
	ahead := slices.Clone(wrong) // in the order of their calls
	places := map[int32]int{}    // the index in wrong of each release
	for i := range wrong {
		places[wrong[i].op] = i
	}
	blame := func(r wrongRelease) {
		n, known := places[r.op]
		switch {
		case !known:
			places[r.op] = len(wrong)
			wrong = append(wrong, r)
		case wrong[n].rival == none:
			wrong[n] = r
		}
	}
	suspects := s.intruders()
	chainEnd := int64(-1)
	for i := range s.Holds {
		confirmed := s.Holds[i].Confirmed
		for ; len(ahead) > 0 && s.Ops[ahead[0].op].Call < confirmed; ahead = ahead[1:] {
			chainEnd = max(chainEnd, s.latestEnd(ahead[0].victim))
		}
		inChain := confirmed < chainEnd
		_, intrudes := slices.BinarySearch(suspects, i)
		if len(suspects) > 0 {
			for _, victim := range s.victims(i) {
				if op := s.doorOpener(strays, victim, confirmed); op != none {
					blame(wrongRelease{op, victim, i, confirmed})
					chainEnd = max(chainEnd, s.latestEnd(victim))
					inChain = true
					break
				}
			}
		}
		if inChain && intrudes {
			intruders = append(intruders, i)
		}
		if inChain {
			chainEnd = max(chainEnd, s.latestEnd(i))
		}
	}
	return wrong, intruders
}

// latestEnd returns the latest time at which hold i and its pending release can end, or -1 for no hold.
func (s *search) latestEnd(i int) int64 {
	if i == none {
		return -1
	}
	h := &s.Holds[i]
	end := h.ProtectedUntil(s.Earliest[i])
	switch {
	case h.Release == none:
		return end
	case s.Ops[h.Release].Ret < never:
		return max(end, s.Ops[h.Release].Ret)
	}
	return max(end, h.Expiry(s.Earliest[i]))
}

// recent is how many holds and releases before a grant may have made room for it. Older ones came long before.
const recent = 64

// doorOpener returns the position of another client's stray release that may have deleted the victim's lock before t,
// or none. That release was invoked after the victim's grant was confirmed, or it was still under way at that
// time and the lease of its client had ended. If the victim released a nested acquire afterwards, that is blamed instead.
// No release is blamed if a fault may have ended the victim's session, and its lock with it.
func (s *search) doorOpener(strays []stray, victim int, t int64) int32 {
	v := &s.Holds[victim]
	if v.Lease == 0 && s.Exposed(v.Client, v.Confirmed, t) {
		return none
	}
	n, _ := slices.BinarySearchFunc(strays, t, func(r stray, t int64) int { return cmp.Compare(s.Ops[r.Op].Call, t) })
	for _, r := range slices.Backward(strays[max(0, n-recent):n]) {
		op := s.Op(r.Op)
		late := r.own != none && s.Holds[r.own].Expiry(s.Holds[r.own].Asked) <= v.Confirmed
		hits := op.Call >= v.Confirmed || late && op.Ret > v.Confirmed
		if op.Outcome == history.Failed || op.Process == v.Client || !hits {
			continue
		}
		if v.Inner && s.ReleasedBetween(v, op.Ret, t) {
			return none
		}
		return r.Op
	}
	return none
}
