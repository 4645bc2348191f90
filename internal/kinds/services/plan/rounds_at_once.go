package plan

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
)

// This file lets several rounds be in progress at once, with the results that they have one after another.

// Take removes and returns the first round that fits, and that need not wait for an open round or for one before it in
// the schedule. open has the rounds that were taken, and have not ended. ok is false if there is no such round.
// The rounds beyond the usual plan come last, and only with a budget.
func (s *Schedule) Take(hasBudget bool, open []Round, fits func(Round) bool) (next Round, ok bool) {
	rounds := s.usual
	if len(rounds) == 0 && hasBudget {
		rounds = s.extra
	}
	for i, r := range rounds {
		if !fits(r) || slices.ContainsFunc(open, r.waitsFor) || slices.ContainsFunc(rounds[:i], r.waitsFor) {
			continue
		}
		copy(rounds[1:], rounds[:i]) // Pop removes the first round
		rounds[0] = r
		s.Pop()
		return r, true
	}
	return Round{}, false
}

// PutBack undoes Take for a round that has not begun.
func (s *Schedule) PutBack(r Round) {
	s.spent -= r.cost()
	if r.Extra == nil {
		s.usual = slices.Insert(s.usual, 0, r)
	} else {
		s.extra = slices.Insert(s.extra, 0, r)
	}
}

// waitsFor reports whether the result of an earlier round can matter to r. An obstacle or damage on a route makes its
// later rounds redundant, a finding stands for later ones, and a last unit replaces other faults.
// Races of one type have no such effect on each other.
func (r Round) waitsFor(earlier Round) bool {
	if r.Type == earlier.Type && r.isUsualRace() && earlier.isUsualRace() {
		return false
	}
	return slices.ContainsFunc(r.Operations, earlier.hasRouteOf)
}

func (r Round) isUsualRace() bool { return r.Phase == Races && r.Extra == nil }

func (r Round) hasRouteOf(o *routes.Operation) bool {
	return slices.ContainsFunc(r.Operations, func(own *routes.Operation) bool { return own.Route == o.Route })
}
