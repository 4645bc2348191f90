package conformance_test

import (
	"context"
	"errors"
	"os/exec"
	"sync"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
)

func TestDurableLocksSurviveACrashOfAllServers(t *testing.T) {
	serverstest.Gate(t)
	for _, name := range backends.Names() {
		if b, _ := backends.Find(name); b.Has(backends.Durable) {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				survives(t, b)
			})
		}
	}
}

func survives(t *testing.T, b backends.Backend) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	local, err := servers.NewLocal(servers.Options{Dir: t.TempDir()})
	must(err)
	defer func() { must(local.Close()) }()
	nodes, err := local.Start(ctx, b.Servers(backends.Options{}))
	if errors.Is(err, exec.ErrNotFound) {
		t.Skip(err)
	}
	must(err)
	open := func(name string) backends.Client {
		config := backends.Config{Process: name, TTL: 2 * time.Minute}
		for _, n := range nodes {
			config.Servers = append(config.Servers, n.Endpoint())
		}
		c, err := b.Open(ctx, config)
		must(err)
		return c
	}
	before := open("A")
	defer before.Close()
	first, err := before.Acquire(ctx, "released", 0)
	must(err)
	must(before.Release(ctx, "released"))
	_, err = before.Acquire(ctx, "held", 0)
	must(err)

	for _, n := range nodes {
		must(n.Kill(ctx))
	}
	failures := make([]error, len(nodes))
	var restarts sync.WaitGroup // a member of a cluster is ready only with a majority
	for i, n := range nodes {
		restarts.Go(func() { failures[i] = n.Restart(ctx, true) })
	}
	restarts.Wait()
	must(errors.Join(failures...))

	after := open("B")
	defer after.Close()
	if _, err := after.Acquire(ctx, "held", 0); !errors.Is(err, backends.ErrBusy) {
		t.Errorf("acquire of the lock that A holds: %v, want ErrBusy", err)
	}
	second, err := after.Acquire(ctx, "released", 0)
	must(err)
	if b.Has(backends.Token) && *second.Token <= *first.Token {
		t.Errorf("the token %d follows %d", *second.Token, *first.Token)
	}
}
