package reported_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9/logging"

	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/locktest"
	"github.com/lockcheck/lockcheck/locktest/etcdtest"
)

// locks are the locks by name. The headline says what is wrong with a lock; correct ones have
// none.
var locks = map[string]struct {
	locktest.Config
	scenario string // one that shows the flaw
	headline string
}{
	"blind-overwrite":     {locktest.Config{Lock: newBlindOverwrite}, "long-wait", "Lock granted twice"},
	"counted-twice":       {locktest.Config{Lock: newCountedTwice, KeepAlive: true}, "turns", "Lock never freed"},
	"dead-ticket":         {locktest.Config{Lock: newDeadTicket}, "turns", "Lock never freed"},
	"deadline-unit":       {locktest.Config{Lock: newDeadlineUnit}, "turns", "Lock granted twice"},
	"etcd-expired-waiter": {locktest.Config{Lock: newEtcdExpiredWaiter, Servers: etcdtest.Servers, KeepAlive: true, TTL: 2 * time.Second}, "long-turns", "Double holder"},
	"etcd-mutex":          {locktest.Config{Lock: newEtcdSession, Servers: etcdtest.Servers, KeepAlive: true, TTL: 2 * time.Second}, "turns", "Double holder"},
	"extend-unchecked":    {locktest.Config{Lock: newExtendUnchecked, Servers: locktest.Redlock}, "frozen-holder", "Lock granted twice"},
	"late-quorum":         {locktest.Config{Lock: newLateQuorum, Servers: locktest.Redlock}, "slow-grant", "Double holder"},
	"late-subscriber":     {locktest.Config{Lock: newLateSubscriber}, "turns", "Waiters stuck at a free lock"},
	"silent-reacquire":    {locktest.Config{Lock: newSilentReacquire, KeepAlive: true}, "unnoticed-loss", "Loss not noticed"},
	"stale-timestamp":     {locktest.Config{Lock: newStaleTimestamp}, "turns", "Lock granted twice"},
	"waiter-unit":         {locktest.Config{Lock: newWaiterUnit}, "turns", "a lock that nobody had held"}, // its title depends on whether anybody asks again
	"watch-without-multi": {locktest.Config{Lock: newWatchWithoutMulti}, "turns", "Lock granted twice"},
	"watchdog-gone":       {locktest.Config{Lock: newWatchdogGone, KeepAlive: true}, "long-turns", "Double holder"},
	"watchdog-orphan":     {locktest.Config{Lock: newWatchdogOrphan, KeepAlive: true}, "slow-grant", "Lock never freed"},

	// Not found. The lock has no lease, so there is no time by which its client must have
	// noticed that it lost the lock.
	"subscription": {locktest.Config{Lock: newSubscription, NoLease: true}, "turns", ""},

	"correct-notified": {locktest.Config{Lock: newNotified}, "long-turns", ""},
	"correct-plain":    {locktest.Config{Lock: newPlain}, "turns", ""},
	"correct-redlock":  {locktest.Config{Lock: newRedlock, Servers: locktest.Redlock}, "turns", ""},
	"correct-renewed":  {locktest.Config{Lock: newRenewed, KeepAlive: true}, "long-turns", ""},
}

// tested is the environment variable that names the lock for TestLock.
const tested = "LOCKCHECK_REPORTED_LOCK"

// withStories is the environment variable that makes TestLock play generated stories instead of the scenario.
const withStories = "LOCKCHECK_REPORTED_STORIES"

// TestLock tests one lock.
func TestLock(t *testing.T) {
	lock, ok := locks[os.Getenv(tested)]
	if !ok {
		t.Skip("TestReported runs this test once for each lock, to see it fail")
	}
	if lock.Servers == "" {
		lock.Servers = locktest.Redis
	}
	if lock.Seed = 1; os.Getenv(withStories) == "" {
		lock.Scenarios = []string{lock.scenario}
	}
	if lock.headline != "" && lock.Scenarios != nil {
		lock.Budget = 5 * time.Minute // for busy machines; the simulation ends when it finds the flaw
	}
	logging.Disable() // broken connections are the point
	if lock.scenario == "unnoticed-loss" {
		// In virtual time, the timers of a frozen client go on, and tell it of the loss.
		locktest.Run(t, lock.Config)
		return
	}
	locktest.Simulate(t, lock.Config)
}

// A simulation finds each flaw, and nothing wrong with a correct lock.
func TestReported(t *testing.T) {
	serverstest.Long(t)
	for name, lock := range locks {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run=^TestLock$")
			cmd.Env = append(os.Environ(), tested+"="+name)
			out, err := cmd.CombinedOutput()
			if strings.Contains(string(out), "the lock needs redis") {
				t.Skipf("%s", out)
			}
			if (err != nil) != (lock.headline != "") || !strings.Contains(string(out), lock.headline) {
				t.Errorf("%v, want %q:\n%s", err, lock.headline, out)
			}
		})
	}
}
