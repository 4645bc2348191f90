package redis

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	goredis "github.com/redis/go-redis/v9"
	"golang.org/x/sync/errgroup"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
)

func TestMain(m *testing.M) { serverstest.Main(m) }

func TestRedis(t *testing.T) {
	serverstest.Need(t, "redis")
	t.Run("without persistence", func(t *testing.T) {
		l := serverstest.NewLocal(t, nil)
		n := serverstest.Start(t, l, serverstest.One("redis"))[0]
		serverstest.Lifecycle(t, l, n, serverstest.RedisPut(t), serverstest.RedisGet(t), false)
	})
	t.Run("append only", func(t *testing.T) {
		l := serverstest.NewLocal(t, nil)
		n := serverstest.Start(t, l, serverstest.One("redis", "appendonly", "yes", "appendfsync", "always", "save", "900 1"))[0]
		serverstest.Lifecycle(t, l, n, serverstest.RedisPut(t), serverstest.RedisGet(t), true)
	})
}

func TestRedisOfAnotherProcessIsNotReady(t *testing.T) {
	serverstest.Need(t, "redis")
	l := serverstest.NewLocal(t, nil)
	n := serverstest.Start(t, l, serverstest.One("redis"))[0]
	pid := serverstest.PIDs(t, n)[0]
	r := n.Program()
	if err := r.Ready(t.Context(), pid); err != nil {
		t.Errorf("ready = %v", err)
	}
	if err := r.Ready(t.Context(), pid+1); err == nil {
		t.Error("it is ready as a process that it is not")
	}
}

func TestRedisTellsItsTime(t *testing.T) {
	serverstest.Need(t, "redis")
	n := serverstest.Start(t, serverstest.NewLocal(t, nil), serverstest.One("redis"))[0]
	before := time.Now().Truncate(time.Microsecond)
	got, err := n.TimeSource()(t.Context())
	if after := time.Now(); err != nil || got.Before(before) || got.After(after) {
		t.Errorf("its time is %v, %v; want one from %v to %v", got, err, before, after)
	}
}

func TestRedisReplica(t *testing.T) {
	serverstest.Need(t, "redis")
	l := serverstest.NewLocal(t, nil)
	nodes := serverstest.Start(t, l, serverstest.Redises())
	serverstest.Failover(t, []*servers.Node{nodes[1], nodes[0]}, serverstest.RedisPut(t), serverstest.RedisGet(t))
}

func TestSentinelsFailOver(t *testing.T) {
	serverstest.Need(t, "redis")
	wanted := serverstest.Redises()
	for i := range 3 {
		wanted = append(wanted, backends.Server{
			Name: fmt.Sprintf("sentinel-%d", i+1), Software: "redis-sentinel",
			Options: map[string]string{"monitor": "redis-1", "replicas": "redis-2", "down-after-milliseconds": "300", "failover-timeout": "3000"},
		})
	}
	l := serverstest.NewLocal(t, nil)
	nodes := serverstest.Start(t, l, wanted)
	sentinel := goredis.NewSentinelClient(&goredis.Options{Addr: strings.TrimPrefix(nodes[2].Endpoint().URL, "redis://")})
	defer sentinel.Close()
	at := func() string {
		addr, err := sentinel.GetMasterAddrByName(t.Context(), SentinelMaster).Result()
		if err != nil {
			return err.Error()
		}
		return "redis://" + strings.Join(addr, ":")
	}
	if got := at(); got != nodes[1].Endpoint().URL {
		t.Fatalf("the Sentinel says that the primary is at %s", got)
	}
	began := time.Now()
	if err := nodes[1].Kill(t.Context()); err != nil {
		t.Fatal(err)
	}
	serverstest.Eventually(t, "the replica promoted", func() bool { return at() == nodes[0].Endpoint().URL })
	t.Logf("failed over in %v", time.Since(began).Round(time.Millisecond))
	serverstest.Role(t, nodes[0], servers.Primary)
}

func TestMemoryIsLimited(t *testing.T) {
	serverstest.Need(t, "redis")
	l := serverstest.NewLocal(t, nil)
	n := serverstest.Start(t, l, serverstest.One("redis"))[0]
	if err := serverstest.RedisPut(t)(n.Endpoint().URL); err != nil {
		t.Fatal(err)
	}
	evicted, err := n.LimitMemory(t.Context())
	if err != nil || evicted != 1 {
		t.Fatalf("%d keys were evicted, %v; want 1", evicted, err)
	}
	if ok, err := serverstest.RedisGet(t)(n.Endpoint().URL); ok || err != nil {
		t.Errorf("the key is there: %v, %v", ok, err)
	}
	if err := serverstest.RedisPut(t)(n.Endpoint().URL); err != nil {
		t.Errorf("there is no room for a new key: %v", err)
	}
	for range 2 {
		if err := n.FreeMemory(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	c := serverstest.RedisClient(t, n.Endpoint().URL)
	if got, err := c.ConfigGet(t.Context(), "maxmemory*").Result(); err != nil || got["maxmemory"] != "0" || got["maxmemory-policy"] != "noeviction" {
		t.Errorf("settings %v, %v", got, err)
	}
}

func TestValkeyIsFoundAndNamed(t *testing.T) {
	path, err := exec.LookPath("valkey-server")
	if err != nil {
		t.Skip(err)
	}
	onlyValkey := servers.Software{Name: "redis", Program: "no-such-redis-server"}
	redis, _ := servers.Lookup("redis")
	onlyValkey.Forks, onlyValkey.Version = redis.Forks, redis.Version
	if b, err := onlyValkey.Find(t.Context(), ""); err != nil || b.Path != path {
		t.Errorf("found %+v, %v", b, err)
	}
	n := serverstest.Start(t, serverstest.NewLocal(t, map[string]string{"redis": path}), serverstest.One("redis"))[0]
	if n.Product() != "valkey" || n.Software() != "redis" {
		t.Errorf("it is %s, as %s", n.Product(), n.Software())
	}
}

// Two faults may restart one server at once. The second must not start a process beside that of the first.
func TestRestartsAtOnceLeaveOneProcess(t *testing.T) {
	serverstest.Need(t, "redis")
	n := serverstest.Start(t, serverstest.NewLocal(t, nil), serverstest.One("redis"))[0]
	var restarts errgroup.Group
	for range 8 {
		restarts.Go(func() error { return n.Restart(t.Context(), true) })
	}
	if err := restarts.Wait(); err != nil || !n.Running() {
		t.Fatalf("running: %v, error: %v", n.Running(), err)
	}
}
