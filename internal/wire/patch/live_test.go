package patch_test

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	_ "github.com/go-sql-driver/mysql"
	_ "github.com/jackc/pgx/v5/stdlib"

	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/traffic"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	_ "github.com/lockcheck/lockcheck/internal/servers/all"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/internal/wire/patch"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
)

func TestMain(m *testing.M) { serverstest.Main(m) }

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// client is one session behind a patcher, and a second one that looks at the server directly.
type client struct {
	*testing.T
	traffic       *traffic.Traffic
	conn, witness *sql.Conn
	isMySQL       bool
	isPrepared    bool // the driver prepares each statement
	statements    map[string]*sql.Stmt
}

// eachDriver runs the tests with each way in which a driver sends statements.
func eachDriver(t *testing.T, tests map[string]func(*client)) {
	if testing.Short() {
		t.Skip("needs servers")
	}
	for software, modes := range map[string][]string{
		"postgres": {"simple_protocol", "exec", "cache_statement", "describe_exec"},
		"mariadb":  {"text", "prepared"},
		"mysql":    {"text", "prepared"},
	} {
		t.Run(software, func(t *testing.T) {
			t.Parallel()
			serverstest.Need(t, software)
			server := serverstest.Start(t, serverstest.NewLocal(t, nil), serverstest.One(software))[0]
			for _, mode := range modes {
				for name, test := range tests {
					t.Run(mode+"/"+name, func(t *testing.T) { test(newClient(t, server.Endpoint().URL, mode)) })
				}
			}
		})
	}
}

func newClient(t *testing.T, address, mode string) *client {
	direct := must(url.Parse(address))
	c := &client{T: t, isMySQL: !strings.HasPrefix(direct.Scheme, "postgres"), isPrepared: mode == "prepared", statements: map[string]*sql.Stmt{}}
	c.traffic = traffic.New([]string{"A", "B"}, func(text string) string { return text }, func(c servicelog.Call) *servicelog.Call { return &c })
	mesh := must(proxy.NewMesh())
	t.Cleanup(func() { mesh.Close() })
	mesh.Tap(c.traffic.Tap)
	proxied := *direct
	proxied.Host = must(mesh.Listen("A", "db", direct.Host))
	c.witness = c.connect(direct, mode)
	for _, statement := range []string{
		"DROP TABLE IF EXISTS seats, shows",
		"CREATE TABLE shows (id int PRIMARY KEY, state varchar(9))", "INSERT INTO shows VALUES (1, 'new'), (2, 'new')",
		"CREATE TABLE seats (show_id int, row_no int)",
	} {
		must(c.witness.ExecContext(t.Context(), statement))
	}
	c.conn = c.connect(&proxied, mode)
	return c
}

func (c *client) connect(u *url.URL, mode string) *sql.Conn {
	name := fmt.Sprintf("postgres://%s@%s%s?sslmode=disable&default_query_exec_mode=%s", u.User, u.Host, u.Path, mode)
	kind := "pgx"
	if c.isMySQL {
		name = fmt.Sprintf("%s@tcp(%s)%s?interpolateParams=true", u.User, u.Host, u.Path)
		kind = "mysql"
	}
	db := must(sql.Open(kind, name))
	conn := must(db.Conn(c.Context()))
	c.Cleanup(func() {
		conn.Close()
		db.Close()
	})
	return conn
}

// run sends a statement. A prepared statement is used again, as drivers with a cache do.
func (c *client) run(statement string, values ...any) error {
	if c.isMySQL {
		statement = strings.NewReplacer("$1", "?", "$2", "?").Replace(statement)
	}
	if !c.isPrepared || values == nil {
		_, err := c.conn.ExecContext(c.Context(), statement, values...)
		return err
	}
	if c.statements[statement] == nil {
		c.statements[statement] = must(c.conn.PrepareContext(c.Context(), statement))
	}
	_, err := c.statements[statement].Exec(values...)
	return err
}

func (c *client) do(statement string, values ...any) {
	c.Helper()
	if err := c.run(statement, values...); err != nil {
		c.Fatalf("%s: %v", statement, err)
	}
}

// apply sends a statement once, and then makes a rule for it, in a request that has just begun.
func (c *client) apply(rule patch.Rule, statement string, values ...any) {
	c.do(statement, values...)
	rule.Server = "db"
	rule.Form = c.traffic.Calls(true).Last().Form
	c.traffic.Patcher.Apply([]patch.Rule{rule})
	c.traffic.Patcher.BeginRequest("A")
}

