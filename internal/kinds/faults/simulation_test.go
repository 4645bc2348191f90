package faults

import (
	"runtime/debug"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	_ "github.com/lockcheck/lockcheck/backends/redis"
	_ "github.com/lockcheck/lockcheck/backends/redlock"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest/logging"
	_ "github.com/lockcheck/lockcheck/internal/virtual/redis"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// caseOf returns a built-in scenario on a backend with its own client.
func caseOf(t testing.TB, scenario, backend string) explore.Case {
	t.Helper()
	logging.Disable() // broken connections are the point
	b, err := backends.Find(backend)
	if err != nil {
		t.Fatal(err)
	}
	sc, err := scenarios.Load(scenario)
	if err != nil {
		t.Fatal(err)
	}
	return explore.Case{Scenario: sc, Spec: run.Spec{Backend: b, Seed: 1}}
}

// BenchmarkSimulate tries all single faults of a workload, as locktest.Simulate does.
func BenchmarkSimulate(b *testing.B) {
	defer debug.SetGCPercent(debug.SetGCPercent(400))
	for _, backend := range []string{"redis", "redlock"} {
		b.Run(backend, func(b *testing.B) {
			test, schedules := explore.Test{Cases: []explore.Case{caseOf(b, "turns", backend)}, Out: b.TempDir()}, 0
			for b.Loop() {
				e := Simulation{Time: time.Hour}
				if result, err := test.Run(b.Context(), e.Test); err != nil || result.Status() != reports.Pass {
					b.Fatal(err, result.Status())
				}
				schedules += e.TriedSingles + e.Inconclusive
				b.ReportMetric(float64(e.Inconclusive), "inconclusive")
				b.ReportMetric(float64(e.Singles), "singles")
			}
			b.ReportMetric(float64(schedules)/b.Elapsed().Seconds(), "schedules/s")
		})
	}
}
