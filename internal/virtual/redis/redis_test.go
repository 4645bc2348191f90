package redis_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/lockcheck/lockcheck/internal/virtual"
	"github.com/lockcheck/lockcheck/internal/virtual/memnet"
	_ "github.com/lockcheck/lockcheck/internal/virtual/redis"
)

// serve starts a server in virtual time, and returns a client. The caller must call end.
func serve(t *testing.T, n *memnet.Net, addr string, site virtual.Site) (server virtual.Server, rdb *redis.Client, end func()) {
	t.Helper()
	software, err := virtual.Find("redis")
	if err != nil {
		t.Fatal(err)
	}
	if site.Listener, err = n.Listen(addr); err != nil {
		t.Fatal(err)
	}
	site.Now = time.Now
	if server, err = software.Serve(site); err != nil {
		t.Fatal(err)
	}
	rdb = redis.NewClient(&redis.Options{Addr: addr, Dialer: n.Dial, MaxRetries: -1})
	return server, rdb, func() {
		rdb.Close()
		if err := server.Close(); err != nil {
			t.Error(err)
		}
	}
}

// start calls f in virtual time with a client of a new server.
func start(t *testing.T, f func(*testing.T, *redis.Client)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		_, rdb, end := serve(t, memnet.New(), "127.0.0.1:6379", virtual.Site{})
		defer end()
		f(t, rdb)
	})
}

func TestLeaseEnds(t *testing.T) {
	start(t, func(t *testing.T, rdb *redis.Client) {
		set := func() bool {
			t.Helper()
			ok, err := rdb.SetNX(t.Context(), "lock", "A", 10*time.Second).Result()
			if err != nil {
				t.Fatal(err)
			}
			return ok
		}
		if !set() || set() {
			t.Error("want the first grant only")
		}
		time.Sleep(9999 * time.Millisecond)
		if set() {
			t.Error("the lease ended early")
		}
		time.Sleep(time.Millisecond)
		if !set() {
			t.Error("the lease did not end")
		}
	})
}
