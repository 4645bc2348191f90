package gate_test

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/run"
)

// undisturbed returns a lock of testdata/undisturbed.py. want is the cause that its flaw must get.
func undisturbed(flaw, want string) lock {
	return lock{name: flaw, backend: "redis", client: python + "testdata/undisturbed.py " + flaw, flaw: cause(want)}
}

// needNoFault has a broken lock for each rule of an undisturbed client. A release of kazoo stands for "no progress".
var needNoFault = []lock{
	undisturbed("never-waits", checker.GaveUpEarly),
	undisturbed("waits-on", checker.Overdue),
	undisturbed("wakes-nobody", checker.SlowHandOver),
	undisturbed("tires", checker.LostWithoutFault),
	undisturbed("tells-late", checker.NoticeAfterRelease),
	undisturbed("renews-less", checker.ShortLease),
	undisturbed("adds-up", checker.LongLease),
	undisturbed("drifts", checker.ShrinkingLease),
	undisturbed("throws", checker.Exception+" KeyError"),
	undisturbed("throws-in-race", checker.Exception+" AssertionError"), // which the excuse for short timeouts must not hide
	undisturbed("crashes", checker.ThreadCrash+" KeyError"),
	undisturbed("leaks-threads", checker.ThreadLeak),
	undisturbed("leaks-connections", checker.ConnectionLeak),
	undisturbed("leaks-memory", checker.MemoryLeak),
	undisturbed("renews-on", checker.EndlessTraffic),
}

func TestHabitsAreNotesAndFigures(t *testing.T) {
	t.Parallel()
	for habit, says := range map[string]string{
		"spins":        "note: a waiter hardly pauses",
		"leaves-a-key": "note: keys stay on the server for ever",
		"polls":        "A waiter typically got a released lock within",
	} {
		l := undisturbed(habit, "")
		eachSeed(t, l, func(t *testing.T, seed int) { l.expect(t, []string{"run", "ci", "--seed", fmt.Sprint(seed)}, 0, says) })
	}
}

// The suite ci finds these bugs of real libraries, and none of them in the release with the fix.
func TestFixedBugsThatNeedNoFault(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		broken, fixed, cause string
		flags                []string
	}{
		{"kazoo-read-write@2.8.0", "kazoo-read-write@2.9.0", checker.NoProgress, []string{"--nodes", "1"}},
		{"rueidislock@1.0.69", "rueidislock@1.0.71", checker.ShrinkingLease, nil},
		{"redis-semaphore@5.5.0", "redis-semaphore@5.5.1", checker.NoticeAfterRelease, nil},
	} {
		broken := published(c.broken, c.flags...)
		broken.flaw = cause(c.cause)
		eachSeed(t, broken, func(t *testing.T, seed int) {
			decided, others := broken.search(t, "ci", "--seed", fmt.Sprint(seed))
			if decided == nil {
				t.Fatalf("ci does not show the bug:%s", others)
			}
			t.Logf("%s; moves: %s", decided.Headline(), decided.Summary)
			published(c.fixed, c.flags...).expect(t, []string{"run", filepath.Join(decided.Dir, run.SourceFile)}, 0)
		})
	}
}
