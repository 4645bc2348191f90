package run_test

import (
	"testing"

	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/scenarios"
)

// These scenarios depend on special support by the harness: clients of two backends
// on one server, a resource that survives a failover, delayed links between servers,
// a client that is refused a lock with another name, and steps that wait for a fault
// of the nemesis or for a new leader.
func TestScenariosOfClaims(t *testing.T) {
	serverstest.Long(t)
	cache := servers.NewCache()
	t.Cleanup(func() {
		if err := cache.Close(); err != nil {
			t.Error(err)
		}
	})
	for _, c := range []struct{ scenario, backend string }{
		{"redis-failover", "redis-replicated"},
		{"redis-get-then-delete", "redis-get-del"},
		{"pooler-leaks-lock", "pgbouncer-transaction-session"},
		{"lock-names-collide", "postgres-session-hashtext"},
		{"postgres-failover", "postgres-replicated-xact"},
		{"redlock-frozen-during-acquire", "redlock"},
		{"etcd-leader-unheard", "etcd"},
		{"redis-cluster-failover", "redis-cluster"},
		{"redis-cluster-failover-replicated", "redis-cluster"},
		{"postgres-synchronous-failover", "postgres-synchronous-lease"},
	} {
		t.Run(c.scenario, func(t *testing.T) {
			sc, err := scenarios.Load(c.scenario)
			if err != nil {
				t.Fatal(err)
			}
			o := options(t, c.backend)
			o.TTL, o.Cache = 0, cache
			r, _ := runOnce(t, sc, o)
			of := verdict.SubjectOf(r)
			for property, want := range sc.Expected(of) {
				if got := string(r.Verdict(property)); got != want {
					t.Errorf("%s is %s, want %s", property, got, want)
				}
			}
			if want := sc.ExpectedStatus(of); want != "" && string(r.Status) != want || len(r.Reasons) > 0 {
				t.Errorf("%s, want %s: %v", r.Status, want, r.Reasons)
			}
		})
	}
}
