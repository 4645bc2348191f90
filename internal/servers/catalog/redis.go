package catalog

import (
	"cmp"
	"fmt"
	"maps"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers/redis"
)

// Volatile is the name with which users say that their Redis has no persistence. It is an alias of redis.
const Volatile = "redis-volatile"

// Redis returns the backends on Redis.
func Redis() []backends.Backend {
	plain := onRedis("redis", "a key on one Redis server. A client acquires the lock with `SET NX PX`. A release deletes the key only if the key still holds the value that this client set", single(nil))
	plain.Default = 1 // it starts fastest
	plain.WithReplicas = "redis-replicated"
	plain.Cancellable = true
	plain.ConfirmsRelease = true
	aof := func(fsync string) backends.Backend {
		b := onRedis("redis-aof-"+fsync, "like `redis`, but the server keeps an append-only file, with `appendfsync "+fsync+"`",
			single(map[string]string{"appendonly": "yes", "appendfsync": fsync}))
		b.WithReplicas = plain.WithReplicas
		return b
	}
	always := aof("always") // with everysec, Redis may put off a write until after its answer
	always.Traits = []string{backends.Lease, backends.Durable}
	wrong := func(name, summary string) backends.Backend {
		b := onRedis(name, summary, single(nil))
		b.Apart = "its release is wrong on purpose, to show the consequences"
		return b
	}
	return []backends.Backend{
		plain, aof("everysec"), always,
		wrong("redis-del", "like `redis`, but a release deletes the key even if another client holds the lock"),
		wrong("redis-get-del", "like `redis`, but a release is not atomic: it checks the key with `GET`, and then sends `DEL`"),
		onRedis("redis-replicated", "like `redis`, with an asynchronous replica. In a failover, lockcheck promotes the replica", pair()),
		onRedis("redis-wait", "like `redis-replicated`, but an acquire succeeds only after `WAIT` confirms that the replica has the key", pair()),
		onRedis("redis-sentinel", "like `redis-replicated`, but three Redis Sentinels promote the replica", watchedPair()),
		onRedis("redis-cluster", "like `redis`, on a Redis Cluster. One primary stores the lock and has a replica. Two more primaries only vote in a failover", cluster()),
		onRedis("partitioned", "partitioning in place of a lock: a consumer group of Redis Streams gives each key to one consumer at a time", single(nil)),
		{
			Name:    "redlock",
			Summary: "the Redlock algorithm, in which a client must lock a majority of several independent Redis servers",
			Servers: func(o backends.Options) []backends.Server {
				return backends.Cluster("redis", cmp.Or(o.Nodes, redlockNodes), nil)
			},
			Nodes:  []int{redlockNodes, 3, 7},
			MinTTL: func(backends.Options) time.Duration { return RedlockMinTTL },
			Traits: []string{backends.Lease, backends.Deadline},
		},
	}
}

const redlockNodes = 5

// RedlockMinTTL is the smallest usable lease of Redlock. Part of it must be left after the
// allowance for clock drift and the timeouts of a minority of the servers.
const RedlockMinTTL = 200 * time.Millisecond

// onRedis returns a backend that uses these servers.
func onRedis(name, summary string, servers []backends.Server) backends.Backend {
	return backends.Backend{
		Name:    name,
		Summary: summary,
		Servers: func(backends.Options) []backends.Server { return servers },
		MinTTL:  func(backends.Options) time.Duration { return time.Millisecond },
		Traits:  []string{backends.Lease},
	}
}

func single(options map[string]string) []backends.Server {
	return []backends.Server{{Name: "redis", Software: "redis", Options: options}}
}

// pair returns a primary and its replica. Diskless replication is off, since the first
// copy would wait for more replicas.
func pair() []backends.Server {
	options := func(replicaof string) map[string]string {
		o := map[string]string{"repl-diskless-sync": "no", "hz": "100"}
		if replicaof != "" {
			o["replicaof"] = replicaof
		}
		return o
	}
	return []backends.Server{
		{Name: "redis-1", Software: "redis", Options: options("")},
		{Name: "redis-2", Software: "redis", Options: options("redis-1")},
	}
}

const (
	sentinels = 3
	downAfter = 300 * time.Millisecond
)

// watchedPair returns a pair and its Sentinels.
func watchedPair() []backends.Server {
	servers := pair()
	for i := range sentinels {
		servers = append(servers, backends.Server{
			Name: fmt.Sprintf("sentinel-%d", i+1), Software: redis.SentinelSoftware,
			Options: map[string]string{
				"monitor":                 "redis-1",
				"replicas":                "redis-2",
				"down-after-milliseconds": fmt.Sprint(downAfter.Milliseconds()),
				"failover-timeout":        fmt.Sprint((10 * downAfter).Milliseconds()),
			},
		})
	}
	return servers
}

// nodeTimeout is how long a member of a cluster may be silent before the others replace it.
const nodeTimeout = time.Second

// cluster returns a Redis Cluster. The first server does not have the lock, so that a client
// that knows nothing of clusters fails at once.
func cluster() []backends.Server {
	options := map[string]string{
		"repl-diskless-sync": "no", "hz": "100",
		"cluster-node-timeout": fmt.Sprint(nodeTimeout.Milliseconds()),
	}
	servers := backends.Cluster("redis", 4, options)
	for i := range servers {
		servers[i].Software = redis.ClusterSoftware
	}
	servers[3].Options = maps.Clone(options)
	servers[3].Options["replicaof"] = servers[2].Name
	return servers
}
