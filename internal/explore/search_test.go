package explore

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

var (
	twoOfThree = Quorum{Runs: 3, Hits: 2}
	examining  = Rules{Repeat: twoOfThree, Shrink: Quorum{Runs: 1, Hits: 1}, Confirm: twoOfThree}
)

func with(r Rules, change func(*Rules)) Rules {
	change(&r)
	return r
}

func TestWhatASearchPlaysAndReports(t *testing.T) {
	const pass, violation, inconclusive, failed = reports.Pass, reports.Violation, reports.Inconclusive, reports.Error
	each := Rules{EachRun: true, Retries: Patiently}
	retrying := with(examining, func(r *Rules) {
		r.Retries = []Retry{{For: Unplayed | ProvedLittle}, {For: Late | NotConfirmed, Lease: 4, Last: true}}
	})
	for name, c := range map[string]struct {
		Rules
		failFast                bool
		cases, played, reported string
		status                  reports.Status
	}{
		"each run":                     {each, false, "p v i v", "p v i v", "pviv", violation},
		"each run, until one fails":    {each, true, "p i p", "p i", "pi", inconclusive},
		"each deciding call once":      {Rules{}, false, "c d c d", "c d c d", "cd", violation},
		"each symptom once":            {Rules{}, false, "v p w v e e", "v p w v e e", "vwe", violation},
		"until a finding":              {Rules{}, true, "p i v w", "p i v", "iv", violation},
		"until too many fail":          {Rules{MostFailures: 2}, false, "v p v v", "v p v", "v", violation},
		"nothing":                      {Rules{}, false, "", "", "", inconclusive},
		"an error":                     {Rules{}, false, "p e", "p e", "e", failed},
		"a longer lease helps":         {each, false, "ssp", "s s400ms p1.6s", "p", pass},
		"a longer lease shows more":    {each, false, "sw", "s w400ms", "w", violation},
		"no lease helps":               {each, false, "s", "s s400ms s1.6s s5s", "s", violation},
		"a second chance":              {retrying, false, "ip xp", "i p x p", "", pass},
		"a last retry waits":           {retrying, false, "lp p", "l p p400ms", "", pass},
		"confirmed":                    {examining, false, "v v", "v v v v v v v v", "v", violation},
		"a rare violation stands":      {examining, false, "vp w", "v p p w w w w w w w", "wv", violation},
		"a reliable one replaces it":   {examining, false, "vp v", "v p p v v v v v v v", "v", violation},
		"a slow machine is no finding": {retrying, false, "sp", "s p p p400ms", "", pass},
		"unless it is so each time":    {retrying, false, "s", "s s s s s s s", "s", violation},
		"late, after the least":        {Rules{Time: 1, Least: 2}, false, "p p p", "p p", "", pass},
	} {
		f := &fake{Test: Test{FailFast: c.failFast}, Kind: Kind{Rules: c.Rules}}
		result, _, err := f.search(t, fakeCases(c.cases)...)
		if err != nil || f.played() != c.played || f.reported != c.reported || result.Status() != c.status {
			t.Errorf("%s: played %q, reported %q, %s, %v; want %q, %q, %s", name, f.played(), f.reported, result.Status(), err, c.played, c.reported, c.status)
		}
	}
}

func TestRetriesTakeTurnsWhileThereAreOtherCases(t *testing.T) {
	for cases, want := range map[string]time.Duration{"lp lp": 2 * time.Second, "lp5 lp5 p20": 25 * time.Second} {
		f := &fake{Test: Test{Crowd: 2}, Kind: Kind{Rules: Rules{Retries: []Retry{{For: Late, Lease: 4, Few: 1}}}}}
		if _, _, err := f.search(t, fakeCases(cases)...); err != nil || f.took != want || strings.Count(f.played(), "p400ms") != 2 {
			t.Errorf("%s: played %q in %v, want both retries in %v: %v", cases, f.played(), f.took, want, err)
		}
	}
}

