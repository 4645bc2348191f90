package scenario

import (
	"slices"
	"testing"

	_ "github.com/lockcheck/lockcheck/backends/all"
)

func TestChoosesABackendThatSuitsEachScenario(t *testing.T) {
	chosen, err := Choose(Selection{Scenarios: []string{"no-fault", "etcd-elected-leader-frozen"}})
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, c := range chosen.Cases {
		got = append(got, c.Spec.Backend.Name)
	}
	// redis comes first, but the second scenario needs an elected leader.
	if want := []string{"redis", "etcd-election"}; !slices.Equal(slices.Compact(got), want) || len(chosen.Missing) > 0 {
		t.Errorf("chose %s, want %s; missing: %v", got, want, chosen.Missing)
	}
}
