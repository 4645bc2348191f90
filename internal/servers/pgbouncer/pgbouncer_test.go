package pgbouncer

import (
	"testing"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
)

func TestMain(m *testing.M) { serverstest.Main(m) }

func TestPgbouncer(t *testing.T) {
	serverstest.Need(t, "postgres")
	serverstest.Need(t, "pgbouncer")
	l := serverstest.NewLocal(t, nil)
	nodes := serverstest.Start(t, l, []backends.Server{
		{Name: "pgbouncer", Software: "pgbouncer", Options: map[string]string{"server": "postgres", "pool_mode": "transaction", "default_pool_size": "1"}},
		{Name: "postgres", Software: "postgres"},
	})
	url := nodes[0].Endpoint().URL
	sessions := func() (pids []string) {
		t.Helper()
		for range 2 {
			var pid string
			c := serverstest.PostgresConn(t, url+"&default_query_exec_mode=simple_protocol")
			if err := c.QueryRow(t.Context(), "select pg_backend_pid()::text").Scan(&pid); err != nil {
				t.Fatal(err)
			}
			pids = append(pids, pid)
		}
		return pids
	}
	if p := sessions(); p[0] != p[1] {
		t.Errorf("two clients have the sessions %v, want the same: the pool has one", p)
	}
	for _, keep := range []bool{true, false} {
		if err := nodes[0].Restart(t.Context(), keep); err != nil {
			t.Fatal(err)
		}
		sessions()
	}
	// It returns to a database that was down meanwhile.
	if err := nodes[1].Restart(t.Context(), true); err != nil {
		t.Fatal(err)
	}
	if err := nodes[0].Restart(t.Context(), true); err != nil {
		t.Fatal(err)
	}
	sessions()
}
