package run

import (
	"testing"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/scenarios"
)

// The server settings of one scenario must not affect the next run.
func TestSettingsAreOfOneRun(t *testing.T) {
	shared := []backends.Server{{Name: "db", Software: "postgres"}}
	b := backends.Backend{Servers: func(backends.Options) []backends.Server { return shared }}
	with := &scenarios.Scenario{Settings: map[string]string{"work_mem": "1MB"}}
	if got := neededServers(with, Options{Spec: Spec{Backend: b}})[0].Options["work_mem"]; got != "1MB" {
		t.Errorf("work_mem is %q where the scenario sets it", got)
	}
	if got := neededServers(&scenarios.Scenario{}, Options{Spec: Spec{Backend: b}})[0].Options; len(got) > 0 {
		t.Errorf("the next run's server has the settings %v", got)
	}
}
