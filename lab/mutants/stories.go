package mutants

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario"
	"github.com/lockcheck/lockcheck/internal/kinds/stories"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers"
)

// Tell tries a client with the generated stories of the seeds 1 to seeds, each time until the first
// finding. A mutant is caught if every seed shows a violation, of whatever property.
func Tell(ctx context.Context, m Mutant, seeds int, out string, bin map[string]string) (*Result, error) {
	res, began := newResult(m), time.Now()
	res.Property, res.Scenario = "", moves.Name
	lock, err := backends.Find(m.Backend())
	if err != nil {
		return nil, err
	}
	command, err := m.Command()
	if err != nil {
		return nil, err
	}
	cache := servers.NewCache()
	defer cache.Close()
	caught := 0
	for seed := range int64(seeds) {
		spec := run.Spec{Backend: lock, Resource: scenario.StoriesResource(lock), Client: command, Seed: seed + 1, Bin: bin}
		told, err := explore.Test{Subjects: []run.Spec{spec}, Out: out, Cache: cache, FailFast: true}.Run(ctx, stories.Test)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", m.Name, err)
		}
		for _, f := range told.Findings {
			res.add(f.Run)
			res.Moves = max(res.Moves, len(f.Scenario.Moves))
		}
		for _, total := range told.Totals {
			res.Stories += total.Stories
		}
		if slices.ContainsFunc(told.Findings, func(f *explore.Finding) bool { return f.Property() != "" }) {
			caught++
		}
	}
	res.OK, res.Millis = caught == seeds, time.Since(began).Milliseconds()
	if res.Correct {
		res.OK = len(res.Found)+len(res.Problems) == 0
	} else if !res.OK {
		res.Found, res.Problems = nil, append(res.Problems, fmt.Sprintf("%d of %d seeds showed a violation", caught, seeds))
	}
	return res, nil
}