func TestTheFirstTrialCountsIfNoLeaseHelps(t *testing.T) {
	for name, want := range map[string]string{"s": "100ms []", "ssp": "1.6s [100ms]"} {
		var counted time.Duration
		f := &fake{Kind: Kind{Rules: Rules{EachRun: true, Retries: Patiently}, Learn: func(t *Trial) { counted = t.Run.TTL }}}
		result, _, _ := f.search(t, fakeCases(name)...)
		var noted []time.Duration
		for _, r := range result.TooSlow {
			noted = append(noted, r.TTL)
		}
		if got := fmt.Sprint(counted, noted); got != want {
			t.Errorf("%s: the lease that counts and those that were too short are %s, want %s", name, got, want)
		}
	}
}

func TestAnErrorEndsTheSearchAndKeepsItsFindings(t *testing.T) {
	f := &fake{}
	if result, _, err := f.search(t, fakeCases("v x p")...); err == nil || f.played() != "v x" || result.Status() != reports.Violation {
		t.Errorf("played %q: %s, %v", f.played(), result.Status(), err)
	}
}

func TestRunsAreReportedInOrderAndADisturbedOneIsRepeatedAlone(t *testing.T) {
	f := &fake{Test: Test{Crowd: 3}, Kind: Kind{Rules: Rules{EachRun: true, Order: AsProposed, Retries: Alone}}}
	result, _, _ := f.search(t, fakeCases("p9 iw v p p")...)
	if f.reported != "pwvpp" || f.crowd["w100ms"] != 1 || slices.Max(slices.Collect(maps.Values(f.crowd))) != 3 || len(result.Repeated) != 1 {
		t.Errorf("reported %q, with %v in progress; %d repeated", f.reported, f.crowd, len(result.Repeated))
	}
}

func TestFailFastSaysWhetherItLeftCasesOut(t *testing.T) {
	for cases, want := range map[string]bool{"v p": true, "p v": false} {
		f := &fake{Test: Test{FailFast: true}, Kind: Kind{Rules: Rules{EachRun: true}}}
		if result, _, _ := f.search(t, fakeCases(cases)...); result.Cut != want {
			t.Errorf("%s: cut is %v", cases, result.Cut)
		}
	}
}

func TestFailFastWaitsOnlyForGraverCases(t *testing.T) {
	cases := fakeCases("w5 v p99")
	cases[1].Takes, cases[2].Takes = reports.LongDelay, reports.LongDelay
	f := &fake{Test: Test{FailFast: true, Crowd: 3}, Kind: Kind{Rules: Rules{Graded: true}}}
	result, outcome, _ := f.search(t, cases...)
	if f.reported != "vw" || outcome.Findings[0].Run.Summary != "w" || f.took != 5*time.Second || !result.Cut {
		t.Errorf("reported %q after %v; cut is %v", f.reported, f.took, result.Cut)
	}
}

func TestFailFastEndsItsSearchForGraverCasesInTime(t *testing.T) {
	for _, c := range []struct {
		cases, reported string
		took            time.Duration
		hurried         bool
	}{
		{"v p99 p99 p99 p99", "v", time.Second + GraverTime, true},
		{"v w9 p99", "vw", 9 * time.Second, false},
		{"v p9 p9", "v", 9 * time.Second, false},
	} {
		cases := fakeCases(c.cases)
		cases[0].Takes = reports.LongDelay
		f := &fake{Test: Test{FailFast: true, Crowd: 3}, Kind: Kind{Rules: Rules{Graded: true}}}
		result, outcome, _ := f.search(t, cases...)
		if f.reported != c.reported || f.took != c.took || outcome.Hurried != c.hurried || !result.Cut {
			t.Errorf("%s: reported %q after %v; hurried is %v, and cut %v", c.cases, f.reported, f.took, outcome.Hurried, result.Cut)
		}
	}
}

func TestAFailureThatNeedsNeighboursCountsUnlessAnotherExplainsIt(t *testing.T) {
	for cases, want := range map[string]string{"vp p": "v", "vp w": "w", "vvp w": "wv"} {
		f := &fake{Test: Test{FailFast: cases == "vp w"}, Kind: Kind{Rules: with(examining, func(r *Rules) { r.Graded = true })}}
		f.shares = true
		if result, _, _ := f.search(t, fakeCases(cases)...); f.reported != want || result.Status() != reports.Violation {
			t.Errorf("%s: reported %q, want %q: %s", cases, f.reported, want, result.Status())
		}
	}
}

