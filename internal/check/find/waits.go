package find

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/check/evidence"
	"github.com/lockcheck/lockcheck/internal/check/spec"
)

// idleWaits finds the clients that waited for long while nobody held the lock.
func (s *search) idleWaits() {
	slack := evidence.Slack(s.Requested)
	var held *evidence.Periods
	for _, i := range s.Calls {
		op := s.Op(i)
		end := s.WaitedUntil(op)
		if end-op.Call <= min(slack, s.Limit()) {
			continue
		}
		if held == nil {
			held = s.heldSinceAnswer()
		}
		last := held.Latest(end - 1)
		from := max(last.To, op.Call)
		switch {
		case last.Of == none:
		case end-from > s.Limit():
			s.report(breach(spec.NoProgress, op, end-s.Limit(), end).by(last.Of, none).lasting(from, end))
		case end-from > slack && s.releasedAt(last.To):
			s.report(breach(spec.SlowHandOver, op, from, end).by(last.Of, none).lasting(from, end))
		}
	}
}

// heldSinceAnswer is mayBeHeld, but counts each hold from its confirmation.
func (s *search) heldSinceAnswer() *evidence.Periods {
	all := make([]evidence.Period, len(s.Holds))
	for i := range s.Holds {
		all[i] = period(s.Holds[i].Confirmed, MayLastUntil(s.Lock, &s.Holds[i]), i)
	}
	return new(evidence.NewPeriods(all))
}

// releasedAt reports whether a release was confirmed at t.
func (s *search) releasedAt(t int64) bool {
	return slices.ContainsFunc(s.Calls, func(i int32) bool { return s.Ops[i].Ret == t && evidence.Released(s.Op(i)) })
}
