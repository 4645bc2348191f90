package run

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario/player"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest/logging"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

const contend = `
ttl: 1m
steps:
  - {client: A, do: acquire}
  - {client: B, do: acquire, within: 0s, refused: true}
  - {client: A, do: release}
`

func TestBothPlatformsGiveTheSameStatus(t *testing.T) {
	logging.Disable() // broken connections are the point
	for _, c := range []struct {
		name, scenario string
		status         reports.Status
		says           string
	}{
		{"no fault", contend, reports.Pass, ""},
		{"fault at a message", contend + "messages: [{fault: reset, client: A, do: release, to: redis}]", reports.Pass, ""},
		{"missed message", contend + "messages: [{fault: reset, client: B, do: release, to: redis}]", reports.Inconclusive, "its message was never sent"},
		{"missed command", contend + "messages: [{fault: reset, client: A, do: acquire, to: redis, command: DEL}]", reports.Inconclusive, "the commands of that operation were "},
		{"missed trigger", contend + "nemesis: [{fault: pause, on: A, when: renew, for: 1s}]", reports.Inconclusive, "did not occur"},
		{"fault that hits nothing", contend + "  - {fault: partition, on: B}\n  - {await: partition}", reports.Inconclusive, "hit no message"},
		{"unknown target", contend + "  - {fault: pause, on: redis-9}", reports.Error, `no server is named "redis-9"`},
		{"killed holder", `
ttl: 1s
steps:
  - {client: A, do: acquire}
  - {fault: kill, on: A}
  - {client: B, do: acquire, within: 10 ttl}`, reports.Pass, ""},
		{"forgetful server", `
ttl: 1m
steps:
  - {client: A, do: acquire}
  - {fault: restart, on: leader}
  - {client: B, do: acquire, within: 10s}`, reports.Violation, "granted twice"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			sc := parseScenario(t, c.scenario)
			simulated, real := runOnRedis(t, sc, Spec{Runtime: VirtualRuntime}), runOnRedis(t, sc, Spec{})
			for _, r := range []*reports.Run{simulated, real} {
				if r.Status != c.status || !strings.Contains(r.Headline(), c.says) {
					t.Errorf("%s: %s (%s), want %s (%s)", r.Runtime, r.Status, r.Headline(), c.status, c.says)
				}
			}
			if !slices.Equal(simulated.Violated(), real.Violated()) || simulated.Faults != real.Faults {
				t.Errorf("virtual: %v violated under %d faults; real: %v under %d", simulated.Violated(), simulated.Faults, real.Violated(), real.Faults)
			}
		})
	}
}

// A fault on one client hits its whole node, and no other. The history names both clients, so the
// checker knows that the dead holder holds nothing.
func TestClientsOfANodeShareItsFate(t *testing.T) {
	logging.Disable() // broken connections are the point
	sc, err := scenarios.Parse("test.yaml", []byte(`
name: test
clients: [A, B, C]
ttl: 1s
steps:
  - {client: A, do: acquire}
  - {client: B, do: acquire, key: other}
  - {fault: kill, on: B}
  - {client: A, do: release, may_fail: true}
  - {client: C, do: acquire, within: 10 ttl}`))
	if err != nil {
		t.Fatal(err)
	}
	for _, runtime := range bothRuntimes {
		t.Run(runtime, func(t *testing.T) {
			t.Parallel()
			r := runOnRedis(t, sc, Spec{Runtime: runtime, NodeOf: map[string]string{"A": "web", "B": "web"}})
			if on := faultEvent(t, r, "kill", history.OK).Targets(); r.Status != reports.Pass || !slices.Equal(on, []string{"A", "B"}) {
				t.Errorf("killed %v: %s", on, r.Headline())
			}
			if waited := find(t, r, "C", history.KindAcquire).Ret - find(t, r, "A", history.KindAcquire).Call; waited < int64(r.TTL*9/10) {
				t.Errorf("C was granted the lock %d ns after A, so A lived to release it", waited)
			}
		})
	}
}

var bothRuntimes = []string{VirtualRuntime, LocalRuntime}

// parseScenario returns a scenario with the clients A and B.
func parseScenario(t *testing.T, rest string) *scenarios.Scenario {
	t.Helper()
	sc, err := scenarios.Parse("test.yaml", []byte("name: test\nclients: [A, B]"+rest))
	if err != nil {
		t.Fatal(err)
	}
	return sc
}

// runOnRedis runs a scenario with the same lease in real and in virtual time.
func runOnRedis(t *testing.T, sc *scenarios.Scenario, spec Spec) *reports.Run {
	t.Helper()
	spec.Backend, spec.Seed, spec.TTL = virtualOf(t, "redis").Backend, 1, cmp.Or(spec.TTL, sc.TTL.Of(0))
	if err := spec.Available(); err != nil && spec.Runtime != VirtualRuntime {
		t.Skip(err)
	}
	r, err := Run(t.Context(), sc, Options{Spec: spec, Player: player.Player{}, Out: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// faultEvent returns the first event of a type that a fault has recorded.
func faultEvent(t *testing.T, r *reports.Run, fault string, of history.Type) *history.Event {
	t.Helper()
	i := slices.IndexFunc(r.History.Other, func(e history.Event) bool { return e.Process == history.Nemesis && e.F == fault && e.Type == of })
	if i < 0 {
		t.Fatalf("the history has no %s of %s: %s", of, fault, r.Headline())
	}
	return &r.History.Other[i]
}
