package player

import (
	"context"

	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Player plays what a scenario file can have: steps, a workload or moves.
type Player struct {
	Endings *moves.Endings // of the other stories of a search; may be nil
}

// Faults implements run.Player.
func (Player) Faults(sc *scenarios.Scenario) []scenarios.FaultUse {
	if len(sc.Moves) > 0 {
		return moves.Faults()
	}
	return nil
}

// Play implements run.Player.
func (p Player) Play(ctx context.Context, s *stage.Stage, sc *scenarios.Scenario) error {
	if len(sc.Moves) > 0 {
		return moves.Play(ctx, s, sc, p.Endings)
	}
	in := Setting{Stage: s, Scenario: sc, Lease: s.Lease, Bound: s.Bound, Seed: s.Seed, Events: s.Events}
	for _, a := range s.Clients() {
		in.Clients = append(in.Clients, a)
	}
	return Play(ctx, in)
}
