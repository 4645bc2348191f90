package gate_test

import (
	"bufio"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/scenarios"
)

// published returns a lock of the catalogue.
func published(name string, flags ...string) lock {
	return lock{name: name, flags: append([]string{"--library", name}, flags...)}
}

// Each story of examples/libraries fails with the command in its first line, and passes on a release with the fix.
func TestStoriesOfLibraries(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		story, says, fixed string
	}{
		{story: "shedlock-first-insert", says: "Client does not recover"},
		{story: "kazoo-lost-delete", says: "did not send it again"},
		{story: "shedlock-late-unlock", says: "removed B's lock"},
		{story: "shedlock-same-host", says: "removed A2's lock"},
		{story: "spring-clock", says: "Lock granted twice"},
		{story: "spring-local-locks", says: "A2 could not get a lock", fixed: "spring-integration-jdbc@7.1.1"},
		{story: "spring-kept-row", says: "Lock not freed by its release", fixed: "spring-integration-jdbc@7.1.1"},
		{story: "spring-lost-interrupt", says: "Cancellation swallowed", fixed: "spring-integration-redis@7.2.1"},
		{story: "redsync-late-clean-up", says: "Lock granted twice"},
		{story: "redsync-shuffled-servers", says: "Data race|Lock not freed by its release", fixed: "redsync@4.15.0"}, // the race may misdirect a release
		{story: "redisson-read-only", says: "counted too many acquires"},
		{story: "redisson-unconfirmed", says: "counted too many acquires", fixed: "redisson"},
		{story: "redisson-dead-waiter", says: "could not get a lock", fixed: "redisson-fair@4.9.0"},
		{story: "redisson-abandoned-wait", says: "could not get a lock", fixed: "redisson-fair@4.7.0"},
		{story: "redisson-first-timeout", says: "could not get a lock", fixed: "redisson-fair@4.9.0"},
		{story: "redisson-next-reader", says: "The lease ended all the same", fixed: "redisson-read-write@4.7.0"},
		{story: "redisson-dead-reader", says: "dead holder", fixed: "redisson-read-write@4.6.1"},
		{story: "redisson-interrupted", says: "could not get a lock", fixed: "redisson@4.9.0"},
		{story: "redisson-cancelled-renewal", says: "RenewalTask.java:108"},
		{story: "redisson-stopped-watchdog", says: "RenewalTask.java:149"},
		{story: "redisson-late-answer", says: "LockTask.java:82"},
		{story: "python-redis-lock-first-use", says: "__init__.py:190"},
		{story: "python-redis-lock-main-ends", says: "Lock outlives its program", fixed: "python-redis-lock-auto-renewal@4.0.1"},
		{story: "curator-missed-turn", says: "B could not get a lock", fixed: "curator-leader-latch@5.8.0"},
		{story: "curator-old-session", says: "Loss not noticed", fixed: "curator-leader-latch@5.7.0"},
	} {
		t.Run(c.story, func(t *testing.T) {
			serverstest.Gate(t)
			t.Parallel()
			file := "../../examples/libraries/" + c.story + ".yaml"
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			command, _, _ := strings.Cut(string(text), "\n")
			_, flags, _ := strings.Cut(command, " --library ")
			words := strings.Fields(flags)
			published(words[0], words[1:]...).expect(t, []string{"run", file}, 1, c.says)
			if c.fixed != "" {
				published(c.fixed, words[1:]...).expect(t, []string{"run", file}, 0)
			}
		})
	}
}

func TestShedLockDoesNotRecoverFromAFailedFirstInsert(t *testing.T) {
	t.Parallel()
	l := published("shedlock")
	l.flaw = cause(checker.NotRecovered)
	eachSeed(t, l, func(t *testing.T, seed int) {
		found, others := l.search(t, "ci", "--seed", fmt.Sprint(seed))
		if found == nil {
			t.Fatalf("ci does not show the defect:%s", others)
		}
		t.Logf("%s; moves: %s%s", found.Headline(), found.Summary, others)
		if !advises(found, []string{"only after a committed insert"}) {
			t.Errorf("the repair is %q", found.Story().Advice)
		}
	})
}

func TestRedissonFailsTwoStoriesAtMostWithAShortLease(t *testing.T) {
	serverstest.Gate(t)
	t.Parallel()
	l := published("redisson")
	for _, c := range []struct {
		story, lease string
		status       int
	}{
		{"slow-release", "400ms", 0}, // the release is open for as long as the lock stays taken
		{"late-grant", "400ms", 1},
		{"late-grant", "30s", 0},
	} {
		if out, status := l.run(t, "run", "testdata/java/"+c.story+".yaml", "--ttl", c.lease); status != c.status {
			t.Errorf("%+v: exit status %d:\n%s", c, status, out)
		}
	}
}

// kazoo 2.8.0 leaves the node of a refused contender behind if its delete is lost.
func TestKazooFailsWithinABudget(t *testing.T) {
	serverstest.Gate(t)
	t.Parallel()
	l := lock{backend: "zookeeper", client: python + "testdata/kazoo_lock.py", flaw: violated(checker.Liveness)}
	found, others := l.search(t, "ci", "--seed", "1", "--budget", "180s")
	if found == nil {
		t.Fatalf("ci does not show the defect:%s", others)
	}
	if _, err := scenarios.Load(filepath.Join(found.Dir, run.SourceFile)); err != nil {
		t.Error(err)
	}
}

func TestAViolationIsKeptWhenTheUserInterrupts(t *testing.T) {
	serverstest.Gate(t)
	t.Parallel()
	l := lock{backend: "redis", client: python + "testdata/release_frees_nothing.py"}
	cmd := l.command(t, "run", "ci", "--seed", "1")
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	var saved string
	interrupt := sync.OnceFunc(func() { _ = cmd.Process.Signal(os.Interrupt) }) // the exit status shows a failure
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if strings.HasPrefix(lines.Text(), "seen: ") {
			interrupt()
		}
		if _, file, ok := strings.Cut(lines.Text(), "saved as "); ok {
			saved = file
		}
	}
	_ = cmd.Wait() // the status says all
	if _, err := scenarios.Load(saved); err != nil || cmd.ProcessState.Success() {
		t.Errorf("%v, and the saved story: %v", cmd.ProcessState, err)
	}
}