func (c *client) endRequest(commit bool) {
	patient, cancel := context.WithTimeout(c.Context(), 20*time.Second)
	defer cancel()
	c.traffic.Patcher.EndRequest(patient, "A", commit)
	if patient.Err() != nil {
		c.Error("the end of the request got no reply")
	}
}

func (c *client) remove() patch.Report { return c.traffic.Patcher.Remove(c.Context()) }

func (c *client) ask(conn *sql.Conn, query string) (answer string) {
	c.Helper()
	if err := conn.QueryRowContext(c.Context(), query).Scan(&answer); err != nil {
		c.Fatalf("%s: %v", query, err)
	}
	return answer
}

func (c *client) want(query, answer string) {
	c.Helper()
	if got := c.ask(c.witness, query); got != answer {
		c.Errorf("%s gives %s, want %s", query, got, answer)
	}
}

func (c *client) wantFreeShows(n string) {
	c.Helper()
	c.want("SELECT count(*) FROM (SELECT 1 FROM shows FOR UPDATE SKIP LOCKED) free", n)
}

const (
	readShow   = "SELECT state FROM shows WHERE id = $1"
	countSeats = "SELECT count(*) FROM seats WHERE row_no = $1 AND show_id = $2"
	sellOut    = "UPDATE shows SET state = $1 WHERE id = $2"
	firstState = "SELECT state FROM shows WHERE id = 1"
)

func TestRulesOnRealServers(t *testing.T) {
	eachDriver(t, map[string]func(*client){
		"a row lock lasts until the request ends, and leaves nothing": locksRow,
		"the client's own transactions join the request's":            joinsTransactions,
		"a transaction ends after its last statement":                 endsAfterWrite,
		"a transaction that only reads gets no lock":                  sparesReaders,
		"a request without an answer is rolled back":                  rollsBack,
		"a client that quits before its answer commits":               commitsBeforeQuit,
		"a lock ahead takes its key from the statement":               locksParent,
		"a condition that changes no row gives an error":              refusesLoser,
		"a rejected change leaves the connection usable":              survivesRejection,
		"a lock with a release is taken once":                         releasesLock,
		"no transaction begins outside a request":                     needsRequest,
	})
}

func locksRow(c *client) {
	c.apply(patch.Rule{Begins: true, Locks: "FOR UPDATE"}, readShow, 1)
	c.do(readShow, 1)
	c.wantFreeShows("1")
	if c.traffic.Calls(true).Last().InTransaction && !c.isMySQL {
		c.Error("the client has learnt of the transaction")
	}
	c.do(sellOut, "full", 1)
	c.want(firstState, "new")
	c.endRequest(true)
	c.want(firstState, "full")
	if report := c.remove(); report != (patch.Report{Matches: 1}) {
		c.Errorf("the report is %+v", report)
	}
	c.do("BEGIN")
	c.do(readShow, 1)
	c.wantFreeShows("2")
	c.do("COMMIT")
	if !c.isMySQL && c.ask(c.conn, "SELECT count(*) FROM pg_prepared_statements WHERE name LIKE 'lockcheck%'") != "0" {
		c.Error("a prepared statement is left")
	}
}

func joinsTransactions(c *client) {
	c.apply(patch.Rule{Begins: true, Locks: "FOR UPDATE"}, readShow, 1)
	c.do("START TRANSACTION READ ONLY")
	c.do(readShow, 1)
	c.do("COMMIT")
	c.do("BEGIN")
	c.do(sellOut, "full", 1)
	c.do("COMMIT")
	begin, end := "BEGIN", "SELECT 1"
	if c.isMySQL {
		begin, end = "SET autocommit=0", "SET autocommit=1"
	}
	c.do(begin)
	c.do(sellOut, "undone", 1)
	c.do("ROLLBACK")
	c.do(end)
	c.wantFreeShows("1")
	c.endRequest(true)
	c.wantFreeShows("2")
	c.want(firstState, "full")
}

