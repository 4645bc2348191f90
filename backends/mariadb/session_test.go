package mariadb_test

import (
	"context"
	"net"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/backends/conformance"
	_ "github.com/lockcheck/lockcheck/backends/mariadb"
	"github.com/lockcheck/lockcheck/internal/sys/guard/guardtest"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

func TestMain(m *testing.M) {
	selfexec.Main()
	guardtest.Main(m)
}

// The server frees the lock when the connection breaks, so a client whose renewal got no
// answer no longer has it.
func TestFailedRenewalGivesUpTheLock(t *testing.T) {
	b, err := backends.Find("mariadb-session")
	if err != nil {
		t.Fatal(err)
	}
	var last net.Conn
	c, err := b.Open(t.Context(), backends.Config{
		Process: "A", Servers: conformance.Servers(t, b, backends.Options{}), TTL: time.Hour,
		Dial: func(ctx context.Context, network, address string) (net.Conn, error) {
			c, err := new(net.Dialer).DialContext(ctx, network, address)
			last = c
			return c, err
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := c.Acquire(t.Context(), "k", 0); err != nil {
		t.Fatal(err)
	}
	last.Close()
	if _, err := c.(backends.Renewer).Renew(t.Context(), "k"); err == nil {
		t.Error("a renewal over a closed connection succeeded")
	}
	if holds, _ := c.(backends.Checker).Check(t.Context(), "k"); holds {
		t.Error("the client says that it holds the lock")
	}
	if _, err := c.Acquire(t.Context(), "k", time.Minute); err != nil {
		t.Errorf("the lock is not free: %v", err)
	}
}