func TestACaseThatYieldsLetsLaterOnesGoFirst(t *testing.T) {
	f := &fake{Test: Test{Crowd: 2}}
	f.Yields = func(c Case, inProgress []Case) bool {
		return c.Scenario.Name == "l4" && slices.ContainsFunc(inProgress, func(other Case) bool { return other.Scenario.Name == "l4" })
	}
	if _, _, err := f.search(t, fakeCases("l4 l4 p p")...); err != nil || !strings.HasSuffix(f.played(), "p l") || f.took != 6*time.Second {
		t.Errorf("played %q in %v: %v", f.played(), f.took, err)
	}
}

func TestInLockstepAKindLearnsTheSameOnEveryMachine(t *testing.T) {
	var orders []string
	for _, names := range []string{"p1 p2 p3 p4 p5 p6", "p9 p1 p7 p1 p3 p1"} {
		order, next := "", Each(fakeCases(names)...)
		f := &fake{Test: Test{Crowd: 3}, Kind: Kind{Rules: Rules{Order: InLockstep}, Learn: func(t *Trial) { order += t.Scenario.Key }}}
		f.Next = func(m Moment) (Case, bool) {
			order += "?"
			return next(m)
		}
		f.search(t)
		orders = append(orders, order)
	}
	if want := "???0?1?2?3?4?5?"; orders[0] != want || orders[1] != want {
		t.Errorf("proposals and trials came in the orders %q, want %q", orders, want)
	}
}

func TestAFailureIsAnnouncedWhenItIsSeen(t *testing.T) {
	for cases, want := range map[string]string{
		"p v v": "seen 2s",
		"vp":    "seen 1s",                   // and it stands
		"sp":    "",                          // the machine explains it
		"ssssp": "seen 4s, not confirmed 6s", // it returned, but not in the end
		"i":     "",
	} {
		f := &fake{Kind: Kind{Rules: examining}}
		if f.search(t, fakeCases(cases)...); strings.Join(f.news, ", ") != want {
			t.Errorf("%s: the news are %q, want %q", cases, f.news, want)
		}
	}
}

// shrinking returns a search for a case with ten moves, which a pass leaves out one by one.
func shrinking(name string, plays func(moves int) byte) (*fake, Case) {
	c := fakeCases(name)[0]
	c.Scenario.Moves = make([]scenarios.Move, 10)
	return &fake{plays: func(t *Trial) byte { return plays(len(t.Scenario.Moves)) }, Kind: Kind{Rules: examining, Smaller: []Pass{func(t *Trial) []Candidate {
		smaller := Candidate{Case: t.Case, Key: fmt.Sprint(len(t.Scenario.Moves))}
		smaller.Scenario = new(*t.Scenario)
		smaller.Scenario.Moves = t.Scenario.Moves[1:]
		return []Candidate{smaller}
	}}}}, c
}

func TestARandomCandidateMustFailTwice(t *testing.T) {
	tried := map[int]bool{}
	f, c := shrinking("v", func(moves int) byte {
		first := !tried[moves]
		tried[moves] = true
		if moves >= 8 || first {
			return 'v'
		}
		return 'w'
	})
	pass := f.Smaller[0]
	f.Smaller[0] = func(t *Trial) []Candidate {
		smaller := pass(t)
		smaller[0].Random = true
		return smaller
	}
	_, outcome, _ := f.search(t, c)
	if moves := len(outcome.Findings[0].Scenario.Moves); moves != 8 {
		t.Errorf("the finding has %d moves, want 8", moves)
	}
}

// If luck lets candidates pass, the search steps back until the failure returns often enough.
func TestAFindingIsTheSmallestCaseThatIsConfirmed(t *testing.T) {
	for lucky, want := range map[int]int{0: 4, 1: 7, 4: 9} {
		tried := map[int]bool{}
		f, c := shrinking("v", func(moves int) byte {
			first := !tried[moves]
			if tried[moves] = true; moves >= 4+lucky || moves >= 4 && first {
				return 'v'
			}
			return 'w'
		})
		_, outcome, _ := f.search(t, c)
		if got := outcome.Findings[0]; len(got.Scenario.Moves) != want || got.Rate != (reports.Rate{Hits: 3, Runs: 3}) {
			t.Errorf("with %d lucky candidates: %d moves in %v, want %d", lucky, len(got.Scenario.Moves), got.Rate, want)
		}
	}
}

