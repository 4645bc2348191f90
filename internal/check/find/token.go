package find

import (
	"cmp"
	"slices"

	"github.com/lockcheck/lockcheck/internal/check/holds"
	"github.com/lockcheck/lockcheck/internal/check/spec"
)

// fences reports whether a hold is the grant of a writer with a token of its own.
func fences(h *holds.Hold) bool { return h.HasToken && !h.Resumed() && !h.Reader }

// tokenOrder finds the grants whose tokens repeat or do not rise. In its violations, Hold is the grant that came first.
//
// A grant certainly came before another one if it was confirmed before the other one was
// requested. If no lease was broken, the holds reveal more of the order: if
// a hold cannot have ended before another one was confirmed, it came later. All grants together
// may also contradict the tokens although no pair does.
func (s *search) tokenOrder() {
	var order []int32
	for i := range s.Holds {
		if fences(&s.Holds[i]) {
			order = append(slices.Grow(order, len(s.Holds)-i), int32(i))
		}
	}
	s.Tested.Tokens = len(order)
	slices.SortFunc(order, func(x, y int32) int {
		if s.Holds[x].Token == s.Holds[y].Token {
			return int(x - y) // by confirmation
		}
		return cmp.Compare(s.Holds[x].Token, s.Holds[y].Token)
	})
	before := len(s.Violations)
	s.compareTokens(order)
	s.AllOrders = s.LeasesKept
	switch n := len(order); {
	case !s.LeasesKept || n < 2 || len(s.Violations) > before:
	case n == len(s.Holds):
		s.Violations = append(s.Violations, s.schedule(spec.TokenOrder, order, false)...)
	case len(s.Holds) > maxSearchedHolds:
		s.AllOrders = false
	case !(orders{leases: true, tokens: true}).exist(s.grants()):
		s.report(s.between(spec.TokenOrder, int(order[0]), int(order[n-1])))
	}
}

// compareTokens compares pairs of grants, given the order of their tokens.
func (s *search) compareTokens(order []int32) {
	if len(order) == 0 {
		return
	}
	late := int(order[0]) // of the grants so far, the one that was requested last
	sure := late          // and the one that certainly lasted longest
	for n := 1; n < len(order); n++ {
		i := int(order[n])
		h := &s.Holds[i]
		switch previous := int(order[n-1]); {
		case s.Holds[previous].Token == h.Token:
			s.report(s.between(spec.TokenOrder, previous, i))
		case h.Confirmed < s.Holds[late].Asked:
			s.report(s.between(spec.TokenOrder, i, late))
		case s.LeasesKept && h.Confirmed < s.heldUntil(sure):
			s.report(s.between(spec.TokenOrder, i, sure))
		}
		if h.Asked > s.Holds[late].Asked {
			late = i
		}
		if s.heldUntil(i) > s.heldUntil(sure) {
			sure = i
		}
	}
}
