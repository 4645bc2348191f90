package explore

import (
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/reports"
)

// inProduction returns a fake whose cases are named by two letters: the run at the short lease, and that at 30 s.
func inProduction(names string) (*fake, []Case) {
	const lease = 30 * time.Second
	f := &fake{plays: func(t *Trial) byte {
		if t.Spec.TTL == lease {
			return t.Scenario.Name[1]
		}
		return t.Scenario.Name[0]
	}}
	f.Confirm, f.Conclude = Quorum{Runs: 3, Hits: 2}, func(*Total) {}
	f.Production = &Production{
		Lease: lease, Room: 8,
		ReplayLease: func() time.Duration { return lease },
		Whole:       func(_, replay *reports.Run) bool { return replay.Summary != "l" },
	}
	cases := fakeCases(names)
	for i := range cases {
		cases[i].Takes = reports.LongDelay
	}
	return f, cases
}

func TestOnlyAWholeReplayRefutesAFailure(t *testing.T) {
	for names, want := range map[string]string{
		"pp vp":    "",
		"pp vp vp": "",
		"pp vv":    "30s, the production lease",
		"pp vp vv": "30s, the production lease", // a refuted failure must not hide a true one with its symptom
		"pp vw":    "30s, the production lease",
		"pp vx":    "100ms; the replay at 30s did not refute it (no server)",
		"pp vl":    "(some of its moves did not happen)",
		"pp vi":    "100ms; the replay at 30s did not refute it",
		"pp vp vi": "100ms; the replay at 30s did not refute it",
	} {
		f, cases := inProduction(names)
		result, o, err := f.search(t, cases...)
		switch {
		case err != nil:
			t.Errorf("%s: %v", names, err)
		case want == "":
			noted := len(o.Refuted) == 1 && strings.Contains(o.Refuted[0], "at a lease of 100ms, but not at 30s")
			if result.Status() != reports.Pass || !noted || o.Passed() != len(cases) || len(o.Violations) > 0 {
				t.Errorf("%s: %s, %+v", names, result.Status(), o.Coverage)
			}
		case result.Status() != reports.Violation || len(o.Refuted) > 0:
			t.Errorf("%s: %s, %+v", names, result.Status(), o.Coverage)
		case !strings.Contains(o.Findings[0].Run.AtLease, want):
			t.Errorf("%s: got %q, want %q", names, o.Findings[0].Run.AtLease, want)
		}
	}
}

func TestAReplayWithAnotherViolationRefutesOnlyWhatItHasChecked(t *testing.T) {
	for names, want := range map[string]struct{ findings, notes int }{
		"pp vo": {findings: 1, notes: 1},
		"pp vw": {findings: 2, notes: 0},
	} {
		f, cases := inProduction(names)
		_, o, _ := f.search(t, cases...)
		if len(o.Findings) != want.findings || len(o.Refuted) != want.notes || o.Failed != 1 {
			t.Errorf("%s: %d findings, %+v", names, len(o.Findings), o.Coverage)
		}
	}
}

func TestAFailureThatNeedsNoTimeIsNotReplayed(t *testing.T) {
	f, cases := inProduction("vp")
	cases[0].Takes = reports.NoFault
	if result, _, _ := f.search(t, cases...); result.Status() != reports.Violation || strings.Contains(f.played(), "30s") {
		t.Errorf("%s after %s", result.Status(), f.played())
	}
}

func TestReplaysRunBesideTheSearch(t *testing.T) {
	f, cases := inProduction("vp9 vp1 vp1 pp1")
	if f.search(t, cases...); f.took != (1+3+1)*9*time.Second {
		t.Errorf("%s took %v of virtual time", f.played(), f.took)
	}
}

func TestASearchThatOnlyRefutedFailuresHaveEndedDoesNotPass(t *testing.T) {
	f, cases := inProduction("pp vp9 vp vv")
	f.MostFailures = 2
	if result, o, _ := f.search(t, cases...); result.Status() != reports.Inconclusive {
		t.Errorf("%s: %+v", result.Status(), o.Coverage)
	}
}

func TestAFindingStandsIfTheBudgetEndsItsReplay(t *testing.T) {
	f, cases := inProduction("vp9")
	f.Budget = 35 * time.Second
	if _, o, _ := f.search(t, cases...); len(o.Findings) != 1 || !strings.Contains(o.Findings[0].Run.AtLease, "the budget ended") {
		t.Errorf("%d findings after %s", len(o.Findings), f.played())
	}
}

func TestAViolationThatHasReturnedSurvivesTheEndOfTheBudget(t *testing.T) {
	f := &fake{}
	f.Budget, f.Kind.Repeat, f.Confirm = 35*time.Second, Quorum{Runs: 3, Hits: 2}, Quorum{Runs: 3, Hits: 2}
	result, o, _ := f.search(t, fakeCases("s9")...)
	if result.Status() != reports.Violation || f.kept != 1 || *o.Findings[0].Run.Seen != (reports.Rate{Hits: 4, Runs: 4}) {
		t.Errorf("%s after %s: %q", result.Status(), f.played(), f.news)
	}
}
