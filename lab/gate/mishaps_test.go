package gate_test

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/run"
)

// unlucky returns a lock of testdata/mishaps.py. want is the cause that its flaw must get.
func unlucky(flaw, want string) lock {
	return lock{name: flaw, backend: "redis", client: python + "testdata/mishaps.py " + flaw, flaw: cause(want)}
}

// needMishap has a broken lock for each rule that only the moves end-main, evict and get-errors test.
var needMishap = []lock{
	unlucky("outlives-main", checker.OutlivesProgram),
	unlucky("renews-evicted", checker.RenewedWhenGone),
	unlucky("recreates-evicted", checker.Recreated),
	unlucky("confirms-evicted", checker.ReleasedWhenGone),
	unlucky("errors-drain-pool", checker.EndlessErrors),
}

func TestAProcessThatAlwaysLivesOnIsNoFinding(t *testing.T) {
	l := unlucky("stays", "")
	eachSeed(t, l, func(t *testing.T, seed int) {
		l.expect(t, []string{"run", "ci", "--seed", fmt.Sprint(seed)}, 0, "whether a held lock keeps its process alive")
	})
}

func TestARenewalThreadThatIsNoDaemonFailsAndItsFixPasses(t *testing.T) {
	broken := published("python-redis-lock-auto-renewal@4.0.0")
	broken.flaw = cause(checker.OutlivesProgram)
	eachSeed(t, broken, func(t *testing.T, seed int) {
		decided, others := broken.search(t, "ci", "--seed", fmt.Sprint(seed))
		if decided == nil {
			t.Fatalf("ci does not show the bug:%s", others)
		}
		published("python-redis-lock-auto-renewal@4.0.1").expect(t, []string{"run", filepath.Join(decided.Dir, run.SourceFile)}, 0)
	})
}

// The excuse shows that the holder has found its lock gone, so the right entry was deleted.
func TestEachServerLosesTheEntryOfALock(t *testing.T) {
	t.Parallel()
	for _, l := range []lock{
		{backend: "redlock"}, {backend: "redis-sentinel"}, {backend: "redis-cluster"}, {backend: "zookeeper"},
		{backend: "etcd", client: program + " mutant correct-etcd"},
		{backend: "postgres-lease", client: python + "testdata/spring_3445.py ok"},
	} {
		l.name = l.backend
		eachSeed(t, l, func(t *testing.T, _ int) { l.expect(t, []string{"run", "testdata/evict.yaml"}, 0, "hold: recovery") })
	}
}
