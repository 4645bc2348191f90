package reports

import (
	"testing"

	"github.com/lockcheck/lockcheck/checker"
)

func TestAnswer(t *testing.T) {
	run := func(scenario string, status Status, excused []string, violated ...string) *Run {
		r := &Run{Scenario: scenario, Status: status, Excused: excused, Properties: map[string]*checker.Property{}}
		for _, name := range violated {
			r.Properties[name] = &checker.Property{Name: name, Verdict: checker.Violated}
		}
		return r
	}
	clean := run("calm", Pass, nil)
	late := run("frozen", Pass, []string{checker.Fence}, checker.Fence)
	stuck := run("dead", Violation, nil, checker.Liveness)
	idle := run("idle", Inconclusive, nil)
	for _, tt := range []struct {
		want string
		runs []*Run
	}{
		{"Safe to work.", []*Run{clean, clean}},
		{"Safe to work. As with any lock of its kind, without a fencing token, the data accepts a write that was delayed (frozen).", []*Run{clean, late, late}},
		{"Not shown to be safe to work. Not tested: idle.", []*Run{clean, idle}},
		{"Not safe to work: the lock can stay taken although nobody holds it (dead). Not tested: idle.", []*Run{late, stuck, idle}},
	} {
		if got := Answer("work", tt.runs); got != tt.want {
			t.Errorf("%s\nwant %s", got, tt.want)
		}
	}
	const want = "No problem found with using it to work. Not tested: faults."
	if got := Answer("work", []*Run{clean}, "faults"); got != want {
		t.Errorf("%s\nwant %s", got, want)
	}
}
