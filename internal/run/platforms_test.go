package run

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/servers/serverstest/logging"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

func TestBothPlatformsGiveTheSameStatus(t *testing.T) {
	logging.Disable() // broken connections are the point
	const contend = `
ttl: 1m
steps:
  - {client: A, do: acquire}
  - {client: B, do: acquire, within: 0s, refused: true}
  - {client: A, do: release}
`
	for _, c := range []struct {
		name, scenario string
		status         reports.Status
		says           string
	}{
		{"no fault", contend, reports.Pass, ""},
		{"fault at a message", contend + "messages: [{fault: reset, client: A, do: release, to: redis}]", reports.Pass, ""},
		{"missed message", contend + "messages: [{fault: reset, client: B, do: release, to: redis}]", reports.Inconclusive, "its message was never sent"},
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
			sc, err := scenarios.Parse("test.yaml", []byte("name: test\nclients: [A, B]"+c.scenario))
			if err != nil {
				t.Fatal(err)
			}
			simulated, real := virtualRun(t, sc), realRun(t, sc)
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
