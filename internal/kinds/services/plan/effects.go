package plan

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// effect is a moment at which others can see that a request has changed something: a commit, or a write outside a transaction.
type effect struct {
	at     *servicelog.Call
	writes servicelog.Calls
}

// effectsOf returns the effects of one request. A transaction that has not ended has none.
func effectsOf(actions []action) (all []effect) {
	for _, x := range actions {
		switch {
		case endsTransaction(x.Call):
			if writes := x.reveals.Where(isInTransaction); len(writes) > 0 {
				all = append(all, effect{at: x.Call, writes: writes})
			}
		case mayWrite(x.Call) && !isInTransaction(x.Call):
			all = append(all, effect{at: x.Call, writes: servicelog.Calls{x.Call}})
		}
	}
	return all
}

// uncommittedIn returns the writes among calls that no commit among calls makes visible.
func uncommittedIn(calls servicelog.Calls) map[*servicelog.Call]bool {
	uncommitted := map[*servicelog.Call]bool{}
	for _, x := range actionsOf(calls) {
		uncommitted[x.Call] = isUncommitted(x.Call)
		for _, write := range x.reveals {
			uncommitted[write] = uncommitted[write] && x.Role == servicelog.Aborts
		}
	}
	return uncommitted
}

func isInTransaction(c *servicelog.Call) bool { return c.InTransaction || c.Says == fact.Queued }

// countConflicting returns how many of effects may change the result of c.
func countConflicting(effects []effect, c *servicelog.Call) (n int) {
	for _, e := range effects {
		if slices.ContainsFunc(e.writes, func(write *servicelog.Call) bool { return mayConflict(write, c) }) {
			n++
		}
	}
	return n
}

// lasts reports whether the effect stays after a crash. A lock does not count, and neither does a rollback.
func (e effect) lasts() bool {
	writesData := func(c *servicelog.Call) bool {
		return c.Role == servicelog.Writes || (c.Role == "" && c.Does.Any(fact.Unknown))
	}
	return e.at.Role != servicelog.Aborts && slices.ContainsFunc(e.writes, writesData)
}

// lastingEffects returns the steps of request i at which a lasting effect happens, in order.
// A gap lies between each two of them. A fault in a gap leaves the request half done.
func (p *Plan) lastingEffects(i int) (steps []int) {
	calls := p.Requests[i].Calls()
	for _, e := range effectsOf(actionsOf(calls)) {
		if e.lasts() {
			steps = append(steps, slices.Index(calls, e.at))
		}
	}
	return steps
}
