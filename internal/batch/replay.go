package batch

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
	"github.com/lockcheck/lockcheck/reports"
)

// Replaying returns the plan with the run that was read from a folder as its only case. It expects
// the result of that run.
func (p Plan) Replaying(dir string, rec *run.Recorded) Plan {
	p.Cases, p.SameSeed, p.Parallel = []Case{{Scenario: rec.Scenario, Spec: rec.Spec}}, true, 1
	p.Expect = returned{status: rec.Run.Status, violated: rec.Run.Violated()}
	p.Command = func(Case) string { return "lockcheck replay " + shell.Quote(dir) }
	return p
}

// returned expects the result of an earlier run: one of its violations or, if there were
// none, its status.
type returned struct {
	status   reports.Status
	violated []string
}

// Judge implements Expectation.
func (w returned) Judge(_ Case, r *reports.Run) Judgement {
	ok := len(w.violated) == 0 && r.Status == w.status ||
		slices.ContainsFunc(r.Violated(), func(p string) bool { return slices.Contains(w.violated, p) })
	if !ok {
		return Judgement{Word: "did not return"}
	}
	return Judgement{OK: true, Word: "returned"}
}
