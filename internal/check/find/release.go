package find

import (
	"cmp"
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/holds"
	"github.com/lockcheck/lockcheck/internal/check/spec"
)

// This file finds the releases that succeeded although their client cannot have held the lock.

// stray is a release by a client that, according to the history, no longer held the lock.
type stray struct {
	holds.Stray
	own int // the client's last hold, or none
}

// wrongRelease is a stray release that succeeded, or that let a rival in.
type wrongRelease struct {
	op int32
	// victim is the hold of another client that the release ended. Until that is known, it is the hold that
	// proves the answer wrong, or none.
	victim int
	rival  int // the grant that the release made possible, or none
	time   int64
}

// foreignReleases tells the wrong releases that harmed another client from those that did not. In its violations,
// Hold is the victim, and Rival is the grant that the release made possible.
func (s *search) foreignReleases() {
	overtakers := s.overtakers()
	strays := s.strays(overtakers)
	s.Tested.Strays = len(strays)
	var wrong []wrongRelease
	for _, r := range strays {
		op := s.Op(r.Op)
		if op.Outcome != history.Done {
			continue
		}
		if proof, isWrong := s.wronglyConfirmed(r, overtakers); isWrong {
			wrong = append(wrong, wrongRelease{r.Op, proof, none, op.Ret})
		}
	}
	if len(wrong) == 0 {
		return
	}
	wrong, intruders := s.traceIntruders(strays, wrong)
	slices.SortStableFunc(wrong, func(x, y wrongRelease) int { return cmp.Compare(x.time, y.time) })
	for _, r := range wrong {
		op := s.Op(r.op)
		if r.rival == none {
			r.victim = s.robbed(op)
		}
		if r.victim == none {
			s.LateReleases = append(s.LateReleases, r.op)
			continue
		}
		s.report(breach(spec.ForeignRelease, op, op.Call, r.time).by(r.victim, r.rival).lasting(r.time, r.time))
		s.Intruders = intruders
	}
}

// overtakers returns, by hold, another client's hold that was granted later but confirmed earlier, or none.
// It returns nil if the leases do not show that.
func (s *search) overtakers() []int32 {
	if !s.LeasesKept {
		return nil
	}
	all := slices.Repeat([]int32{none}, len(s.Holds))
	before := holds.NoLatest
	for i := range s.Holds {
		h := &s.Holds[i]
		if h.Lease == 0 {
			continue
		}
		if end, other := before.OfOthers(h.Client); end > h.Seen {
			all[i] = other
		}
		before = before.With(s.heldUntil(i), h.Client, int32(i))
	}
	return all
}

// strays lists the releases by clients that did not hold the lock, in the order of their calls.
func (s *search) strays(overtakers []int32) (all []stray) {
	for _, r := range s.Strays {
		op := s.Op(r.Op)
		all = append(all, stray{r, s.LastBefore(op.Process, op.Call)})
	}
	for i := range s.Holds {
		h := &s.Holds[i]
		if h.Release == none {
			continue
		}
		r := stray{holds.Stray{Op: h.Release, Asked: true, Pending: h.Pending}, i}
		if _, wrong := s.wronglyConfirmed(r, overtakers); wrong || s.Refused(s.Op(h.Release)) {
			all = append(all, r)
		}
	}
	slices.SortFunc(all, func(x, y stray) int { return int(x.Op - y.Op) })
	return all
}

// wronglyConfirmed reports whether the client of a release cannot have held the lock at any instant of it.
// proof is the hold that proves it: another client's, or an earlier one of the same client that it had
// already released. It is none if no single hold proves it.
func (s *search) wronglyConfirmed(r stray, overtakers []int32) (proof int, wrong bool) {
	op := s.Op(r.Op)
	if r.own != none && s.Holds[r.own].Release == r.Op {
		if next := s.successor(r.own, op.Call, overtakers); next != none {
			return next, true
		}
		leased := s.Holds[r.own].Lease > 0 // without a lease, nothing shows that the hold had ended
		return s.otherHold(r.own), leased && s.LeasesKept && s.impossible(r.Stray)
	}
	last := s.ConfirmedBefore(op.Call) - 1
	switch {
	case last != none && s.covers(last, op):
		return last, true
	case (s.LeasesKept || r.own == none) && s.impossible(r.Stray):
		return s.otherHold(r.own), true
	case r.Pending, !r.Asked && !r.Released:
		return none, false // an earlier request, perhaps made before the record began, may have been granted by then
	case r.Released:
		return r.own, true
	case r.own != none: // the client had heard that its last hold was lost
		next := s.successor(r.own, op.Call, overtakers)
		return next, next != none
	}
	return last, last != none // without this grant, the client might have held the lock since before the record began
}

// covers reports whether the lease of hold i, which was confirmed before another client's release, lasted beyond that release.
func (s *search) covers(i int, release *history.Op) bool {
	h := &s.Holds[i]
	until := h.PromisedUntil(h.Asked)
	if s.LeasesKept {
		until = s.heldUntil(i)
	}
	return h.Client != release.Process && release.Ret < until
}

// otherHold returns a hold other than i, preferably the last one; none if there is no such hold.
func (s *search) otherHold(i int) int {
	n := len(s.Holds) - 1
	if n == i {
		n--
	}
	return n
}

// successor returns a hold of another client that was certainly granted after hold i, and
// so proves that i had ended before t. It returns none if there is no such hold, or if an
// unanswered request may have got the lock back.
func (s *search) successor(i int, t int64, overtakers []int32) int {
	h := &s.Holds[i]
	mayStand := !s.LeasesKept && t < h.Seen+h.Lease
	if h.Lease == 0 || h.Pending || mayStand {
		return none
	}
	renewedSince := func(other *holds.Hold) bool { return h.Seen < other.Renewed && other.Seen < t }
	if s.LeasesKept && overtakers[i] != none {
		return int(overtakers[i])
	}
	if !s.LeasesKept && i > 0 {
		if earlier := &s.Holds[i-1]; earlier.Client != h.Client && renewedSince(earlier) {
			return i - 1
		}
	}
	for j := i + 1; j < len(s.Holds) && s.Holds[j].Confirmed < t; j++ {
		switch next := &s.Holds[j]; {
		case next.Client == h.Client:
			return none
		case h.Seen < next.Asked, renewedSince(next), s.LeasesKept && s.heldUntil(j) > h.Seen:
			return j
		}
	}
	return none
}

// impossible reports whether the client of a release held the lock in no possible order of all grants.
// It returns false without a search if the lock has more than maxSearchedHolds holds.
func (s *search) impossible(r holds.Stray) bool {
	if len(s.Holds) == 0 || len(s.Holds) > maxSearchedHolds {
		return false
	}
	op := s.Op(r.Op)
	step := holds.Hold{Asked: op.Call, Confirmed: op.Ret, Client: op.Process}
	events := append(s.grants(), event{Hold: step, release: true, predate: !r.Released})
	possible := orders{leases: s.LeasesKept}
	if possible.exist(events) {
		return false
	}
	if !r.Pending && (r.Asked || r.Released) {
		return true
	}
	step.Asked = 0 // an unanswered request of the client may have been granted at any time
	return !possible.exist(append(events, event{Hold: step, assumed: true}))
}
