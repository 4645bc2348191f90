package oracle

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/lockcheck/lockcheck/history"
)

func source(seed uint64) *rand.Rand { return rand.New(rand.NewPCG(seed, 0)) }

// TestBuild compares Build with the decoder of package history.
func TestBuild(t *testing.T) {
	for seed := range uint64(300) {
		r := source(seed)
		events, _ := Simulate(r, RandomTraits(r))
		var text bytes.Buffer
		for _, e := range events {
			text.WriteString(e.String() + "\n")
		}
		want, err := history.Decode(&text, history.ReadOptions{Format: history.FormatJSONL})
		if err != nil {
			t.Fatal(err)
		}
		if want.Broken != nil {
			t.Fatalf("seed %d: %v\n%s", seed, want.Assumptions, Lines(events))
		}
		if got := Build(events); parts(got) != parts(want) {
			t.Fatalf("seed %d:\n%s\nwant\n%s", seed, parts(got), parts(want))
		}
	}
}

func parts(h *history.History) string {
	return fmt.Sprintf("%+v", []any{h.Ops, h.Applied, h.Notices, h.Other, h.Processes, h.Keys, h.Values, h.Errors, h.Terms, h.Events})
}

// TestTheSpecificationKnowsTheTruth compares the specification with what the simulation of a correct service knows.
// The rules of liveness need their excuses, so TestOracleCorrect tests them.
func TestTheSpecificationKnowsTheTruth(t *testing.T) {
	var alarms, misses mistakes
	n := oracleHistories(t, 20_000)
	for seed := range n {
		r := source(seed)
		traits := RandomTraits(r)
		traits.Keyless = false // package checker names the lock of each notice before any rule reads it
		events, truth := Simulate(r, traits)
		for _, p := range []string{"lease", "token", "release", "liveness"} {
			if truth[p] {
				t.Fatalf("seed %d: the simulated service breaks %s\n%s", seed, p, Lines(events))
			}
		}
		run := runOf(Build(events), oracleOptions(traits))
		broken := map[string]bool{}
		for key := range run.Keys {
			for _, v := range specOf(run, int32(key)).Violations() {
				p := v.Rule.Property()
				if broken[p] = true; !truth[p] && p != "liveness" {
					alarms.add(seed, events, string(v.Rule))
				}
			}
		}
		evident := !traits.Cut && !traits.Reentrant && traits.Drift == 0
		if truth["mutex"] && evident && !broken["mutex"] {
			misses.add(seed, events, "")
		}
	}
	alarms.report(t, "false alarm", n)
	misses.report(t, "missed", n)
}

func BenchmarkSimulate(b *testing.B) {
	for seed := uint64(0); b.Loop(); seed++ {
		r := source(seed)
		events, _ := Simulate(r, RandomTraits(r))
		Build(events)
	}
}
