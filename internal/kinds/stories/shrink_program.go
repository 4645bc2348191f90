package stories

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/scenarios"
)

// smallerPrograms is the pass for a story that consists of a random program. It takes away faults and operations
// first, because those that remain say most about the flaw.
func smallerPrograms(t *explore.Trial) (all []explore.Candidate) {
	p := moves.ProgramOf(t.Scenario)
	if p == nil || len(t.Scenario.Moves) > 1 {
		return nil
	}
	add := func(sc *scenarios.Scenario, change func(*scenarios.Program)) {
		smaller := *p
		change(&smaller)
		c := t.Case
		c.Scenario = withMoves(sc, []scenarios.Move{{Name: moves.RandomProgram, Program: &smaller}})
		c.Data = shrunk{}
		if smaller.String() != p.String() || len(sc.Clients) < len(t.Scenario.Clients) {
			all = append(all, explore.Candidate{Case: c, Key: fmt.Sprint(len(sc.Clients), describe(c.Scenario)), Random: true})
		}
	}
	for _, faults := range withoutRuns(p.Faults, len(p.Faults)) {
		add(t.Scenario, func(p *scenarios.Program) { p.Faults = faults })
	}
	for _, operations := range withoutRuns(p.Operations, len(p.Operations)) {
		add(t.Scenario, func(p *scenarios.Program) { p.Operations = operations })
	}
	add(t.Scenario, func(p *scenarios.Program) { p.Names = "" })
	for _, divisor := range []int{scenarios.MaxProgramKeys, 4} {
		add(withThreads(t.Scenario, len(t.Scenario.Nodes)/divisor), func(*scenarios.Program) {})
		add(t.Scenario, func(p *scenarios.Program) { p.Keys = max(1, p.Keys/divisor) })
		add(t.Scenario, func(p *scenarios.Program) { p.Holds = max(1, p.Holds/divisor) })
	}
	add(t.Scenario, func(p *scenarios.Program) { p.Calls = max(p.Calls/4, min(p.Calls, 20)) })
	return all
}

// withThreads returns a story with only the first n of the clients that share a node.
func withThreads(sc *scenarios.Scenario, n int) *scenarios.Scenario {
	changed := *sc
	changed.Clients = sc.Clients[:max(ideal.Players, len(sc.Clients)-len(sc.Nodes)+n)]
	changed.Nodes = maps.Clone(sc.Nodes)
	maps.DeleteFunc(changed.Nodes, func(name, _ string) bool { return !slices.Contains(changed.Clients, name) })
	return &changed
}