func TestAQuorumRepeatsNoMoreThanItMust(t *testing.T) {
	for _, c := range []struct {
		runs string
		Quorum
		want reports.Rate
	}{
		{"vvv", Quorum{Hits: 3}, reports.Rate{Hits: 3, Runs: 3}}, {"pvv", Quorum{Hits: 2}, reports.Rate{Hits: 2, Runs: 3}},
		{"ppp", Quorum{Hits: 2}, reports.Rate{Runs: 2}}, {"pvv", Quorum{Hits: 3}, reports.Rate{Runs: 1}},
		{"ppvvv", Quorum{Hits: 1, Within: 2}, reports.Rate{Runs: 2}}, {"pvppp", Quorum{Hits: 1, Within: 2}, reports.Rate{Hits: 1, Runs: 5}},
		{"pvv", Quorum{Hits: 1, Enough: true}, reports.Rate{Hits: 1, Runs: 2}},
	} {
		c.Runs, c.Alone = len(c.runs), true
		f := &fake{Kind: Kind{Rules: Rules{Confirm: c.Quorum}}}
		if _, outcome, _ := f.search(t, fakeCases("v"+c.runs)...); outcome.Findings[0].Rate != c.want || len(f.log) != 1+c.want.Runs {
			t.Errorf("%s by %+v: %v after %q, want %v", c.runs, c.Quorum, outcome.Findings[0].Rate, f.played(), c.want)
		}
	}
}

func TestTheBudgetIsKept(t *testing.T) {
	const budget = 20 * time.Second
	endless := func(name string) *fake {
		return &fake{Kind: Kind{Rules: examining, Next: func(Moment) (Case, bool) { return fakeCases(name)[0], true }}}
	}
	slowShrinking, c := shrinking("v3", func(int) byte { return 'v' })
	slowShrinking.Next, slowShrinking.Crowd = Each(c), 3
	for name, c := range map[string]struct {
		*fake
		status reports.Status
		doubt  string
	}{
		"short cases":             {endless("p3"), reports.Pass, ""},
		"a case without an end":   {endless("p999"), reports.Inconclusive, "before each part of the test had a verdict"},
		"slow shrinking":          {slowShrinking, reports.Violation, ""},
		"no time to confirm":      {endless("v19"), reports.Violation, ""},
		"no time to clear it up":  {&fake{Kind: Kind{Rules: examining, Next: Each(fakeCases("p s18")...)}}, reports.Inconclusive, "no time to find out"},
		"a doubt at the very end": {&fake{Kind: Kind{Rules: Rules{EachRun: true, Retries: Patiently}, Next: Each(fakeCases("p s99")...)}, stubborn: true}, reports.Inconclusive, "no time to find out"},
		"no time for a retry":     {&fake{Kind: Kind{Rules: Rules{EachRun: true, Retries: Patiently}, Next: Each(fakeCases("p s18")...)}}, reports.Inconclusive, "no time to find out"},
	} {
		c.Budget, c.Time, c.Least = budget, budget, FewestVerdicts
		result, _, err := c.search(t)
		if doubts := strings.Join(result.Doubts, "; "); err != nil || c.took > budget+budget/10+5*time.Second || result.Status() != c.status || !strings.Contains(doubts, c.doubt) {
			t.Errorf("%s: %s after %v, want %s; doubts: %q; %v", name, result.Status(), c.took, c.status, doubts, err)
		}
	}
	if f := slowShrinking; !slices.Contains(f.news, "seen 3s") || len(f.log) < 10 {
		t.Errorf("the shrinking did not use the budget: %q, %q", f.played(), f.news)
	}
}

