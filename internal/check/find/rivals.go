package find

import (
	"cmp"
	"slices"
	"sort"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/holds"
)

// This file finds the holds of other clients that stood in the way of a hold, or took its place.

// StandsUntil returns a time until which a hold certainly stood, if the service keeps its promises.
func StandsUntil(k *holds.Lock, h *holds.Hold) int64 {
	if h.Lease == 0 && k.Exposed(h.Client, k.First(h).Call, h.Ended) {
		return 0 // a fault may have ended the session
	}
	return h.ProtectedUntil(h.Asked)
}

// keptUntil is StandsUntil, but knows that an undisturbed client has renewed in the background until its release.
func (s *search) keptUntil(h *holds.Hold) int64 {
	released := s.ReleasedWith(h, history.Done) && h.Ended == s.Ops[h.Release].Call
	if released && s.Keeps(h.Client) && !s.Exposed(h.Client, s.First(h).Call, h.Ended) {
		return h.Ended
	}
	return StandsUntil(s.Lock, h)
}

// firstReaching returns the index of the first hold that may have been asked for, or may have stood, after t.
func (s *search) firstReaching(t int64) int {
	if s.reaches == nil {
		s.reaches = make([]int64, len(s.Holds))
		reach := int64(-1)
		for i := range s.Holds {
			reach = max(reach, s.heldUntil(i), s.keptUntil(&s.Holds[i]))
			s.reaches[i] = reach
		}
	}
	return sort.Search(len(s.reaches), func(i int) bool { return s.reaches[i] > t })
}

// earliestGrant returns when a hold was asked for or, if that is later, when the holds that it waited for left room.
func (s *search) earliestGrant(h *holds.Hold) int64 {
	var ahead []int
	for i := s.firstReaching(h.Asked); i < len(s.Holds) && s.Holds[i].Confirmed < h.Confirmed; i++ {
		if other := &s.Holds[i]; other.Excludes(h) && s.First(other).Ret < h.Asked {
			ahead = append(ahead, i)
		}
	}
	until := func(i int) int64 { return s.keptUntil(&s.Holds[i]) }
	slices.SortFunc(ahead, func(x, y int) int { return cmp.Compare(until(y), until(x)) })
	for n, i := range ahead {
		if s.Fill(ahead[:n+1]) {
			return min(max(h.Asked, until(i)), h.Confirmed)
		}
	}
	return h.Asked
}

// displacer returns the first hold which proves that hold n did not stand at some instant after the time "from".
// It looks only at the holds that were confirmed before the time "to", and returns none if no hold proves that.
func (s *search) displacer(n int, from, to int64) int {
	h := &s.Holds[n]
	for i := s.firstReaching(from); i < len(s.Holds) && s.Holds[i].Confirmed < to; i++ {
		x := &s.Holds[i]
		instant := max(from, x.Confirmed)
		later := x.Asked > from || s.heldUntil(i) > instant
		if later && x.Excludes(h) && s.Fill(s.beside(i, h, instant)) {
			return i
		}
	}
	return none
}

// beside returns hold i, and the earlier rivals of h that certainly stood together with it after an instant.
func (s *search) beside(i int, h *holds.Hold, instant int64) []int {
	x := &s.Holds[i]
	all := []int{i}
	if s.Permits() == 1 {
		return all
	}
	lasts := StandsUntil(s.Lock, x) > x.Confirmed
	for j := s.firstReaching(instant); j < i; j++ {
		y := &s.Holds[j]
		together := lasts || y.Confirmed < x.Asked
		if together && y.Excludes(h) && StandsUntil(s.Lock, y) > instant {
			all = append(all, j)
		}
	}
	return all
}
