package faults

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// shrunk searches through one case, which a fake runner fails if shows says so. It returns the finding and
// the number of runs.
func shrunk(t *testing.T, text string, shows func(*scenarios.Scenario) bool) (*explore.Finding, int) {
	t.Helper()
	sc, err := scenarios.Parse("test.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	once, runs := explore.Quorum{Runs: 1, Hits: 1, Alone: true}, 0
	result, err := explore.Test{}.Run(t.Context(), func(ctx context.Context, test *explore.Test) error {
		_, err := test.Search(ctx, explore.Kind{
			Rules: explore.Rules{Shrink: once, Confirm: once, MostCandidates: mostCandidates},
			Next:  explore.Each(explore.Case{Scenario: sc}), Assess: assess, Smaller: passes, Standalone: standalone,
			Play: func(_ context.Context, trial *explore.Trial) (*run.Played, error) {
				r := &reports.Run{Status: reports.Pass, Backend: "redis", TTL: 100 * time.Millisecond, History: &history.History{}}
				if runs++; shows(trial.Scenario) {
					r.Status, r.Properties = reports.Violation, map[string]*checker.Property{checker.Lease: {Name: checker.Lease, Verdict: checker.Violated}}
				}
				return &run.Played{Run: r, Keep: func() (*reports.Run, error) { return r, nil }, Discard: func() error { return nil }}, nil
			},
		})
		return err
	})
	if err != nil || len(result.Findings) != 1 {
		t.Fatal(err, result.Findings)
	}
	return result.Findings[0], runs
}

// The violation needs two of ten faults, the first of them after some time, and a
// sufficiently long workload.
func TestShrinkFindsTheFewestFaults(t *testing.T) {
	const ttl = 100 * time.Millisecond
	text := "name: test\nworkload: {clients: 2, for: 20 ttl}\nnemesis:\n"
	for i := range 10 {
		when := fmt.Sprintf("when: grant, nth: %d, after: 0.5 ttl", 5+i)
		if i == 7 {
			when = "at: 3 ttl"
		}
		text += fmt.Sprintf("- {fault: f%d, on: holder, %s, for: 4 ttl}\n", i, when)
	}
	f, runs := shrunk(t, text, func(sc *scenarios.Scenario) bool {
		found := 0
		for _, e := range sc.Nemesis {
			if e.Fault == "f3" && !e.After.IsZero() || e.Fault == "f7" && e.For.Of(ttl) >= 2*ttl {
				found++
			}
		}
		return found == 2 && sc.Workload.For.Of(ttl) >= 5*ttl
	})
	best := f.Scenario
	if len(best.Nemesis) != 2 || best.Workload.For.Of(ttl) != 5*ttl || best.Violates != checker.Lease || runs > mostCandidates {
		t.Fatalf("after %d runs:\n%s", runs, best.Source)
	}
	if f3, f7 := best.Nemesis[0], best.Nemesis[1]; f3.Nth > 1 || f3.After.IsZero() || f7.When != "grant" || f7.Nth > 1 || !f7.At.IsZero() || !f7.After.IsZero() || f7.For.Of(ttl) != 2*ttl {
		t.Errorf("%v and %v", f3, f7)
	}
}

func TestShrinkLeavesOutAllStepsOfAFault(t *testing.T) {
	const text = "name: test\nclients: [A, B]\nsteps:\n- {client: A, do: acquire}\n- {fault: pause, on: B}\n- {heal: pause}\n- {fault: restart, on: redis}\n- {client: B, do: acquire}"
	f, _ := shrunk(t, text, func(sc *scenarios.Scenario) bool {
		return slices.ContainsFunc(sc.Faults(), func(f scenarios.FaultUse) bool { return f.Fault == "restart" })
	})
	if strings.Contains(string(f.Source()), "pause") {
		t.Errorf("want only the restart:\n%s", f.Source())
	}
}