func TestALenientBudgetEndsWithTheFirstVerdict(t *testing.T) {
	f := &fake{Test: Test{Budget: time.Second, Lenient: true}, Kind: Kind{Rules: Rules{Time: time.Second, Least: FewestVerdicts}}}
	if result, _, err := f.search(t, fakeCases("p30 p30")...); err != nil || result.Status() != reports.Pass || f.took != 30*time.Second {
		t.Errorf("%s after %v: %v", result.Status(), f.took, err)
	}
}

func TestATotalCountsEachTrialOnce(t *testing.T) {
	f := &fake{Kind: Kind{Rules: with(examining, func(r *Rules) { r.Retries = []Retry{{For: ProvedLittle | NotConfirmed}} }), Conclude: func(*Total) {}}}
	result, _, _ := f.search(t, fakeCases("p ip sp w w")...)
	c := result.Totals[0].Coverage
	if c.Stories != 7 || c.Passed() != 3 || c.Unproved != 1 || c.Unconfirmed != 1 || c.Failed != 2 || result.Alike != 1 || len(c.Violations) != 1 {
		t.Errorf("%+v, and %v alike", c, result.Alike)
	}
}

func TestStoriesThatProveNothingAreNotCountedAsViolations(t *testing.T) {
	f := &fake{Kind: Kind{Rules: with(examining, func(r *Rules) { r.Retries = nil }), Conclude: func(*Total) {}}}
	result, _, _ := f.search(t, fakeCases("i i i")...)
	if len(result.Findings) != 1 || result.AlikeAs[reports.Inconclusive] != 2 || result.AlikeAs[reports.Violation] != 0 {
		t.Errorf("%d findings, and %v alike", len(result.Findings), result.Alike)
	}
}

func TestTheGravestRunDecidesTheStatus(t *testing.T) {
	tolerances := [][]reports.Status{nil, {reports.Inconclusive}, {reports.Inconclusive, reports.Error}}
	for runs, want := range map[string]string{ // a word for each case; the status for each tolerance
		"p p": "ppp", "ivp": "vvv", "e v i": "vvv", "eip": "eep", "pi": "ipp", "p ii": "iii", "i": "iii", "ei": "eei", "ee": "eee", "": "iii",
	} {
		got := ""
		for _, tolerated := range tolerances {
			r := Result{tolerated: tolerated}
			for i, letters := range strings.Fields(runs) {
				for _, letter := range []byte(letters) {
					r.add(caseID{scenario: fmt.Sprint(i)}, fakeStatuses[letter])
				}
			}
			got += string(r.Status()[:1])
		}
		if got != want {
			t.Errorf("%q: the statuses are %s, want %s", runs, got, want)
		}
	}
}

func TestEachThemeComesOnceBeforeAnyComesAgain(t *testing.T) {
	for seed := range int64(20) {
		all := strings.Fields("a1 a2 a3 a4 b1 b2 c1")
		Spread(all, seed, func(s string) string { return s[:1] })
		themes := func(part []string) (s string) {
			for _, one := range slices.Sorted(slices.Values(part)) {
				s += one[:1]
			}
			return s
		}
		if themes(all[:3]) != "abc" || themes(all[3:5]) != "ab" || len(slices.Compact(slices.Sorted(slices.Values(all)))) != 7 {
			t.Errorf("seed %d: %v", seed, all)
		}
	}
}

// The first case ends only when the second has begun. Without the signal, synctest reports a deadlock.
func TestACaseBeginsAsSoonAsThereIsRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var room atomic.Int64
		room.Store(1)
		roomier, second, errPlayed := make(chan struct{}), make(chan struct{}), errors.New("played")
		kind := Kind{Next: Each(fakeCases("a b")...), Room: func() int { return int(room.Load()) }, Roomier: roomier}
		kind.Play = func(context.Context, *Trial) (*run.Played, error) {
			if room.Load() > 1 {
				close(second)
				return nil, errPlayed
			}
			synctest.Wait()
			room.Store(2)
			roomier <- struct{}{}
			<-second
			return nil, errPlayed
		}
		_, err := Test{}.Run(t.Context(), func(ctx context.Context, test *Test) error {
			_, err := test.Search(ctx, kind)
			return err
		})
		if !errors.Is(err, errPlayed) {
			t.Error(err)
		}
	})
}
