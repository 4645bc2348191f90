package serverstest

import (
	"errors"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/servers"
)

// Lifecycle tests what must hold for every server that is a process.
func Lifecycle(t *testing.T, l *servers.Local, n *servers.Node, put func(url string) error, get func(url string) (bool, error), keeps bool) {
	t.Helper()
	url := n.Endpoint().URL
	check := func(when string, want bool) {
		t.Helper()
		got, err := get(url)
		if err != nil {
			t.Fatalf("%s: %v", when, err)
		}
		if got != want {
			t.Errorf("%s: the data is there: %v, want %v", when, got, want)
		}
	}
	if n.Version() == "" {
		t.Error("no version")
	}
	check("at first", false)
	if err := put(url); err != nil {
		t.Fatal(err)
	}
	check("after a put", true)

	before := PIDs(t, n)
	if len(before) == 0 {
		t.Fatal("it has no processes")
	}
	if err := n.Kill(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, pid := range before {
		if Alive(pid) {
			t.Errorf("process %d outlived Kill", pid)
		}
	}
	if err := n.Kill(t.Context()); err != nil {
		t.Errorf("Kill of a killed server = %v", err)
	}
	if got := PIDs(t, n); len(got) != 0 {
		t.Errorf("PIDs of a killed server = %v", got)
	}

	began := time.Now()
	if err := n.Restart(t.Context(), true); err != nil {
		t.Fatal(err)
	}
	t.Logf("restarted with data in %v", time.Since(began).Round(time.Millisecond))
	check("restarted with its data", keeps)
	if err := put(url); err != nil {
		t.Fatal(err)
	}
	began = time.Now()
	if err := n.Restart(t.Context(), false); err != nil {
		t.Fatal(err)
	}
	t.Logf("restarted without data in %v", time.Since(began).Round(time.Millisecond))
	check("restarted without its data", false)
	if got := n.Endpoint().URL; got != url {
		t.Errorf("its URL was %s and is %s", url, got)
	}
	select {
	case err := <-Died:
		t.Errorf("a server that was killed or restarted is reported as dead: %v", err)
	default:
	}

	for _, pid := range PIDs(t, n) {
		if err := syscall.Kill(pid, syscall.SIGKILL); err != nil && err != syscall.ESRCH {
			t.Fatal(err)
		}
	}
	select {
	case err := <-Died:
		if !strings.Contains(err.Error(), "signal: killed") || !strings.Contains(err.Error(), n.Log()) {
			t.Errorf("%v; want how it ended and the end of %s", err, n.Log())
		}
	case <-time.After(10 * time.Second):
		t.Fatal("the death of the server was not reported")
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	if err := n.Restart(t.Context(), true); !errors.Is(err, servers.ErrClosed) {
		t.Errorf("Restart after Close = %v", err)
	}
}

// Role fails the test unless the server reports the role.
func Role(t *testing.T, n *servers.Node, want string) {
	t.Helper()
	if got, err := n.Role(t.Context()); err != nil || got != want {
		t.Fatalf("role of %s is %q, %v; want %s", n.Name(), got, err, want)
	}
}

// Failover kills the first node, promotes the second, and restarts the first
// as its replica.
func Failover(t *testing.T, nodes []*servers.Node, put func(url string) error, get func(url string) (bool, error)) {
	t.Helper()
	first, second := nodes[0], nodes[1]
	Role(t, first, servers.Primary)
	Role(t, second, servers.Replica)
	if err := put(first.Endpoint().URL); err != nil {
		t.Fatal(err)
	}
	has := func(n *servers.Node) func() bool {
		return func() bool {
			ok, err := get(n.Endpoint().URL)
			return ok && err == nil
		}
	}
	Eventually(t, "the data on the replica", has(second))
	if err := first.Kill(t.Context()); err != nil {
		t.Fatal(err)
	}
	if role, err := first.Role(t.Context()); err == nil {
		t.Errorf("a server that is down says that it is %s", role)
	}
	began := time.Now()
	for range 2 { // promoting a primary again is harmless
		if err := second.Promote(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	t.Logf("promoted in %v", time.Since(began).Round(time.Millisecond))
	Role(t, second, servers.Primary)
	if err := put(second.Endpoint().URL); err != nil {
		t.Errorf("the new primary takes no writes: %v", err)
	}
	if err := second.Restart(t.Context(), true); err != nil {
		t.Fatal(err)
	}
	Role(t, second, servers.Primary)
	began = time.Now()
	if err := first.Follow(t.Context(), second.Name()); err != nil {
		t.Fatal(err)
	}
	t.Logf("followed in %v", time.Since(began).Round(time.Millisecond))
	Role(t, first, servers.Replica)
	if err := first.Follow(t.Context(), first.Name()); err == nil {
		t.Error("a server follows itself")
	}
}
