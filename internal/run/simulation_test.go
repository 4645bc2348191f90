package run

import (
	"testing"

	"github.com/lockcheck/lockcheck/backends"
	_ "github.com/lockcheck/lockcheck/backends/etcd"
	_ "github.com/lockcheck/lockcheck/backends/redis"
	_ "github.com/lockcheck/lockcheck/backends/redlock"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario/player"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest/logging"
	_ "github.com/lockcheck/lockcheck/internal/virtual/etcd"
	_ "github.com/lockcheck/lockcheck/internal/virtual/redis"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Faults of servers have the same consequences in virtual time as in real time.
func TestServersInVirtualTime(t *testing.T) {
	for _, c := range []struct{ scenario, backend string }{
		{"redis-restarts", "redis"},
		{"redis-restarts", "redis-aof-always"},
		{"redis-clock-jumps", "redis"},
		{"redlock-server-restarts", "redlock"},
		{"redlock-server-restarts-late", "redlock"},
		{"redlock-one-clock-jumps", "redlock"},
		{"redlock-clocks-jump", "redlock"},
		{"redlock-clocks-drift", "redlock"},
		{"redlock-clocks-too-fast", "redlock"},
		{"redis-failover", "redis-replicated"},
		{"redis-failover", "redis-wait"},
		{"redis-failover-confirmed", "redis-wait"},
		{"etcd-holder-dies", "etcd"},
		{"etcd-holder-cut-off", "etcd"},
		{"etcd-elected-leader-frozen", "etcd-election"},
	} {
		t.Run(c.scenario+"/"+c.backend, func(t *testing.T) {
			sc, err := scenarios.Load(c.scenario)
			if err != nil {
				t.Fatal(err)
			}
			simulate(t, sc, c.backend)
		})
	}
}

// The first request after a failover must not use a connection to the dead server. Only a rare order of
// goroutines leads to that mistake, so the test needs many runs.
func TestFailoverInVirtualTimeDoesNotDependOnTheScheduler(t *testing.T) {
	sc, err := scenarios.Load("redis-failover")
	if err != nil {
		t.Fatal(err)
	}
	for range 300 {
		simulate(t, sc, "redis-replicated")
	}
}

// Servers that are down or frozen grant nothing, and then continue with their data.
func TestServersAreBackInVirtualTime(t *testing.T) {
	for _, c := range []struct{ fault, backend string }{
		{"kill", "redis-aof-always"},
		{"pause", "redis-aof-always"},
		{"kill", "etcd"},
		{"pause", "etcd"},
	} {
		t.Run(c.fault+"/"+c.backend, func(t *testing.T) {
			sc, err := scenarios.Parse("test.yaml", []byte(`
name: test
summary: The server is gone for a while
clients: [A, B]
ttl: 30s
steps:
  - {client: A, do: acquire}
  - {fault: `+c.fault+`, on: servers}
  - {client: B, do: acquire, within: 0s, queue: true, may_fail: true}
  - {client: A, do: check}
  - {heal: `+c.fault+`}
  - {await: B}
  - {client: B, do: acquire, within: 0s, refused: true}
  - {client: A, do: release}
  - {client: B, do: acquire}
  - {client: B, do: release}
expect:
  - {status: pass, properties: {mutex: held, lease: held}}
`))
			if err != nil {
				t.Fatal(err)
			}
			simulate(t, sc, c.backend)
		})
	}
}

// A lock becomes free although its holder has asked for it again in vain, or the release is lost.
func TestLocksBecomeFreeInVirtualTime(t *testing.T) {
	for _, c := range []struct{ name, backend, steps string }{
		{"asked again", "redis", `
  - {client: A, do: acquire, within: 0s, refused: true}
  - {client: A, do: release}
  - {client: B, do: acquire, within: 0.5 ttl}`},
		{"awaited for longer than a lease", "redis", `
  - {fault: kill, on: A}
  - {client: B, do: acquire, within: 3 ttl, queue: true}
  - {await: B}`},
		{"release lost", "etcd", `
  - {client: A, do: release}
  - {client: B, do: acquire, within: 3 ttl}
messages:
  - {fault: reset, client: A, do: release, to: etcd-1}`},
	} {
		t.Run(c.name, func(t *testing.T) {
			sc, err := scenarios.Parse("test.yaml", []byte(`
name: test
summary: B can acquire the lock after A
clients: [A, B]
ttl: 10s
expect:
  - {status: pass}
steps:
  - {client: A, do: acquire}`+c.steps))
			if err != nil {
				t.Fatal(err)
			}
			simulate(t, sc, c.backend)
		})
	}
}

// simulate runs a scenario in virtual time, and checks its expectations.
func simulate(t *testing.T, sc *scenarios.Scenario, backend string) {
	t.Helper()
	logging.Disable() // refused connections are the point
	o := virtualOf(t, backend)
	if err := CheckVirtual(sc, o.Spec); err != nil {
		t.Fatal(err)
	}
	played, err := Play(t.Context(), sc, o)
	if err != nil {
		t.Fatal(err)
	}
	r := played.Run
	for _, difference := range verdict.Unexpected(sc, r) {
		t.Error(difference)
	}
}

// virtualOf returns the options for a backend in virtual time.
func virtualOf(t *testing.T, backend string) Options {
	t.Helper()
	b, err := backends.Find(backend)
	if err != nil {
		t.Fatal(err)
	}
	return Options{Spec: Spec{Backend: b, Seed: 1}.Virtual(), Out: t.TempDir(), Player: player.Player{}}
}
