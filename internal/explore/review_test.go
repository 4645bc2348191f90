package explore

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/reports"
)

const production = 30 * time.Second

// replaying returns a fake whose cases have a letter for each lease: 100 ms, then up to 1 s, and then any longer one.
func replaying(names string, lease time.Duration) (*fake, []Case) {
	f := &fake{plays: func(t *Trial) byte {
		letters := strings.TrimRight(t.Scenario.Name, "0123456789")
		switch {
		case t.Spec.TTL > time.Second:
			return letters[len(letters)-1]
		case t.Spec.TTL > 100*time.Millisecond:
			return letters[1]
		}
		return letters[0]
	}}
	f.Confirm, f.Conclude = Quorum{Runs: 3, Hits: 2}, func(*Total) {}
	f.Production = &Production{
		Lease: lease, Room: 8,
		ReplayLease: func() time.Duration { return production },
		Whole:       func(_, replay *reports.Run) bool { return replay.Summary != "l" },
	}
	cases := fakeCases(names)
	for i := range cases {
		cases[i].Takes = reports.LongDelay
	}
	return f, cases
}

func inProduction(names string) (*fake, []Case) { return replaying(names, production) }

// words returns all that a search says about its failures.
func words(o *Outcome) string {
	all := slices.Concat(o.Reasons, o.Refuted)
	for _, f := range o.Findings {
		all = append(all, f.Run.Summary+" at "+f.Run.AtLease)
	}
	return strings.Join(all, "\n")
}

func TestWhatTheReplaysOfAFailureShow(t *testing.T) {
	const pass, violation, inconclusive = reports.Pass, reports.Violation, reports.Inconclusive
	for _, c := range []struct {
		names      string
		production time.Duration
		status     reports.Status
		says       string
	}{
		{"pp vp", production, pass, "at a lease of 100ms, but not at 30s, the production lease"},
		{"pp bp", production, pass, "but not at 30s"},
		{"pp vp vp", production, pass, "but not at 30s"},
		{"pp vp", time.Hour, pass, "but not at 30s, which stands for the production lease of 1h"},
		{"pp vv", production, violation, "v at 30s, the production lease"},
		{"pp vp vv", production, violation, "v at 30s"}, // a refuted failure must not hide a true one with its symptom
		{"pp vw", production, violation, "w at 30s"},
		{"pp vx", production, inconclusive, "the replay at 30s did not finish: no server"},
		{"pp vl", production, inconclusive, "the replay at 30s did not make all moves"},
		{"pp vi", production, inconclusive, "not confirmed: "},
		{"pp vp vi", production, inconclusive, "not confirmed: "},
		{"pp vi vv", production, violation, "v at 30s"},

		{"pp sp", 0, pass, "but not at 400ms, which dwarfs the delays of this machine"},
		{"pp sv", 0, violation, "s at 100ms; to check this at your own lease"},
		{"pp ssp", 0, pass, "but not at 1.6s"}, // the first replay had longer delays
		{"pp ssv", 0, violation, "s at 100ms"},
		{"pp sx", 0, inconclusive, "the replay at 400ms did not finish"},
		{"pp svp", production, pass, "but not at 30s"},
		{"pp ssv", 400 * time.Millisecond, violation, "v at 1.6s, and also at 400ms, the production lease"},
		{"pp ssp", 400 * time.Millisecond, inconclusive, "too slow to judge the production lease"},
	} {
		f, cases := replaying(c.names, c.production)
		result, o, err := f.search(t, cases...)
		if err != nil || result.Status() != c.status || !strings.Contains(words(o), c.says) {
			t.Errorf("%+v: %s, %v, after %s: %s", c, result.Status(), err, f.played(), words(o))
		}
		if c.status != violation && len(o.Findings)+len(o.Violations)+o.Failed > 0 {
			t.Errorf("%+v: a dismissed failure still counts: %+v", c, o.Coverage)
		}
	}
}

func TestARareFailureIsReplayedOnlyIfADelayMayExplainIt(t *testing.T) {
	for runs, want := range map[string]struct {
		played string
		status reports.Status
	}{
		"vp":     {"v p p", reports.Violation},
		"sp":     {"s p p p400ms", reports.Pass},
		"sppv":   {"s p p v400ms v30s", reports.Violation},
		"sppvp":  {"s p p v400ms p30s", reports.Pass},
		"spspp":  {"s p s p p400ms p400ms p400ms", reports.Pass},
		"sppxp":  {"s p p x400ms p400ms", reports.Pass},
		"spspvv": {"s p s p v400ms v400ms v400ms v30s v30s v30s", reports.Violation},
	} {
		f, cases := inProduction(runs + " p")
		f.plays = nil
		f.Next = Each(cases[1], cases[0])
		result, _, _ := f.search(t)
		if !strings.HasPrefix(f.played()+" ", "p "+want.played+" ") || result.Status() != want.status {
			t.Errorf("%s: %s after %s, want %+v", runs, result.Status(), f.played(), want)
		}
	}
}

