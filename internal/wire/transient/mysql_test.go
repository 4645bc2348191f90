package transient_test

import (
	"database/sql"
	"fmt"
	"sync"
	"testing"

	_ "github.com/go-sql-driver/mysql"

	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
)

func TestMySQLErrorsAreReal(t *testing.T) {
	t.Parallel()
	in, ctx := newInjector(t, start(t, "mariadb"), "mariadb"), t.Context()
	db := must(sql.Open("mysql", fmt.Sprintf("%s@tcp(%s)%s?multiStatements=true", in.User, in.Host, in.Path)))
	defer db.Close()
	client, rival := must(db.Conn(ctx)), must(db.Conn(ctx))
	defer client.Close()
	defer rival.Close()
	do := func(c *sql.Conn, statements string) { must(c.ExecContext(ctx, statements)) }
	do(rival, "CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 0), (2, 0)")

	deadlock := func(request func()) {
		// The server rolls back the smaller transaction, whichever closes the cycle.
		do(rival, "INSERT INTO t SELECT seq, 0 FROM seq_3_to_30")
		var blocked sync.WaitGroup
		blocked.Go(func() { do(rival, updateFirst) })
		request()
		blocked.Wait()
	}
	timeout := func(request func()) {
		do(client, "SET innodb_lock_wait_timeout = 0")
		request()
		do(client, "SET innodb_lock_wait_timeout = DEFAULT")
	}
	interrupt := func(request func()) {
		var blocked sync.WaitGroup
		blocked.Go(request)
		var id string
		serverstest.Eventually(t, "the client waits", func() bool {
			return rival.QueryRowContext(ctx, "SELECT id FROM information_schema.processlist WHERE state = 'Updating'").Scan(&id) == nil
		})
		do(rival, "KILL QUERY "+id)
		blocked.Wait()
	}
	for _, c := range []struct {
		name, code string
		provoke    trouble
	}{{"deadlock", "1213", deadlock}, {"lock-wait-timeout", "1205", timeout}, {"interrupted", "1317", interrupt}} {
		for request, values := range map[string][]any{updateSecond: nil, updateSecond + " AND n = ?": {0}} { // values need a prepared statement
			see := func(meet trouble) string {
				do(client, "BEGIN;"+updateFirst)
				do(rival, "BEGIN;"+updateSecond)
				var failure error
				meet(func() { _, failure = client.ExecContext(ctx, request, values...) })
				do(rival, "ROLLBACK")
				var open, sum int
				err := client.QueryRowContext(ctx, "SELECT @@in_transaction, (SELECT sum(n) FROM t)").Scan(&open, &sum)
				do(client, "ROLLBACK")
				return fmt.Sprintf("%v, in a transaction: %d, sum %d, %v", failure, open, sum, err)
			}
			compare(t, c.code, see(c.provoke), see(in.gives(c.name)))
		}
	}
}
