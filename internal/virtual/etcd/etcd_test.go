package etcd_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/lockcheck/lockcheck/backends/etcd"
	"github.com/lockcheck/lockcheck/internal/virtual"
	_ "github.com/lockcheck/lockcheck/internal/virtual/etcd"
	"github.com/lockcheck/lockcheck/internal/virtual/memnet"
)

func TestLeaseEnds(t *testing.T) {
	site := virtual.Site{Dir: t.TempDir(), Options: map[string]string{"heartbeat-interval": "50", "election-timeout": "500"}}
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		software, err := virtual.Find("etcd")
		if err != nil {
			t.Fatal(err)
		}
		start := func() virtual.Server {
			t.Helper()
			if site.Listener, err = n.Listen("127.0.0.1:2379"); err != nil {
				t.Fatal(err)
			}
			server, err := software.Serve(site)
			if err != nil {
				t.Fatal(err)
			}
			return server
		}
		server := start()
		connect := func() (*clientv3.Client, *concurrency.Session) {
			t.Helper()
			c, err := clientv3.New(etcd.ClientConfig([]string{"http://127.0.0.1:2379"}, n.Dial))
			if err != nil {
				t.Fatal(err)
			}
			s, err := concurrency.NewSession(c, concurrency.WithTTL(10))
			if err != nil {
				t.Fatal(err)
			}
			return c, s
		}
		a, sessionA := connect()
		b, sessionB := connect()
		if err := concurrency.NewMutex(sessionA, "lock").Lock(t.Context()); err != nil {
			t.Fatal(err)
		}
		sessionA.Orphan() // nothing renews the lease from now on
		if err := server.Close(); err != nil {
			t.Error(err)
		}
		server = start()
		mutex := concurrency.NewMutex(sessionB, "lock")
		if err := mutex.TryLock(t.Context()); !errors.Is(err, concurrency.ErrLocked) {
			t.Errorf("another client takes the lock after a restart: %v", err)
		}
		asked := time.Now()
		if err := mutex.Lock(t.Context()); err != nil {
			t.Fatal(err)
		}
		// After a restart, a lease lasts for its whole time again.
		if waited := time.Since(asked); waited < 9*time.Second || waited > 12*time.Second {
			t.Errorf("the lease of 10s ended after %v", waited)
		}
		a.Close()
		b.Close()
		if err := server.Close(); err != nil {
			t.Error(err)
		}
	})
}
