package judge

import (
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/judge/baseline"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes/routestest"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/candidate"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

func roundOf(line string) plan.Round {
	catalog := routes.New(routestest.Exchanges(line), strings.Clone)
	return plan.Round{Candidate: candidate.Find(catalog, catalog.Operations)[0], Phase: plan.Races}
}

func storyOf(name string) plan.Story { return plan.Story{Moves: []scenarios.Move{{Name: name}}} }

func TestOnlyUnreachedStoriesOfUnchangedCodeAreExcused(t *testing.T) {
	sell := roundOf("- POST /sell | 200 | locks ~stock:1")
	var writing Gate
	writing.Plan(sell.Candidate)
	writing.Reach(sell)
	writing.Miss(sell, storyOf("played"), storyOf("left"))
	writing.count(sell, storyOf("played"), &reports.Run{})
	covered := baseline.Route{Operations: []string{sell.Operations[0].Digest()}, Unreached: writing.unreachedOf("POST /sell")}

	gate := Gate{Earlier: &baseline.Scope{Routes: map[string]baseline.Route{"POST /sell": covered}}}
	gate.Follow(sell, storyOf("left"), []plan.Story{storyOf("after left")})
	gate.Follow(sell, storyOf("played"), []plan.Story{storyOf("after played")})
	for name, c := range map[string]struct {
		round          plan.Round
		story          string
		excused, isNew bool
	}{
		"a story that was left":        {round: sell, story: "left", excused: true},
		"its follow-up":                {round: sell, story: "after left", excused: true},
		"a round that never began":     {round: sell.WithFaults(), story: "kill", excused: true},
		"a story that has passed":      {round: sell, story: "played"},
		"a story that was not planned": {round: sell, story: "after played"},
		"a removed lock":               {round: roundOf("- POST /sell | 200 | ~stock:1"), story: "left", isNew: true},
		"a new route":                  {round: roundOf("- POST /give | 200 | locks ~stock:1"), story: "left", isNew: true},
	} {
		damage := checker.Harm{Kind: servicelog.Damage}
		excused := damage.CoveredBy(gate.AcceptedIn(c.round, storyOf(c.story))...)
		if isNew := gate.IsNew(c.round.Candidate); excused != c.excused || isNew != c.isNew {
			t.Errorf("%s: excused is %t, and new is %t", name, excused, isNew)
		}
	}
}
