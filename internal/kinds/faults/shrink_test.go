package faults

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/scenarios"
)

// shrunk returns the trail for a scenario.
func shrunk(ctx context.Context, sc *scenarios.Scenario, lease time.Duration, shows func(candidate) (bool, error)) ([]candidate, error) {
	k := shrinker{trail: []candidate{whole(sc)}, lease: lease, shows: shows, tell: func(string) {}}
	err := k.run(ctx)
	return k.trail, err
}

// The violation needs two of ten faults, the first of them after some time, and a
// sufficiently long workload.
func TestShrinkFindsTheFewestFaults(t *testing.T) {
	ttl := 100 * time.Millisecond
	var entries []scenarios.Injection
	for i := range 10 {
		entries = append(entries, scenarios.Injection{
			Fault: fmt.Sprint("f", i), On: []string{"holder"}, When: "grant", Nth: 5 + i,
			After: scenarios.Duration{TTLs: 0.5}, For: scenarios.Duration{TTLs: 4},
		})
	}
	entries[7].At, entries[7].When, entries[7].Nth, entries[7].After = scenarios.Duration{TTLs: 3}, "", 0, scenarios.Duration{}
	judgements := 0
	judge := func(c candidate) (bool, error) {
		judgements++
		found := 0
		for _, f := range c.faults {
			if f.kind == "f3" && !f.entry.After.IsZero() || f.kind == "f7" && f.entry.For.Of(ttl) >= 2*ttl {
				found++
			}
		}
		return found == 2 && c.length.Of(ttl) >= 5*ttl, nil
	}
	trail, err := shrunk(t.Context(), &scenarios.Scenario{Nemesis: entries, Workload: &scenarios.Workload{For: scenarios.Duration{TTLs: 20}}}, ttl, judge)
	if err != nil {
		t.Fatal(err)
	}
	if len(trail[0].faults) != 10 || trail[0].faults[3].entry.Nth != 8 {
		t.Errorf("the trail begins with %v", trail[0].faults)
	}
	best := trail[len(trail)-1]
	var names []string
	for _, f := range best.faults {
		names = append(names, f.kind)
	}
	if !slices.Equal(names, []string{"f3", "f7"}) || best.length.Of(ttl) != 5*ttl {
		t.Fatalf("%v in %v", names, best.length)
	}
	if f3, f7 := best.faults[0].entry, best.faults[1].entry; f3.Nth != 1 || f3.After.IsZero() || f7.When != "grant" || f7.Nth != 1 || !f7.At.IsZero() || !f7.After.IsZero() || f7.For.Of(ttl) != 2*ttl {
		t.Errorf("%v and %v", f3, f7)
	}
	if ok, _ := judge(best); !ok || judgements > shrinkLimit+1 {
		t.Errorf("shows it: %v, after %d judgements", ok, judgements)
	}
}

func TestShrinkStops(t *testing.T) {
	sc := &scenarios.Scenario{Nemesis: []scenarios.Injection{{Fault: "a"}, {Fault: "b"}}, Workload: &scenarios.Workload{For: scenarios.Duration{Time: time.Minute}}}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	trail, err := shrunk(ctx, sc, time.Second, func(candidate) (bool, error) { t.Error("judged"); return true, nil })
	if err != nil || len(trail) != 1 || len(trail[0].faults) != 2 {
		t.Errorf("%v, %v", trail, err)
	}
	broken := errors.New("no server")
	if _, err := shrunk(t.Context(), sc, time.Second, func(candidate) (bool, error) { return false, broken }); !errors.Is(err, broken) {
		t.Errorf("error %v", err)
	}
}

// If luck let a candidate pass while shrinking, the search steps back until the
// violation appears often enough.
func TestRateStepsBackFromLuck(t *testing.T) {
	var trail []candidate
	for i := range 9 {
		trail = append(trail, candidate{length: scenarios.Duration{TTLs: float64(9 - i)}})
	}
	for _, c := range []struct {
		least    float64 // shortest length that always shows it; shorter ones do so every other time
		want     float64
		hits, of int
	}{
		{1, 1, 10, 10}, {5, 5, 10, 10}, {4, 5, 10, 10}, {7, 7, 10, 10}, {9, 9, 10, 10}, {10, 9, 2, 4},
	} {
		runs := 0
		var got candidate
		var f Rate
		err := stepBack(t.Context(), trail, func(of candidate) (_ bool, err error) {
			got = of
			f, err = Rule{Runs: 10, Hits: 9, Within: 10}.apply(t.Context(), func() (bool, error) {
				runs++
				return of.length.TTLs >= c.least || runs%2 == 0, nil
			})
			return f.Hits >= 9, err
		})
		if err != nil || got.length.TTLs != c.want || f.Hits != c.hits || f.Runs != c.of {
			t.Errorf("from %v on: took %v with %d of %d, want %v with %d of %d: %v", c.least, got.length.TTLs, f.Hits, f.Runs, c.want, c.hits, c.of, err)
		}
	}
}

func TestARuleRepeatsNoMoreThanItMust(t *testing.T) {
	for _, c := range []struct {
		outcomes     string // h is a hit
		hits, within int
		want         Rate
	}{
		{"hhh", 3, 3, Rate{3, 3}}, {"-hh", 2, 3, Rate{2, 3}}, {"---", 2, 3, Rate{0, 2}}, {"-hh", 3, 3, Rate{0, 1}}, {"h--", 2, 3, Rate{1, 3}},
		{"--hhh", 1, 2, Rate{0, 2}}, {"-h---", 1, 2, Rate{1, 5}}, {"---", 0, 0, Rate{0, 3}},
	} {
		runs, rule := 0, Rule{Runs: len(c.outcomes), Hits: c.hits, Within: c.within}
		got, err := rule.apply(t.Context(), func() (bool, error) { runs++; return c.outcomes[runs-1] == 'h', nil })
		if err != nil || got != c.want || runs != got.Runs {
			t.Errorf("%s by %+v: %+v after %d runs, want %+v", c.outcomes, rule, got, runs, c.want)
		}
	}
}