func TestARaceWithALossNoticeGetsManyReplays(t *testing.T) {
	for runs, want := range map[string]reports.Status{"nnnnpppppppn": reports.Violation, "nnnnp": reports.Pass} {
		f, cases := inProduction("p " + runs)
		f.plays = nil
		if result, _, _ := f.search(t, cases...); result.Status() != want || strings.Count(f.played(), "30s") != luckyReplays {
			t.Errorf("%s: %s after %s", runs, result.Status(), f.played())
		}
	}
}

func TestWhatAReplayNewlyFindsIsExamined(t *testing.T) {
	for runs, want := range map[string]reports.Status{
		"vvvvt":  reports.Violation, // it returns, at a lease that is longer still
		"vvvvtp": reports.Pass,      // the machine explains it
	} {
		f, cases := inProduction("p " + runs)
		f.plays = nil
		result, o, _ := f.search(t, cases...)
		if repeats := strings.Count(f.played(), "30s") - 1; result.Status() != want || repeats < 2 {
			t.Errorf("%s: %s after %s: %s", runs, result.Status(), f.played(), words(o))
		}
	}
}

func TestAReplayWithAnotherViolationRefutesOnlyWhatItHasChecked(t *testing.T) {
	for names, want := range map[string]string{"pp vo": "but not at 30s", "pp vw": "but the replay at 30s ended in another way"} {
		f, cases := inProduction(names)
		_, o, _ := f.search(t, cases...)
		if len(o.Findings) != 1 || len(o.Refuted) != 1 || !strings.Contains(o.Refuted[0], want) || o.Failed != 1 {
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

func TestReplaysRunBesideTheSearchAndEachOther(t *testing.T) {
	f, cases := inProduction("vp9 vp1 vp1 pp1")
	if f.search(t, cases...); f.took != (1+3+1)*9*time.Second {
		t.Errorf("%s took %v of virtual time", f.played(), f.took)
	}
}

func TestAReplayWaitsForTheTimeoutsThatMayShortenIt(t *testing.T) {
	f, cases := inProduction("vp pp pp")
	measured := false
	f.Learn = func(t *Trial) { measured = measured || t.Scenario.Key == "1" }
	f.Production.Measuring = func() bool { return !measured }
	f.Production.ReplayLease = func() time.Duration {
		if measured {
			return 9 * time.Second
		}
		return production
	}
	if f.search(t, cases...); !strings.Contains(f.played(), "p9s") || strings.Contains(f.played(), "30s") {
		t.Error(f.played())
	}
}

func TestRefutedFailuresDoNotEndASearch(t *testing.T) {
	f, cases := inProduction("pp vp9 vp vp vv")
	f.MostFailures = 2
	if result, o, _ := f.search(t, cases...); result.Status() != reports.Violation {
		t.Errorf("%s: %+v", result.Status(), o.Coverage)
	}
}

func TestAFailureIsNotConfirmedIfTheBudgetEndsItsReplay(t *testing.T) {
	for _, budget := range []time.Duration{10 * time.Second, 25 * time.Second, 35 * time.Second} {
		f, cases := inProduction("pp vv9")
		f.Budget = budget
		result, o, _ := f.search(t, cases...)
		if result.Status() != reports.Inconclusive || len(o.Findings) > 0 || !strings.Contains(words(o), "because the budget ended") {
			t.Errorf("a budget of %v: %s after %s: %s", budget, result.Status(), f.played(), words(o))
		}
	}
}

func TestABudgetKeepsTimeForReplaysThatFit(t *testing.T) {
	for budget, want := range map[time.Duration]time.Duration{time.Minute: time.Minute, 3 * time.Minute: 90 * time.Second, time.Hour: 58 * time.Minute} {
		f, cases := inProduction("pp")
		f.Budget, f.Time = budget, budget
		f.Next = func(Moment) (Case, bool) { return cases[0], true }
		if f.search(t); f.took != want {
			t.Errorf("a budget of %v: the search took %v, want %v", budget, f.took, want)
		}
	}
}

func TestFailFastTellsTheKindOfEveryFinding(t *testing.T) {
	for name, letters := range map[string]string{"rare": "vp", "upheld by a replay": "ssssv"} {
		f, cases := replaying(letters+" p9 p", 0)
		f.plays, f.FailFast, f.Graded = nil, true, true
		next, decided := Each(cases...), false
		f.Next = func(m Moment) (Case, bool) {
			decided = m.Decided
			return next(m)
		}
		cases[1].Takes = reports.NoFault
		if result, _, _ := f.search(t); result.Status() != reports.Violation || !decided {
			t.Errorf("%s: %s after %s, and decided is %v", name, result.Status(), f.played(), decided)
		}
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
