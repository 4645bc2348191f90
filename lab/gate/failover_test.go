package gate_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
)

const redisPy = python + "testdata/redis_py.py"

var replicatedRedis = []string{"redis-replicated", "redis-sentinel", "redis-cluster"}

// expect runs lockcheck, and checks its exit status and some texts of its output, whatever the line breaks.
// A text such as "a|b" means that the output must have a or b.
func (l lock) expect(t *testing.T, args []string, wanted int, texts ...string) {
	t.Helper()
	out, status := l.run(t, args...)
	t.Log(out)
	if status != wanted {
		t.Errorf("exit status %d, want %d", status, wanted)
	}
	words := strings.Join(strings.Fields(out), " ")
	isPrinted := func(text string) bool { return strings.Contains(words, text) }
	for _, text := range texts {
		if !slices.ContainsFunc(strings.Split(text, "|"), isPrinted) {
			t.Errorf("the output lacks %q", text)
		}
	}
}

func TestAClientFollowsFailoversThroughItsProxies(t *testing.T) {
	serverstest.Gate(t)
	t.Parallel()
	for _, backend := range replicatedRedis {
		t.Run(backend, func(t *testing.T) {
			l := lock{backend: backend, client: redisPy}
			l.expect(t, []string{"run", "testdata/failovers.yaml"}, 0, "A failover loses the grants")
		})
	}
}

// Sentinels that connect the replica past its proxy would turn this into a pass.
func TestALatePartitionStillCutsTheReplicaOff(t *testing.T) {
	serverstest.Gate(t)
	t.Parallel()
	lock{backend: "redis-sentinel"}.expect(t, []string{"run", "testdata/late-failover.yaml"}, 1, "granted twice")
}

func TestAServiceThatStartsSlowlyStillLosesItsLockInAFailover(t *testing.T) {
	serverstest.Gate(t)
	t.Parallel()
	lock{}.expect(t, []string{"program", "testdata/slow-wallet.yaml", "--fail-fast"}, 1, "Lock lost in a failover")
}

func TestASynchronousStandbyStaysSoAfterAFailover(t *testing.T) {
	serverstest.Gate(t)
	t.Parallel()
	story := []string{"run", "testdata/second-failover.yaml"}
	lock{backend: "postgres-synchronous-lease"}.expect(t, story, 0)
	lock{backend: "postgres-replicated-lease"}.expect(t, story, 0, "A failover loses the grants")
}

func TestTheHeadlineSaysThatAFailoverLosesTheLock(t *testing.T) {
	t.Parallel()
	for _, backend := range replicatedRedis {
		l := lock{name: backend, backend: backend, client: redisPy}
		eachSeed(t, l, func(t *testing.T, seed int) {
			l.expect(t, []string{"run", "ci", "--seed", fmt.Sprint(seed)}, 0,
				"Passed: ", ", but a failover can give the lock to two clients.", "No lock of this kind prevents A failover loses")
		})
	}
}

func TestOneServerSaysWhatAFailoverAndAVanishedHostWouldDo(t *testing.T) {
	serverstest.Gate(t)
	t.Parallel()
	ci := []string{"run", "ci", "--seed", "1"}
	lock{backend: "redis", client: redisPy}.expect(t, ci, 0,
		"failover (this server has no replica", "run ci --backend redis-replicated", "the lease bounds that")
	lock{backend: "postgres-session", client: python + "testdata/session_lock.py"}.expect(t, ci, 0,
		"run ci --backend postgres-replicated-session", "No lock of this kind prevents After a", "tcp_keepalives_idle")
}

func TestRedissonGetsAVerdictInTheScenariosWithAFailover(t *testing.T) {
	serverstest.Gate(t)
	t.Parallel()
	for _, backend := range []string{"redis-sentinel", "redis-cluster"} {
		published("redisson", "--backend", backend).expect(t, []string{"run", backend + "-failover"}, 0)
	}
}
