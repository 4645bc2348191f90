package spec

import (
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
)

// Client is what a watched history says about each client by itself. Its rules need no order of grants and take about
// linear time, so the checker uses them as they stand here.
type Client struct{ *evidence.Run }

// owner is a client with one of its locks.
type owner struct{ client, key int32 }

// Violations returns the violations of the rules in wait.go, hold.go, errors.go, leaks.go and mishaps.go that concern one client.
func (c Client) Violations() (all []Violation) {
	if !c.Watched {
		return nil
	}
	rules := []func() []Violation{
		c.earlyRefusals, c.overdueAnswers, c.unfoundedLosses, c.shortLeases, c.longLeases, c.shrinkingLeases,
		c.exceptions, c.crashes, c.swallowedCancellations, c.dataRaces, c.leaks, c.endlessTraffic, c.claimsAfterEviction, c.recreations, c.survivors,
	}
	for _, rule := range rules {
		all = append(all, rule()...)
	}
	return all
}

// answered returns a violation that the answer to a call shows.
func (c Client) answered(rule Rule, op *history.Op) Violation {
	return violation(rule, op, op.Call, c.AnsweredAt(op))
}

// observed returns a violation that an observation shows, and that rests on the time since from.
func observed(rule Rule, o *evidence.Observation, from int64) Violation {
	return Violation{Rule: rule, Seen: o, Span: evidence.Span{From: from, To: o.Time}}
}
