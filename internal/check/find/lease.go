package find

import (
	"slices"
	"sort"

	"github.com/lockcheck/lockcheck/internal/check/evidence"
	"github.com/lockcheck/lockcheck/internal/check/holds"
	"github.com/lockcheck/lockcheck/internal/check/spec"
)

// boundGrants computes the earliest instant of each grant. Hold i came before hold j if j cannot have ended by
// the time i was confirmed. The holds before j delay the grant of j, and so the end of j.
// A later end can show that more holds came before j, so the search repeats until it finds no more.
func (s *search) boundGrants() {
	s.Earliest = make([]int64, len(s.Holds))
	for i := range s.Holds {
		s.Earliest[i] = s.Holds[i].Asked
	}
	if !s.Leases || s.Shared() || s.options.Doubted(spec.BrokenLease) {
		return
	}
	s.predecessor = slices.Repeat([]int32{none}, len(s.Holds))
	before := make([]holds.Latest, len(s.Holds)+1) // before[i] has the ends of the first i holds
	before[0] = holds.NoLatest
	for j := range s.Holds {
		h := &s.Holds[j]
		for known := 0; ; {
			next := j
			if end := s.heldUntil(j); end <= h.Confirmed {
				next = known + sort.Search(j-known, func(i int) bool { return s.Holds[known+i].Confirmed >= end })
			}
			if end, earlier := before[next].OfOthers(h.Client); end > s.Earliest[j] {
				s.Earliest[j] = end
				s.predecessor[j] = earlier
			}
			if next == known || next == j {
				break
			}
			known = next
		}
		before[j+1] = before[j]
		if h.Lease > 0 {
			before[j+1] = before[j].With(s.heldUntil(j), h.Client, int32(j))
		}
	}
}

// sure reports whether hold i certainly lasted beyond its confirmation.
func (s *search) sure(i int) bool { return s.heldUntil(i) > s.Holds[i].Confirmed }

// brokenLeases finds the grants that the service cannot have made without breaking an earlier lease.
//
// For a given order, the earliest schedule makes each grant as soon as it was requested
// and the previous hold had ended. No other schedule makes any grant earlier. So a
// correct service exists if and only if this schedule makes each grant before its
// confirmation.
//
// brokenLeases first tries the order of confirmations. If a hold certainly lasted beyond
// its confirmation, its place in that order is certain. If its lease may have ended
// before the confirmation, the hold may have come earlier, and cannot prove a violation by its place.
func (s *search) brokenLeases() {
	if !s.Leases || s.options.Doubted(spec.BrokenLease) {
		return
	}
	order := identity(len(s.Holds))
	broken := s.schedule(spec.BrokenLease, order, false)
	if len(broken) > 0 && slices.ContainsFunc(order, func(i int32) bool { return !s.sure(int(i)) }) {
		if certain := s.schedule(spec.BrokenLease, order, true); len(certain) > 0 {
			broken = certain
		} else if kept, decided := s.options.Search(s.Lock); kept || !decided {
			broken = nil
			s.Undecided = !decided
		}
	}
	for _, v := range broken {
		s.report(v)
		s.LeaseBreakers = append(s.LeaseBreakers, v.Rival)
	}
	s.LeasesKept = len(broken) == 0 && !s.Undecided
}

// schedule makes each grant as early as the given order allows, and returns the grants
// that would come after their confirmation. If sureOnly is true, schedule skips holds
// whose place in the order is uncertain, but still reports a hold that lies inside
// another client's hold.
func (s *search) schedule(rule spec.Rule, order []int32, sureOnly bool) (late []Violation) {
	instants := make([]int64, len(order)) // by hold
	before := holds.NoLatest
	for _, i := range order {
		h := &s.Holds[i]
		x := s.Earliest[i]
		predecessor := s.predecessor[i]
		placed := !sureOnly || s.sure(int(i))
		end, last := before.OfOthers(h.Client)
		inside := last != none && h.Asked >= s.Holds[last].Confirmed
		if (placed || inside) && end > x {
			x = end
			predecessor = last
		}
		switch {
		case x > h.Confirmed:
			x = h.Confirmed
			late = append(late, s.tooEarly(rule, int(predecessor), int(i), instants[predecessor]))
		case !placed:
			x = s.Earliest[i]
		}
		instants[i] = x
		if placed { // even a grant without a lease comes before the next one
			before = before.With(h.PromisedUntil(x), h.Client, i)
		}
	}
	return late
}

// tooEarly returns the violation that a rival was granted during a hold, which was granted at x.
func (s *search) tooEarly(rule spec.Rule, hold, rival int, x int64) Violation {
	v := s.between(rule, hold, rival)
	a := &s.Holds[hold]
	if b := &s.Holds[rival]; b.Lease > 0 {
		v.To = min(a.ProtectedUntil(min(x, a.Confirmed)), b.ProtectedUntil(b.Confirmed))
	}
	return v
}

func identity(n int) []int32 {
	ids := make([]int32, n)
	for i := range ids {
		ids[i] = int32(i)
	}
	return ids
}

// crowdedLeases is brokenLeases for a lock with several holders. Its grants have no order that would narrow the
// intervals, so each hold counts from its confirmation until the earliest end of its lease.
func (s *search) crowdedLeases() {
	var cores []evidence.Period
	for i := range s.Holds {
		h := &s.Holds[i]
		if end := h.PromisedUntil(h.Asked); end > h.Confirmed {
			cores = append(cores, evidence.Period{Span: evidence.Span{From: h.Confirmed + 1, To: end - 1}, Of: i})
		}
	}
	standing := evidence.NewPeriods(cores)
	for i := range s.Holds {
		h := &s.Holds[i]
		// A hold that may have been over at its confirmation needs room at only one instant since its end.
		from := min(h.PromisedUntil(h.Asked), h.Confirmed)
		crowd := s.rivalsAt(&standing, h, h.Confirmed)
		others := crowd
		t := h.Confirmed
		for t >= from && s.Fill(others) {
			t = s.Holds[others[len(others)-1]].Confirmed
			others = s.rivalsAt(&standing, h, t)
		}
		if t >= from {
			continue
		}
		s.LeaseBreakers = append(s.LeaseBreakers, i)
		for _, other := range crowd {
			s.report(s.between(spec.BrokenLease, other, i))
		}
	}
}

// rivalsAt returns the holds that stand at t and exclude h, ascending.
func (s *search) rivalsAt(standing *evidence.Periods, h *holds.Hold, t int64) (rivals []int) {
	for p := range standing.Meeting(evidence.Span{From: t, To: t}) {
		if s.Holds[p.Of].Excludes(h) {
			rivals = append(rivals, p.Of)
		}
		if len(rivals) >= s.Permits()+largestCrowd && s.Fill(rivals) {
			break
		}
	}
	slices.Reverse(rivals)
	return rivals
}
