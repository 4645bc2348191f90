package moves

import "testing"

func TestThePlanStopsWaitingForAnAccidentalMessage(t *testing.T) {
	// The SET of a release shows when the plan learns the messages, and after that only in each nth story that awaits it.
	play := func(nth int) (awaited int, covered int) {
		p := NewPlan(lockWith("lease keepalive"), 1)
		playAll(t, p, func(s *Story) *Trace {
			trace := perfect(s)
			n := len(s.edges) - 1
			if last := s.edges[n]; last.move.name == "release" && last.at.Command == "SET" {
				awaited++
				trace.Moves[n].Missed = nth == 0 || awaited%nth != 0
			}
			return trace
		})
		return awaited, p.Coverage().Covered
	}
	pairs, all := play(1)
	inVain, rest := play(0)
	if inVain >= attempts*pairs/2 {
		t.Errorf("%d stories awaited a message that never came, for %d pairs", inVain, pairs)
	}
	if rest != all-pairs {
		t.Errorf("%d pairs are covered, want %d", rest, all-pairs)
	}
	if _, sometimes := play(2); sometimes < all-pairs/10 { // a pair may still miss it three times
		t.Errorf("with a message that comes every other time, %d of %d pairs are covered", sometimes, all)
	}
}
