package moves

import (
	"maps"
	"slices"
	"testing"

	"github.com/lockcheck/lockcheck/internal/config/shard"
)

// covered plays a part of a plan. It returns the names of the pairs that count, and the number of stories.
func covered(t *testing.T, scope Scope, seed int64) (names []string, stories int) {
	t.Helper()
	p := scope.NewPlan(lockWith("lease renew wait cancel"), seed)
	stories = len(playAll(t, p, perfect))
	for _, name := range slices.Sorted(maps.Keys(p.pairs)) {
		if one := p.pairs[name]; one.covered && !one.foreign {
			names = append(names, name)
		}
	}
	if c := p.Coverage(); c.Covered != c.Planned || c.Covered != len(names) {
		t.Errorf("%+v covers %d pairs, and says %d of %d", scope, len(names), c.Covered, c.Planned)
	}
	return names, stories
}

func TestShardsWithDifferentSeedsCoverEachPairOnce(t *testing.T) {
	whole, all := covered(t, Scope{}, 1)
	var together []string
	for n := 1; n <= 4; n++ {
		names, stories := covered(t, Scope{Shard: shard.Part{N: n, Of: 4}}, int64(n))
		together = append(together, names...)
		if stories > all/2 {
			t.Errorf("shard %d has %d of %d stories", n, stories, all)
		}
	}
	slices.Sort(together)
	if !slices.Equal(together, whole) {
		t.Errorf("the shards cover %d pairs, and the whole plan %d", len(together), len(whole))
	}
}

func TestAShortPlanIsSmallAndNeedsNoLongLease(t *testing.T) {
	_, all := covered(t, Scope{}, 1)
	stories := playAll(t, Scope{Short: true}.NewPlan(lockWith("lease renew wait cancel"), 1), perfect)
	if len(stories) == 0 || len(stories) > all/3 || slices.ContainsFunc(stories, NeedsLongLease) {
		t.Errorf("%d of %d stories", len(stories), all)
	}
}
