package explore

import (
	"context"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
)

// Only the second run is disputed. All others pass, and so does its retry.
func TestADisputedRunKeepsATestFromPassing(t *testing.T) {
	for name, tolerate := range map[string][]reports.Status{"strict": nil, "tolerant": {reports.Inconclusive}} {
		runs, kept := 0, false
		kind := Kind{Next: Each(fakeCases("a b c")...), Conclude: func(*Total) {}}
		kind.Retries = []Retry{{For: ProvedLittle}}
		kind.Play = func(context.Context, *Trial) (*run.Played, error) {
			r := &reports.Run{Scenario: "fake", Status: reports.Pass, History: &history.History{}, Dir: "its-folder"}
			if runs++; runs == 2 {
				p := &checker.Property{Name: checker.Token, Verdict: checker.Unknown, Why: "a bug", Second: &checker.Opinion{Outcome: checker.Disagrees}}
				r.Status, r.Properties = reports.Inconclusive, map[string]*checker.Property{p.Name: p}
			}
			keep := func() (*reports.Run, error) {
				kept = kept || r.Status == reports.Inconclusive
				return r, nil
			}
			return &run.Played{Run: r, Keep: keep, Discard: func() error { return nil }}, nil
		}
		result, err := Test{Crowd: 1, Tolerate: tolerate}.Run(t.Context(), func(ctx context.Context, test *Test) error {
			_, err := test.Search(ctx, kind)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		doubts := strings.Join(result.Doubts, "; ")
		if result.Status() != reports.Inconclusive || !kept || doubts != "token is unknown: a bug. The history is in its-folder" {
			t.Errorf("%s: the status is %s, the folder was kept: %v, and the doubts are %q", name, result.Status(), kept, doubts)
		}
	}
}
