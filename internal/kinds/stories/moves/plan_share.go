package moves

import (
	"github.com/lockcheck/lockcheck/internal/config/shard"
	"github.com/lockcheck/lockcheck/reports"
)

// shortWeight is gateWeight for a short plan.
const shortWeight = 2

// Scope says which part of the gate's plan a search plays. The zero value is all of it.
type Scope struct {
	Shard shard.Part
	Short bool // only the most ordinary situations, and no story that holds a message back or needs new processes
}

// has reports whether the pair of an edge is in the scope. That depends only on the pair's name and kind, so the
// shards of a plan need not agree on a seed.
func (s Scope) has(e *edge, name string) bool {
	heldBack := e.at.Doing != "" || e.at.Fault != "" && e.takes == reports.LongDelay
	endsProcess := e.move.fault == kill || e.move.further == kill || e.at.Fault == kill.kind
	needsOtherLane := e.move.delicate || e.needsLongLease()
	isSlow := heldBack || endsProcess || needsOtherLane
	return s.Shard.Owns(name) && !(s.Short && isSlow)
}

// needs reports whether the plan wants a story for the pair of an edge. A pair of another shard is wanted for its
// messages, at which this shard has pairs of its own.
func (p *Plan) needs(e *edge) bool {
	if !e.pair.foreign {
		return e.pair.open()
	}
	_, known := p.messages[e.pair.name]
	hasNews := e.pair == e.plain && !known
	return hasNews && e.pair.open() && p.teaches(e)
}
