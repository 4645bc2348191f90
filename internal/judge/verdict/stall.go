package verdict

import (
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
)

// Stall returns the longest time for which the machine kept lockcheck waiting during a run.
func Stall(h *history.History) time.Duration { return time.Duration(read(h).stall) }

// LongestDelay returns the longest time for which the machine kept lockcheck or an undisturbed holder
// waiting during a run. Refusals do not count: etcd refuses a renewal only when it has revoked the lease.
// Nor do calls soon after a fault: ZooKeeper's client waits for a second before it connects again.
func LongestDelay(h *history.History) time.Duration {
	return time.Duration(read(h).longestDelayOf(checker.Recovery, history.Done))
}
