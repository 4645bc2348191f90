package zookeeper_test

import (
	"context"
	"net"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/backends/conformance"
	_ "github.com/lockcheck/lockcheck/backends/zookeeper"
	"github.com/lockcheck/lockcheck/internal/sys/guard/guardtest"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

func TestMain(m *testing.M) {
	selfexec.Main()
	guardtest.Main(m)
}

// The library connects again by itself, and would keep the session of a client that has
// already given up the lock. Nobody else could get the lock then.
func TestLostConnectionFreesTheLock(t *testing.T) {
	b, err := backends.Find("zookeeper")
	if err != nil {
		t.Fatal(err)
	}
	servers := conformance.Servers(t, b, backends.Options{Nodes: 1})
	var last net.Conn
	open := func(name string, dial backends.Dialer) backends.Client {
		c, err := b.Open(t.Context(), backends.Config{Process: name, Servers: servers, TTL: 2 * time.Second, Dial: dial})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close() })
		return c
	}
	holder := open("A", func(ctx context.Context, network, address string) (net.Conn, error) {
		c, err := new(net.Dialer).DialContext(ctx, network, address)
		last = c
		return c, err
	})
	if _, err := holder.Acquire(t.Context(), "k", 0); err != nil {
		t.Fatal(err)
	}
	last.Close()
	<-holder.(backends.Notifier).Lost("k")
	if holds, _ := holder.(backends.Checker).Check(t.Context(), "k"); holds {
		t.Error("the client was told that it lost the lock, and says that it holds it")
	}
	if _, err := open("B", nil).Acquire(t.Context(), "k", time.Minute); err != nil {
		t.Errorf("the lock is not free: %v", err)
	}
}

func TestAGrantStatesTheTimeoutThatTheServerAgreedTo(t *testing.T) {
	b, err := backends.Find("zookeeper")
	if err != nil {
		t.Fatal(err)
	}
	// These servers cap sessions at an hour.
	c, err := b.Open(t.Context(), backends.Config{Process: "A", Servers: conformance.Servers(t, b, backends.Options{Nodes: 1}), TTL: 10 * time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if g, err := c.Acquire(t.Context(), "k", 0); err != nil || g.TTL > time.Hour || g.TTL < 45*time.Minute {
		t.Errorf("the lease is %v: %v", g.TTL, err)
	}
}
