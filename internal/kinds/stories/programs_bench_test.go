package stories

import (
	"testing"

	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
)

// BenchmarkPrograms plays and judges the gate's programs in virtual time, which leaves only the work of the harness.
func BenchmarkPrograms(b *testing.B) {
	s, calls := virtualStories(b, "actors", false), 0
	lock := moves.Lock{Can: []string{"wait", "lease", "actors"}, Virtual: true}
	for b.Loop() {
		for number := range gateQuota.calm {
			sc := lock.Program(moves.Draw{Seed: 1, Number: number, Large: number >= 6})
			sc.Key, sc.TTL = moves.Opening().Key, moves.Opening().TTL
			r, err := playVirtual(sc, run.Options{Spec: s.Spec, Serve: s.Serve})
			if err != nil || r.Status != reports.Pass {
				b.Fatal(err, r.Headline())
			}
			calls += r.Operations
		}
	}
	b.ReportMetric(float64(calls)/b.Elapsed().Seconds(), "calls/s")
}
