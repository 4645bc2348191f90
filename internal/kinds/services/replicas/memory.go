package replicas

import (
	"errors"

	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
)

// This file deals with the state in the processes of a service, which no restore reaches.

// mayRefresh reports whether serial runs have disagreed, and whether new copies for each run are worth a try.
func (s *session) mayRefresh() bool {
	return learn.DifferenceIn(s.err) != "" && s.Config.IsService() && !s.Config.Records() && !s.fresh && s.seen.Start < learn.SlowStart
}

// refresh takes back the disagreement that mayRefresh has seen, and returns it. Each run then gets new copies.
func (s *session) refresh() (difference string) {
	difference = learn.DifferenceIn(s.err)
	s.fresh, s.err = true, nil
	s.learn(learn.Remembers{Difference: difference})
	return difference
}

// suspectMemory lets a story be played again on new copies, if its request no longer does what it did at first.
// A rate limit may begin that late, and keep the request from the call that the story waits for.
func (s *session) suspectMemory(i int) {
	if missed := s.err; errors.Is(missed, oracle.ErrMissed) && s.Config.IsService() && !s.fresh && !s.spent && s.a.Runs() {
		s.err = nil
		s.learn(learn.Repeat{Run: s.alone(i)})
		if isObstacle := s.Config.Records() && s.failed(); !isObstacle && !s.mayRefresh() {
			s.err = missed
		}
	}
	if s.mayRefresh() {
		s.fail(oracle.Missed("%s", s.refresh()))
	}
}

// restartIfDrifting tries a request on a new copy, if a number differs between its equal runs.
func (s service) restartIfDrifting(i int) {
	if s.model.Drifts(i) {
		s.do(func() { s.restore(everything) }, func() { s.launch(s.a) }, func() { s.fail(s.data.Mark(s.ctx)) })
		s.learn(learn.Restarted{Run: s.alone(i)})
		s.warm(s.a)
	}
}

// tryApart sends a request to both copies in turn.
func (s service) tryApart(i int) {
	s.restore(everything)
	first := s.ask(i, s.a, s.Config.Timeout)
	s.endLeases()
	s.learn(learn.Apart{Run: s.snapshot(first, s.ask(i, s.b, s.Config.Timeout))})
}
