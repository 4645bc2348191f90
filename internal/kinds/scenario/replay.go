package scenario

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
	"github.com/lockcheck/lockcheck/reports"
)

// Replaying returns a test with the run that was read from a folder as its only case. It expects the result
// of that run.
func Replaying(t explore.Test, dir string, rec *run.Recorded, player run.Player) explore.Test {
	t.Cases, t.SameSeed, t.Parallel = []explore.Case{{Scenario: rec.Scenario, Spec: rec.Spec, Player: player}}, true, 1
	t.Expect = returned{status: rec.Run.Status, violated: rec.Run.Violated()}
	t.Command = func(explore.Case) string { return "lockcheck replay " + shell.Quote(dir) }
	return t
}

// returned expects the result of an earlier run: one of its violations or, if there were
// none, its status.
type returned struct {
	status   reports.Status
	violated []string
}

// Judge implements Expectation.
func (w returned) Judge(_ explore.Case, r *reports.Run) explore.Judgement {
	ok := len(w.violated) == 0 && r.Status == w.status ||
		slices.ContainsFunc(r.Violated(), func(p string) bool { return slices.Contains(w.violated, p) })
	if !ok {
		return explore.Judgement{Word: "did not return"}
	}
	return explore.Judgement{OK: true, Word: "returned"}
}
