package run_test

import (
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/reports"
)

// Servers that sync from time to time are left out: by chance, they may sync just before the fault.
func TestPowerFailure(t *testing.T) {
	for _, c := range []struct {
		backend  string
		settings map[string]string
		status   reports.Status
		proof    string
	}{
		{"redis-aof-always", nil, reports.Pass, "redis lost nothing"},
		{"redis-aof-always", map[string]string{"appendfsync": "no"}, reports.Violation, " bytes of appendonly"},
		{"postgres-lease", nil, reports.Pass, " bytes of base/"}, // which it recovers from its log
		{"etcd", nil, reports.Pass, "etcd-3 lost "},
		{"nats-default", nil, reports.Violation, ".blk"},
	} {
		t.Run(c.backend+"/"+string(c.status), func(t *testing.T) {
			sc, o := embedded(t, "power-failure"), options(t, c.backend)
			sc.Settings, o.TTL = c.settings, 0
			if c.backend == "nats-default" {
				o.Nodes = 1 // an election takes seconds
			}
			r, _ := runOnce(t, sc, o)
			if r.Status != c.status {
				t.Errorf("%s, want %s: %v", r.Status, c.status, r.Reasons)
			}
			if wrong := verdict.Unexpected(sc, r); c.settings == nil && wrong != nil {
				t.Error(wrong)
			}
			if proofs := proofsOf(r.Events); !strings.Contains(proofs, c.proof) {
				t.Errorf("the proof lacks %q: %s", c.proof, proofs)
			}
		})
	}
}

func proofsOf(events []history.Event) (all string) {
	for _, e := range events {
		if e.F == "power-failure" {
			all += string(e.Value)
		}
	}
	return all
}
