package scenarios

import (
	"fmt"
	"os"
	"sync"
)

// renamed maps former names of scenarios to their current names. Former names work for good.
var renamed = map[string]string{
	"a-kill":             "alternative-worker-dies",
	"a-no-fault":         "alternative-no-fault",
	"a1-pause":           "idempotency-key-frozen-writer",
	"a1-retry":           "idempotency-key-retry",
	"a2-partition":       "conditional-write-delayed",
	"a2-pause":           "conditional-write-frozen-writer",
	"a3-kill":            "unique-claim-worker-dies",
	"a3-partition":       "unique-claim-answer-lost",
	"a3-pause":           "unique-claim-frozen-worker",
	"a3-restart":         "unique-claim-database-restarts",
	"a4-kill":            "partitioned-consumer-dies",
	"a4-partition":       "partitioned-consumer-cut-off",
	"a4-rebalance":       "partitioned-consumer-frozen",
	"e1-alive":           "etcd-holder-renews",
	"e1-crash":           "etcd-holder-dies",
	"e2-leader-changes":  "etcd-leader-changes",
	"e3-waiters":         "waiters-woken",
	"e4-keepalive":       "etcd-holder-cut-off",
	"e4-slow-disk":       "etcd-slow-disks",
	"e5-failover":        "etcd-leader-dies",
	"e5-minority":        "etcd-holder-in-minority",
	"e5-one-way":         "etcd-leader-unheard",
	"e6-clock-back":      "etcd-clocks-set-back",
	"e6-clock-forward":   "etcd-clocks-jump-holder-dead",
	"e6-clock":           "etcd-clocks-jump",
	"e7-election":        "etcd-elected-leader-frozen",
	"etcd-11456":         "etcd-waiter-frozen",
	"etcd-set":           "etcd-lost-updates",
	"k1-near":            "redlock-fast-acquire",
	"k1-validity":        "redlock-slow-acquire",
	"k2-freeze-after":    "redlock-frozen-before-write",
	"k2-freeze-during":   "redlock-frozen-during-acquire",
	"k2-short-freeze":    "redlock-short-freeze",
	"k3-majority":        "redlock-clocks-jump",
	"k3-one-node":        "redlock-one-clock-jumps",
	"k3-two-nodes":       "redlock-two-clocks-jump",
	"k4-slewed":          "redlock-clocks-drift",
	"k4-too-fast":        "redlock-clocks-too-fast",
	"k5-late-restart":    "redlock-server-restarts-late",
	"k5-restart":         "redlock-server-restarts",
	"k6-partition":       "redlock-network-splits",
	"k6-three-lost":      "redlock-three-servers-die",
	"k6-two-lost":        "redlock-two-servers-die",
	"k7-no-token":        "redlock-no-token",
	"l3-long-ttl":        "long-lease",
	"l3-short-ttl":       "short-lease",
	"l4-fenced":          "late-write-rejected",
	"l5-unfenced":        "late-write-accepted",
	"l6-clients-1":       "one-lock-1-client",
	"l6-clients-4":       "one-lock-4-clients",
	"l6-clients-16":      "one-lock-16-clients",
	"l6-clients-64":      "one-lock-64-clients",
	"p1-connection":      "postgres-connection-ends",
	"p1-rollback":        "postgres-lock-rolled-back",
	"p1-stacked":         "postgres-lock-taken-twice",
	"p2-terminated":      "postgres-session-terminated",
	"p3-leaked":          "pooler-leaks-lock",
	"p3-pooled":          "pooler-shares-lock",
	"p4-collision":       "lock-names-collide",
	"p4-keys":            "lock-names-differ",
	"p5-pool":            "pool-exhausted",
	"p6-dead-client":     "postgres-holder-cut-off",
	"p6-packets-default": "postgres-packets-dropped-default",
	"p6-packets":         "postgres-packets-dropped",
	"p7-failover":        "postgres-failover",
	"p7-restart":         "postgres-restarts",
	"r1-crash":           "redis-holder-dies",
	"r2-get-then-delete": "redis-get-then-delete",
	"r2-late-release":    "redis-late-release",
	"r3-confirmed":       "redis-failover-confirmed",
	"r3-failover":        "redis-failover",
	"r3-sentinel":        "redis-sentinel-failover",
	"r4-restart":         "redis-restarts",
	"r5-partition":       "redis-holder-cut-off",
	"r6-no-token":        "redis-no-token",
	"r7-clock":           "redis-clock-jumps",
}

// announced holds the former names for which CurrentName has printed the new name.
var announced sync.Map

// CurrentName returns the current name of a scenario. If the given name is a former one,
// it also prints the current name on stderr, once.
func CurrentName(name string) string {
	now, ok := renamed[name]
	if !ok {
		return name
	}
	if _, again := announced.LoadOrStore(name, true); !again {
		fmt.Fprintf(os.Stderr, "scenario %s is now called %s; both names work\n", name, now)
	}
	return now
}
