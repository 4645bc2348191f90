package services

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/judge/baseline"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/reports"
)

// library reruns the Django recording for two routes. Only borrow has a finding, at its last unit.
func library(t *testing.T, covered *baseline.Scope, strict bool, failedRound string) *explore.Result {
	x := instance{family: &applications, subject: applications.subjects[2]}
	spec := x.spec(t, false)
	spec.Program.Only = []string{"borrow", "rename"}
	fail := func(e *ending) {
		if round, _ := move.CutCandidate(e.Moves); e.onlyMakesModel() && round == failedRound && round != "" {
			e.Failure = "serial runs disagree"
		}
	}
	result, _ := rerunApplication(t, x, spec, fail, func(test *explore.Test) {
		test.Covered = covered
		test.Strict = strict
	})
	return result
}

func TestEveryRecordedRequestIsCounted(t *testing.T) {
	eachApplication(t, func(t *testing.T, x instance) {
		result, _ := rerunApplication(t, x, x.spec(t, false), func(*ending) {})
		counts := result.Totals[0].Recorded
		for _, event := range readRecording(t, x.file()+".jsonl.gz", slices.Clone) {
			if tests, ok := event.(testRun); ok && counts.Total() != tests.Requests {
				t.Errorf("the tests sent %d requests, and the result has %v", tests.Requests, counts)
			}
		}
	})
}

func TestARouteThatIsNoLongerTestedIsInconclusive(t *testing.T) {
	const borrow = "post-books-id-borrow"
	if status := library(t, nil, false, borrow).Status(); status != reports.Pass {
		t.Fatalf("without a baseline: %s", status)
	}
	result := library(t, library(t, nil, false, "").Scope, false, borrow)
	reasons := strings.Join(result.Totals[0].Reasons, "; ")
	if result.Status() != reports.Inconclusive || !strings.Contains(reasons, "covers POST /books/{id}/borrow") {
		t.Errorf("%s: %s", result.Status(), reasons)
	}
}

func TestStrictFailsOnAFindingThatTheBaselineNeverReached(t *testing.T) {
	for failedRound, want := range map[string]int{"": 0, "post-books-id-borrow+last-unit": 1} {
		result := library(t, library(t, nil, false, failedRound).Scope, true, "")
		if got := result.Totals[0].Unreached; result.Status() != reports.Violation || len(got) != want {
			t.Errorf("if the baseline lacks the round %q: %s, and unreached are %v", failedRound, result.Status(), got)
		}
	}
}
