package postgres

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
)

func TestMain(m *testing.M) { serverstest.Main(m) }

func TestPostgres(t *testing.T) {
	serverstest.Need(t, "postgres")
	l := serverstest.NewLocal(t, nil)
	began := time.Now()
	n := serverstest.Start(t, l, serverstest.One("postgres", "max_connections", "17", "application_name", `it's \ quoted`))[0]
	t.Logf("the first with its initdb: %v", time.Since(began).Round(time.Millisecond))
	c := serverstest.PostgresConn(t, n.Endpoint().URL)
	for setting, want := range map[string]string{
		"max_connections": "17", "fsync": "off", "data_directory": filepath.Join(l.DataDir(), n.Name()), "listen_addresses": "127.0.0.1",
	} {
		var got string
		if err := c.QueryRow(t.Context(), "select current_setting($1)", setting).Scan(&got); err != nil || got != want {
			t.Errorf("%s is %q (%v), want %q", setting, got, err, want)
		}
	}
	if got := serverstest.PIDs(t, n); len(got) < 3 {
		t.Errorf("PIDs = %v, want the server's children too", got)
	}
	c.Close(t.Context())

	lines, err := n.Program().(*postgres).pidLines()
	if err != nil {
		t.Fatal(err)
	}
	segment := strings.Fields(lines[6])[1]
	if all := serverstest.SharedMemory(t); len(all) > 0 && !slices.Contains(all, segment) {
		t.Fatalf("segment %s is not among %v", segment, all)
	}
	serverstest.Lifecycle(t, l, n, func(url string) error {
		_, err := serverstest.PostgresConn(t, url).Exec(t.Context(), "create table if not exists k ()")
		return err
	}, func(url string) (bool, error) {
		var ok bool
		err := serverstest.PostgresConn(t, url).QueryRow(t.Context(), "select to_regclass('k') is not null").Scan(&ok)
		return ok, err
	}, true)
	if slices.Contains(serverstest.SharedMemory(t), segment) {
		t.Errorf("segment %s of shared memory was left behind", segment)
	}
}

func TestPostgresWantsThePassword(t *testing.T) {
	serverstest.Need(t, "postgres")
	l := serverstest.NewLocal(t, nil)
	n := serverstest.Start(t, l, serverstest.One("postgres"))[0]
	p := n.Program().(*postgres)
	if c, err := pgx.Connect(t.Context(), strings.Replace(n.Endpoint().URL, p.password, "guess", 1)); err == nil {
		c.Close(t.Context())
		t.Error("a wrong password was accepted")
	}
}

func TestPostgresTemplateIsMadeOnce(t *testing.T) {
	serverstest.Need(t, "postgres")
	cache := servers.NewCache()
	t.Cleanup(func() {
		if err := cache.Close(); err != nil {
			t.Error(err)
		}
	})
	t.Setenv(servers.TemplatesVariable, "")
	wantOneTemplate(t, cache)
}

func TestPostgresTemplateIsShared(t *testing.T) {
	serverstest.Need(t, "postgres")
	t.Setenv(servers.TemplatesVariable, t.TempDir())
	wantOneTemplate(t, nil)
}

// wantOneTemplate starts three servers, one after another, and checks that initdb ran only once.
func wantOneTemplate(t *testing.T, cache *servers.Cache) {
	t.Helper()
	passwords := map[string]bool{} // initdb gets a new one each time
	for range 3 {
		l, err := servers.NewLocal(servers.Options{Dir: t.TempDir(), Cache: cache})
		if err != nil {
			t.Fatal(err)
		}
		passwords[serverstest.Start(t, l, serverstest.One("postgres"))[0].Program().(*postgres).password] = true
		if err := l.Close(); err != nil {
			t.Error(err)
		}
	}
	if len(passwords) != 1 {
		t.Errorf("initdb ran %d times", len(passwords))
	}
}

func TestPostgresStandby(t *testing.T) {
	serverstest.Need(t, "postgres")
	l := serverstest.NewLocal(t, nil)
	nodes := serverstest.Start(t, l, []backends.Server{
		{Name: "postgres-1", Software: "postgres"},
		{Name: "postgres-2", Software: "postgres-standby", Options: map[string]string{"primary": "postgres-1"}},
	})
	serverstest.Failover(t, nodes, func(url string) error {
		_, err := serverstest.PostgresConn(t, url).Exec(t.Context(), "create table if not exists k ()")
		return err
	}, func(url string) (bool, error) {
		var ok bool
		err := serverstest.PostgresConn(t, url).QueryRow(t.Context(), "select to_regclass('k') is not null").Scan(&ok)
		return ok, err
	})
}

func TestSessionsAreEnded(t *testing.T) {
	serverstest.Need(t, "postgres")
	l := serverstest.NewLocal(t, nil)
	n := serverstest.Start(t, l, serverstest.One("postgres"))[0]
	a := serverstest.PostgresConn(t, n.Endpoint().URL+"&application_name=A")
	b := serverstest.PostgresConn(t, n.Endpoint().URL+"&application_name=B")
	pids, err := n.EndSessions(t.Context(), "A")
	if err != nil || len(pids) != 1 || pids[0] != int(a.PgConn().PID()) {
		t.Fatalf("ended %v, %v; want %d", pids, err, a.PgConn().PID())
	}
	if err := a.Ping(t.Context()); err == nil {
		t.Error("the session of A lives")
	}
	if err := b.Ping(t.Context()); err != nil {
		t.Errorf("the session of B: %v", err)
	}
}
