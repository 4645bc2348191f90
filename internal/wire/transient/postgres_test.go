package transient_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
)

const (
	updateFirst  = "UPDATE t SET n = n + 1 WHERE id = 1"
	updateSecond = "UPDATE t SET n = n + 1 WHERE id = 2"
)

func TestPostgresErrorsAreReal(t *testing.T) {
	t.Parallel()
	server := start(t, "postgres")
	in, ctx := newInjector(t, server, "postgres"), t.Context()
	client := serverstest.PostgresConn(t, in.String()).PgConn()
	rival := serverstest.PostgresConn(t, server.Endpoint().URL).PgConn()
	watcher := serverstest.PostgresConn(t, server.Endpoint().URL).PgConn()
	do := func(c *pgconn.PgConn, sql string) []*pgconn.Result { return must(c.Exec(ctx, sql).ReadAll()) }
	do(rival, "SET deadlock_timeout = '1h'; CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 0), (2, 0)")
	do(client, "SET deadlock_timeout = 1")

	deadlock := func(request func()) {
		var blocked sync.WaitGroup
		blocked.Go(func() { do(rival, "BEGIN;"+updateSecond+";"+updateFirst+"; ROLLBACK") })
		serverstest.Eventually(t, "the rival waits", func() bool { return len(do(watcher, "SELECT 1 FROM pg_locks WHERE NOT granted")[0].Rows) > 0 })
		request()
		blocked.Wait()
	}
	after := func(sql string) trouble {
		return func(request func()) {
			do(rival, sql)
			request()
			do(rival, "ROLLBACK")
		}
	}
	const (
		serializable = "BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT sum(n) FROM t;"
		touchSecond  = "UPDATE t SET n = n WHERE id = 2;"
		hurried      = "SET LOCAL statement_timeout = 200; "
	)
	senders := map[string]func(string) *pgconn.MultiResultReader{
		"simple": func(sql string) *pgconn.MultiResultReader { return client.Exec(ctx, sql) },
		"extended": func(sql string) *pgconn.MultiResultReader {
			var batch pgconn.Batch
			for one := range strings.SplitSeq(sql, "; ") {
				batch.ExecParams(one, nil, nil, nil, nil)
			}
			return client.ExecBatch(ctx, &batch)
		},
	}
	for _, c := range []struct {
		name, code, before, request string
		provoke                     trouble
	}{
		{"deadlock", "40P01", "BEGIN;" + updateFirst, updateSecond, deadlock},
		{"serialization-failure", "40001", serializable + updateFirst, updateSecond, after(touchSecond)},
		{"serialization-failure", "40001", serializable + updateFirst, "COMMIT", after(serializable + touchSecond + "COMMIT")},
		{"statement-timeout", "57014", "", hurried + updateSecond, after("BEGIN;" + touchSecond)},
		{"statement-timeout", "57014", "", "BEGIN; SET LOCAL application_name = 'a;b'; " + hurried + updateSecond + "; COMMIT", after("BEGIN;" + touchSecond)},
		{"statement-timeout", "57014", "", hurried + "SELECT pg_advisory_lock(1)", after("BEGIN; SELECT pg_advisory_xact_lock(1)")},
	} {
		for way, send := range senders {
			ask := func(sql string) (seen string) {
				results, err := send(sql).ReadAll()
				for _, r := range results {
					if r.Err == nil {
						seen += fmt.Sprintf("%s %s, ", r.CommandTag, r.Rows)
					}
				}
				return fmt.Sprintf("%s%v, state %c; ", seen, err, client.TxStatus())
			}
			see := func(meet trouble) (seen string) {
				do(client, c.before)
				meet(func() { seen = ask(c.request) })
				return way + ": " + seen + ask("SELECT 2") + ask("COMMIT") + ask("SELECT sum(n) FROM t")
			}
			compare(t, c.code, see(c.provoke), see(in.gives(c.name)))
		}
	}
}
