package player

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/scenarios"
)

// led is a stage on which one server leads.
type led struct {
	Stage
	by string
}

func (l led) Leader(context.Context, ...string) (string, error) { return l.by, nil }

func (led) Servers() []string { return []string{"s1", "s2", "s3", "s4", "s5"} }

func TestTheLeaderBelongsToTheMajority(t *testing.T) {
	s := Setting{Scenario: &scenarios.Scenario{}, Stage: led{by: "s4"}}
	for seed := range uint64(20) {
		var groups [2][]string
		for i, role := range []string{"majority", "minority"} {
			var err error
			if groups[i], err = s.group(t.Context(), role, rand.New(rand.NewPCG(seed, 0))); err != nil {
				t.Fatal(err)
			}
		}
		all := slices.Sorted(slices.Values(slices.Concat(groups[0], groups[1])))
		if len(groups[0]) != 3 || !slices.Contains(groups[0], "s4") || !slices.Equal(all, s.Servers()) {
			t.Errorf("seed %d: majority %v, minority %v", seed, groups[0], groups[1])
		}
	}
}

func TestParamsMayBeMultiplesOfTheTTL(t *testing.T) {
	got := paramsInTime(map[string]string{
		"jump": "-1.5 ttl", "strobe": "100ms,2 ttl", "fsync": "slow 0.5 ttl", "match": "pexpire", "peers": "a,b",
	}, 200*time.Millisecond)
	want := map[string]string{
		"jump": "-300ms", "strobe": "100ms,400ms", "fsync": "slow 100ms", "match": "pexpire", "peers": "a,b",
	}
	if !maps.Equal(got, want) {
		t.Errorf("%v\nwant %v", got, want)
	}
}
