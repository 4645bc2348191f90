package verdict

import (
	"slices"
	"testing"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/reports"
)

func TestAKnownFlawHidesOnlyWhatItExplains(t *testing.T) {
	r := &reports.Run{Properties: map[string]*checker.Property{}}
	for name, followsFrom := range map[string]string{checker.Lease: "", checker.Mutex: checker.Lease, checker.State: "", checker.Liveness: ""} {
		r.Properties[name] = &checker.Property{Name: name, Verdict: checker.Violated, FollowsFrom: followsFrom}
	}
	var flaws []string
	for _, p := range Flaws(r) {
		flaws = append(flaws, p.Name)
	}
	if want := []string{checker.Lease, checker.Liveness}; !slices.Equal(flaws, want) {
		t.Errorf("the flaws are %q, want %q", flaws, want)
	}
	for _, c := range []struct {
		baseline []string
		want     string
		known    bool
	}{
		{nil, checker.Lease, false},
		{[]string{checker.Lease}, checker.Liveness, false},
		{[]string{checker.Lease, checker.Liveness}, checker.Lease, true},
	} {
		r.Known = c.baseline
		if p, known := FirstFlaw(r); p.Name != c.want || known != c.known {
			t.Errorf("%+v: %s, known %v", c, p.Name, known)
		}
	}
}