func endsAfterWrite(c *client) {
	c.do(sellOut, "new", 1)
	write := c.traffic.Calls(true).Last().Form
	c.apply(patch.Rule{Begins: true, Until: []uint32{write}, Locks: "FOR UPDATE"}, readShow, 1)
	c.do(readShow, 1)
	c.do("BEGIN")
	c.do(sellOut, "full", 1)
	c.do(countSeats, 1, 1)
	c.do("COMMIT")
	c.want(firstState, "new")
	c.do(countSeats, 1, 1)
	c.want(firstState, "full")
	c.wantFreeShows("2")
	c.do(sellOut, "late", 1)
	c.want(firstState, "late")
}

func sparesReaders(c *client) {
	c.apply(patch.Rule{Locks: "FOR UPDATE"}, readShow, 1)
	c.do("START TRANSACTION READ ONLY")
	c.do(readShow, 1)
	c.do("COMMIT")
	c.do("BEGIN")
	c.do(readShow, 1)
	c.wantFreeShows("1")
	c.do("COMMIT")
}

func rollsBack(c *client) {
	c.apply(patch.Rule{Begins: true, Locks: "FOR UPDATE"}, readShow, 1)
	c.do(readShow, 1)
	c.do(sellOut, "full", 1)
	c.endRequest(false)
	c.wantFreeShows("2")
	c.want(firstState, "new")
}

func commitsBeforeQuit(c *client) {
	c.apply(patch.Rule{Begins: true, Locks: "FOR UPDATE"}, readShow, 1)
	c.do(readShow, 1)
	c.do(sellOut, "full", 1)
	_ = c.conn.Raw(func(any) error { return driver.ErrBadConn }) // the pool closes such a connection
	c.endRequest(true)
	serverstest.Eventually(c.T, "the write is committed", func() bool { return c.ask(c.witness, firstState) == "full" })
}

func locksParent(c *client) {
	rule := patch.Rule{Begins: true, Before: "SELECT 1 FROM shows WHERE id = {key} FOR UPDATE", KeyColumn: "show_id"}
	if c.isMySQL {
		rule.Before = "DO (" + rule.Before + ")"
	}
	c.apply(rule, countSeats, 1, 2)
	c.do(countSeats, 1, 2)
	if c.isPrepared {
		if report := c.remove(); report.Obstacle == "" {
			c.Error("the lock is missing, and the report does not say so")
		}
		return
	}
	c.want("SELECT id FROM shows FOR UPDATE SKIP LOCKED", "1")
	c.wantFreeShows("1")
	c.remove()
	c.wantFreeShows("2")
}

func refusesLoser(c *client) {
	c.apply(patch.Rule{Condition: "state = 'new'"}, sellOut, "old", 2)
	c.do(sellOut, "full", 1)
	if err := c.run(sellOut, "late", 1); err == nil || !strings.Contains(err.Error(), "changed no row") {
		c.Errorf("the second write gives %v", err)
	}
	c.want(firstState, "full")
	c.remove()
	c.do(sellOut, "late", 1)
	c.want(firstState, "late")
}

func survivesRejection(c *client) {
	c.apply(patch.Rule{Condition: "nonsense = 1"}, sellOut, "old", 2)
	for range 2 {
		if err := c.run(sellOut, "full", 1); err == nil || !strings.Contains(err.Error(), "nonsense") {
			c.Errorf("the write gives %v", err)
		}
	}
	if got := c.ask(c.conn, firstState); got != "new" {
		c.Errorf("the client reads %s", got)
	}
}

func releasesLock(c *client) {
	rule := patch.Rule{Before: "SELECT pg_advisory_lock(1)", After: "SELECT pg_advisory_unlock(1)"}
	held := "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'"
	if c.isMySQL {
		rule = patch.Rule{Before: "DO GET_LOCK('shows', 1)", After: "DO RELEASE_LOCK('shows')"}
		held = "SELECT 1 - IS_FREE_LOCK('shows')"
	}
	c.apply(rule, readShow, 1)
	c.do(readShow, 1)
	c.do(readShow, 2)
	c.want(held, "1")
	c.endRequest(true)
	c.want(held, "0")
}

func needsRequest(c *client) {
	c.apply(patch.Rule{Begins: true, Locks: "FOR UPDATE"}, readShow, 1)
	c.endRequest(true)
	c.do(readShow, 1)
	c.wantFreeShows("2")
	if report := c.remove(); report.Obstacle == "" {
		c.Error("the transaction is missing, and the report does not say so")
	}
}
