// Package batch has the result of the deprecated method Trials.Batch of package mutants.
package batch

import (
	"context"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario"
	"github.com/lockcheck/lockcheck/reports"
)

// Plan is a test of named scenarios.
type Plan struct {
	explore.Test
	Repeat int // runs of each case
}

// Run calls done for each run, one at a time and in the order of the cases.
func (p Plan) Run(ctx context.Context, done func(explore.Case, *reports.Run, explore.Judgement)) (*explore.Result, error) {
	p.Repeats, p.OnRun = p.Repeat, func(t *explore.Trial) { done(t.Case, t.Run, t.Judgement) }
	return p.Test.Run(ctx, scenario.Test)
}
