package stories

import (
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// passes shrink a story.
var passes = []explore.Pass{without(withoutOne), without(withoutTwo), without(withoutOne), smallerPrograms, withoutPause}

// without returns the pass that leaves out moves in one way.
func without(fewer func([]scenarios.Move) [][]scenarios.Move) explore.Pass {
	return func(t *explore.Trial) (all []explore.Candidate) {
		for _, some := range fewer(movesOf(t)) {
			c := t.Case
			c.Scenario, c.Data = withMoves(t.Scenario, some), shrunk{}
			all = append(all, explore.Candidate{Case: c, Key: describe(c.Scenario)})
		}
		return all
	}
}

// shrunk is the data of a case that lacks some moves of its story.
type shrunk struct{}

// standalone returns a story as a scenario file has it.
func standalone(t *explore.Trial) (explore.Case, error) {
	c := t.Case
	c.Scenario = withMoves(t.Scenario, movesOf(t))
	c.Scenario.For.Backends, c.Scenario.Resources = []string{t.Run.Backend}, []string{t.Run.Resource}
	if t.Run.Status == reports.Violation {
		c.Scenario.Violates = t.Run.Primary().Name
	}
	return c, nil
}

// joined returns one story that plays several in a row. It leaves out those with other clients, and
// returns nil if that leaves only the last.
func joined(earlier []*scenarios.Scenario, last *scenarios.Scenario) *scenarios.Scenario {
	var all []scenarios.Move
	for _, sc := range earlier {
		if slices.Equal(sc.Clients, last.Clients) {
			all = append(append(all, sc.Moves...), scenarios.Move{Name: moves.BeginAgain})
		}
	}
	if all == nil {
		return nil
	}
	return withMoves(last, append(all, last.Moves...))
}

func withMoves(sc *scenarios.Scenario, all []scenarios.Move) *scenarios.Scenario {
	changed := *sc
	changed.Moves = all
	if moves.HasThreads(sc) && !moves.HasThreads(&changed) {
		return withThreads(&changed, 0)
	}
	return &changed
}

// describe lists the moves of a story in one line.
func describe(sc *scenarios.Scenario) string {
	var all []string
	for _, m := range sc.Moves {
		all = append(all, m.String())
	}
	return strings.Join(all, ", ")
}

// movesOf returns the moves of a trial. Leaving out one move often rules out later ones, so of a shrunk
// story it returns only those that were made.
func movesOf(t *explore.Trial) (made []scenarios.Move) {
	if t.Data != (shrunk{}) {
		return t.Scenario.Moves
	}
	for i, m := range traceOf(t).Moves {
		if m.Pair != "" {
			made = append(made, t.Scenario.Moves[i])
		}
	}
	if made == nil {
		return []scenarios.Move{{Name: "visit", Client: t.Scenario.Clients[0]}} // only the ending matters, but a scenario needs a move
	}
	return made
}

// withoutOne returns the stories that lack a run of moves, the longest first, or the disturbance
// of a message.
func withoutOne(all []scenarios.Move) (fewer [][]scenarios.Move) {
	fewer = withoutRuns(all, len(all)/2)
	for i, m := range all {
		if m.At != (scenarios.At{}) {
			plain := slices.Clone(all)
			plain[i].At = scenarios.At{}
			fewer = append(fewer, plain)
		}
	}
	return fewer
}

// withoutRuns returns the lists that lack a run of up to longest elements, the longest run first.
func withoutRuns[T any](all []T, longest int) (fewer [][]T) {
	for size := longest; size > 0; size /= 2 {
		for at := 0; at+size <= len(all); at += size {
			fewer = append(fewer, slices.Delete(slices.Clone(all), at, at+size))
		}
	}
	return fewer
}

// withoutTwo returns the stories that lack two moves of one client in a row, such as a try and its
// release, or a fault and its end.
func withoutTwo(all []scenarios.Move) (fewer [][]scenarios.Move) {
	for i, m := range all {
		next := slices.IndexFunc(all[i+1:], func(later scenarios.Move) bool { return later.Client == m.Client })
		if next >= 0 && len(all) > 2 {
			fewer = append(fewer, slices.Concat(all[:i], all[i+1:i+1+next], all[i+2+next:]))
		}
	}
	return fewer
}
