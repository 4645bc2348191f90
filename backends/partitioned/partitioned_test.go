package partitioned

import (
	"errors"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/backends/conformance"
	"github.com/lockcheck/lockcheck/internal/sys/guard/guardtest"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

func TestMain(m *testing.M) {
	selfexec.Main()
	guardtest.Main(m)
}

// member is a client whose consumer the tests know.
type member struct {
	*backends.LeaseClient
	*client
}

func clients(t *testing.T, ttl time.Duration, names ...string) []member {
	t.Helper()
	b, err := backends.Find("partitioned")
	if err != nil {
		t.Fatal(err)
	}
	servers := conformance.Servers(t, b, backends.Options{})
	var all []member
	for _, name := range names {
		c, err := connect(t.Context(), backends.Config{Process: name, Servers: servers, TTL: ttl})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close() })
		all = append(all, member{backends.NewLeaseClient(c, ttl), c})
	}
	return all
}

func acquire(t *testing.T, c member, wait time.Duration) {
	t.Helper()
	if _, err := c.Acquire(t.Context(), "k", wait); err != nil {
		t.Fatal(err)
	}
}

// The group must have exactly one entry, which names its consumer.
func TestGroupKnowsTheConsumer(t *testing.T) {
	all := clients(t, time.Hour, "A", "B")
	for range 3 {
		for i, c := range all {
			acquire(t, c, 0)
			pending, err := c.rdb.XPendingExt(t.Context(), &redis.XPendingExtArgs{Stream: "k", Group: group, Start: "-", End: "+", Count: 10}).Result()
			if err != nil || len(pending) != 1 || pending[0].Consumer != c.consumer {
				t.Fatalf("pending %+v, %v; want one entry of %s", pending, err, c.consumer)
			}
			if n, err := c.rdb.XLen(t.Context(), "k").Result(); err != nil || n != 1 {
				t.Fatalf("the stream has %d entries, %v", n, err)
			}
			if _, err := all[1-i].Acquire(t.Context(), "k", 0); !errors.Is(err, backends.ErrBusy) {
				t.Fatalf("error %v, want %v", err, backends.ErrBusy)
			}
			if err := c.Release(t.Context(), "k"); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// A rebalance must move the key of an idle consumer. That consumer learns of it
// only when it asks.
func TestRebalanceMovesTheKeyOfAnIdleConsumer(t *testing.T) {
	const ttl = 100 * time.Millisecond
	all := clients(t, ttl, "A", "B")
	a, b := all[0], all[1]
	acquire(t, a, 0)
	began := time.Now()
	acquire(t, b, 10*time.Second)
	if took := time.Since(began); took < ttl-20*time.Millisecond {
		t.Errorf("moved after %v, want %v of idleness", took, ttl)
	}
	if _, err := a.Renew(t.Context(), "k"); !errors.Is(err, backends.ErrNotHeld) {
		t.Errorf("renewal: error %v, want %v", err, backends.ErrNotHeld)
	}
	if err := a.Release(t.Context(), "k"); !errors.Is(err, backends.ErrNotHeld) {
		t.Errorf("release: error %v, want %v", err, backends.ErrNotHeld)
	}
	if err := b.Release(t.Context(), "k"); err != nil {
		t.Errorf("release by B: %v", err)
	}
}

// No key may move before its TTL is over, not even by a fraction of a
// millisecond that the server does not count.
func TestKeyStaysForTheWholeTTL(t *testing.T) {
	const ttl = 5 * time.Millisecond
	all := clients(t, ttl, "A", "B")
	began := time.Now() // it was delivered at some time after this
	for range 100 {     // on a busy machine, the answer may take longer than the TTL
		if _, err := all[0].Acquire(t.Context(), "k", 0); err == nil {
			break
		}
		began = time.Now()
	}
	for i := range 100 {
		for id := ""; id == ""; {
			asked := time.Now()
			var err error
			if id, err = all[1-i%2].next(t.Context(), "k"); err != nil {
				t.Fatal(err)
			}
			if id == "" {
				continue
			}
			if took := time.Since(began); took < ttl {
				t.Fatalf("moved after %v at most, want %v of idleness", took, ttl)
			}
			began = asked
		}
	}
}

// A server that has lost its streams must get new ones.
func TestStreamThatIsLost(t *testing.T) {
	all := clients(t, time.Hour, "A", "B")
	acquire(t, all[0], 0)
	if err := all[0].rdb.FlushAll(t.Context()).Err(); err != nil {
		t.Fatal(err)
	}
	if _, err := all[0].Renew(t.Context(), "k"); !backends.IsFailed(err) {
		t.Errorf("renewal: error %v, want a certain failure", err)
	}
	acquire(t, all[1], 0)
	if err := all[0].Release(t.Context(), "k"); !backends.IsFailed(err) {
		t.Errorf("release: error %v, want a certain failure", err)
	}
}
