package verdict

import (
	"testing"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

func TestOnlyABrokenPromiseOfTheServiceRefutes(t *testing.T) {
	sc := &scenarios.Scenario{Expect: []scenarios.Expectation{{Properties: map[string]string{"mutex": "held", "token": "violated", "lease": "held"}}}}
	for _, c := range []struct {
		what     string
		verdicts map[string]checker.Verdict
		want     bool
	}{
		{"all is as expected", map[string]checker.Verdict{"mutex": checker.Held, "token": checker.Violated}, false},
		{"what was to be violated held", map[string]checker.Verdict{"mutex": checker.Held, "token": checker.Held}, false},
		{"a client outlived its lease", map[string]checker.Verdict{"mutex": checker.Violated, "lease": checker.Held}, false},
		{"the service granted it too early", map[string]checker.Verdict{"mutex": checker.Violated, "lease": checker.Violated}, true},
		{"a release of which nothing is expected is violated", map[string]checker.Verdict{"release": checker.Violated}, true},
		{"the lock was granted late", map[string]checker.Verdict{"liveness": checker.Violated}, false},
	} {
		r := &reports.Run{Properties: map[string]*checker.Property{}}
		for name, v := range c.verdicts {
			r.Properties[name] = &checker.Property{Name: name, Verdict: v}
		}
		if got := Refuted(sc, r); got != c.want {
			t.Errorf("%s: refuted is %v, want %v", c.what, got, c.want)
		}
	}
}
