package matrix_test

import (
	"testing"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/lab/matrix"
)

// rowFor returns what Plan needs for one row.
func rowFor(b backends.Backend) []explore.Case {
	var c explore.Case
	c.Spec.Backend = b
	return []explore.Case{c}
}

// Which scenarios judge a lock must follow from its traits and its software.
func TestScenariosFollowFromTheLock(t *testing.T) {
	for _, c := range []struct{ lock, scenario, runsOn string }{
		{"redis", "redis-clock-jumps", "redis"},
		{"redis-sentinel", "redis-clock-jumps", "redis-sentinel"}, // a variant of redis
		{"redlock", "redis-clock-jumps", ""},                      // a majority needs redlock-clocks-jump
		{"postgres-xact", "postgres-failover", "postgres-replicated-xact"},
		{"redis", "postgres-failover", ""},
		{"conditional-write", "gc-pause", ""}, // replaces a lock
	} {
		b, err := backends.Find(c.lock)
		if err != nil {
			t.Fatal(err)
		}
		cases, err := (&matrix.Table{Mode: matrix.Full}).Plan(rowFor(b), "")
		if err != nil {
			t.Fatal(err)
		}
		runsOn := ""
		for _, planned := range cases {
			if planned.Scenario.Name == c.scenario {
				runsOn = planned.Spec.Backend.Name
			}
		}
		if runsOn != c.runsOn {
			t.Errorf("%s judges %s with backend %q, want %q", c.scenario, c.lock, runsOn, c.runsOn)
		}
	}
}
