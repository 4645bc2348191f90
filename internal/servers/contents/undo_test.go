package contents

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
)

// client runs statements or commands with "; " between them, and returns their answers.
type client func(statements string) (string, error)

func (c client) run(t *testing.T, statements string) string {
	t.Helper()
	answers, err := c(statements)
	must(t, err)
	return answers
}

// connect opens one session.
func connect(t *testing.T, e backends.Endpoint) client {
	ctx := t.Context()
	switch e.Software {
	case "postgres":
		conn := serverstest.PostgresConn(t, e.URL)
		return func(statements string) (answers string, err error) {
			results, err := conn.PgConn().Exec(ctx, statements).ReadAll()
			for _, result := range results {
				for _, row := range result.Rows {
					answers += fmt.Sprintf("%s", row)
				}
			}
			return answers, err
		}
	case "redis":
		c := serverstest.RedisClient(t, e.URL+"/3")
		return func(commands string) (answers string, err error) {
			for command := range strings.SplitSeq(commands, "; ") {
				var args []any
				for word := range strings.FieldsSeq(command) {
					args = append(args, word)
				}
				answer, failure := c.Do(ctx, args...).Result()
				answers, err = answers+fmt.Sprint(answer, " "), errors.Join(err, failure)
			}
			return answers, err
		}
	}
	u, err := url.Parse(e.URL)
	must(t, err)
	db, err := sql.Open("mysql", fmt.Sprintf("%s@tcp(%s)%s?multiStatements=true", u.User, u.Host, u.Path))
	must(t, err)
	t.Cleanup(func() { db.Close() })
	return func(statements string) (answers string, err error) {
		rows, err := db.QueryContext(ctx, statements)
		if err != nil {
			return "", err
		}
		defer rows.Close()
		for more := true; more; more = rows.NextResultSet() {
			for rows.Next() {
				columns, _ := rows.Columns()
				values, into := make([][]byte, len(columns)), make([]any, len(columns))
				for i := range into {
					into[i] = &values[i]
				}
				err = errors.Join(err, rows.Scan(into...))
				answers += fmt.Sprintf("%s", values)
			}
		}
		return answers, errors.Join(err, rows.Err())
	}
}

func follow(t *testing.T, e backends.Endpoint) *Data {
	t.Helper()
	d, err := Open(t.Context(), []backends.Endpoint{e})
	t.Cleanup(func() { must(t, d.Close()) })
	must(t, err)
	return d
}

func everything(Change) bool { return true }

// eachSQL runs a test on a new server of each kind.
func eachSQL(t *testing.T, test func(*testing.T, backends.Endpoint)) {
	for _, software := range []string{"postgres", "mariadb", "mysql"} {
		t.Run(software, func(t *testing.T) { test(t, start(t, software)) })
	}
}

// hardCase is a change that is hard to see or to undo. missed says that only the proof finds it, the first time.
type hardCase struct {
	name, setup, change, read, want string
	missed                          bool
}

// tryCases makes and undoes each change three times, with a proof only the first time.
func tryCases(t *testing.T, e backends.Endpoint, cases ...hardCase) {
	c := connect(t, e)
	for _, x := range cases {
		c.run(t, x.setup)
	}
	d := follow(t, e)
	for _, x := range cases {
		t.Run(x.name, func(t *testing.T) {
			before := c.run(t, x.read)
			for round := range 3 {
				if c.run(t, x.change); round == 0 {
					if missed, err := d.Prove(t.Context()); missed != x.missed || err != nil {
						t.Fatalf("the proof gives %v, %v", missed, err)
					}
				}
				if got := summary(t, d); got != x.want {
					t.Errorf("round %d: the changes are %q, want %q", round, got, x.want)
				}
				must(t, d.Undo(t.Context(), everything))
				if after, left := c.run(t, x.read), summary(t, d); after != before || left != "" {
					t.Fatalf("round %d: %s became %s, with the changes %q", round, before, after, left)
				}
			}
			if missed, err := d.Prove(t.Context()); missed || err != nil {
				t.Errorf("the last proof gives %v, %v", missed, err)
			}
		})
	}
}

func TestHardCasesOfMariaDB(t *testing.T) {
	cases := []hardCase{
		{
			name: "cascades",
			setup: `CREATE TABLE carts (id int PRIMARY KEY); INSERT INTO carts VALUES (1), (2);
				CREATE TABLE items (cart int PRIMARY KEY, FOREIGN KEY (cart) REFERENCES carts (id) ON DELETE CASCADE); INSERT INTO items VALUES (1)`,
			change: "DELETE FROM carts WHERE id = 1; INSERT INTO carts VALUES (3)", read: "SELECT * FROM items", want: "+carts -carts -items",
		},
		{
			name: "on update",
			setup: `CREATE TABLE users (id int PRIMARY KEY, name varchar(9) UNIQUE); INSERT INTO users VALUES (1, 'a');
				CREATE TABLE posts (id int PRIMARY KEY, author varchar(9), FOREIGN KEY (author) REFERENCES users (name) ON UPDATE CASCADE); INSERT INTO posts VALUES (1, 'a')`,
			change: "UPDATE users SET name = 'b'", read: "SELECT * FROM posts", want: "~posts ~users",
		},
		{
			name: "truncate", setup: "CREATE TABLE basket (n int); INSERT INTO basket VALUES (1), (1)",
			change: "INSERT INTO basket VALUES (2); TRUNCATE basket", read: "SELECT * FROM basket", want: "-basket -basket",
		},
		{
			name: "created anew", setup: "CREATE TABLE report (n int PRIMARY KEY); INSERT INTO report VALUES (1)",
			change: "DROP TABLE report; CREATE TABLE report (n int PRIMARY KEY); INSERT INTO report VALUES (2)", read: "SELECT * FROM report", want: "+report -report",
		},
		{
			name: "floats",
			setup: `CREATE TABLE places (id int PRIMARY KEY, n int, v float, w float(9, 6));
				INSERT INTO places VALUES (1, 0, 48.856613, 48.856613), (2, 0, 3.4028234e38, 0), (3, 0, 1.2345678e-38, NULL)`,
			change: "UPDATE places SET n = 1", read: "SELECT v + 0e0, w + 0e0 FROM places", want: "~places ~places ~places",
		},
		{
			name:   "last digit of a float, seen only by the checksum",
			setup:  "CREATE TABLE spots (id int, v float); INSERT INTO spots VALUES (1, 48.856613)",
			change: "DROP TABLE spots; CREATE TABLE spots (id int, v float); INSERT INTO spots VALUES (1, 48.856617)",
			read:   "SELECT v + 0e0 FROM spots", want: "~spots",
		},
		{
			name: "MyISAM", setup: "CREATE TABLE search (id int PRIMARY KEY) ENGINE MyISAM",
			change: "INSERT INTO search VALUES (1); BEGIN; INSERT INTO search VALUES (2); ROLLBACK", read: "SELECT * FROM search", want: "+search +search",
		},
		{
			name: "triggers",
			setup: `CREATE TABLE notes (id int PRIMARY KEY, body text); INSERT INTO notes VALUES (1, 'old');
				CREATE TRIGGER second BEFORE INSERT ON notes FOR EACH ROW BEGIN SET NEW.body = concat(NEW.body, 'b'); END;
				CREATE TRIGGER first BEFORE INSERT ON notes FOR EACH ROW PRECEDES second SET NEW.body = 'it''s é';
				CREATE TRIGGER keep BEFORE DELETE ON notes FOR EACH ROW SIGNAL SQLSTATE '45000'`,
			change: "INSERT INTO notes VALUES (2, ''); UPDATE notes SET body = '' WHERE id = 1 AND (SELECT * FROM (SELECT max(body = 'it''s éb') FROM notes) n)",
			read:   "SELECT * FROM notes", want: "+notes ~notes",
		},
		{
			name: "neighbouring keys", setup: "CREATE TABLE big (id bigint, name varchar(9) CHARSET latin1, doc json, PRIMARY KEY (id, name)); INSERT INTO big VALUES (9007199254740992, 'é', '[1]'), (9007199254740993, 'é', '[2]')",
			change: "UPDATE big SET doc = '{}' WHERE id = 9007199254740993", read: "SELECT * FROM big", want: "~big",
		},
	}
	t.Run("mysql", func(t *testing.T) { tryCases(t, start(t, "mysql"), cases...) })
	t.Run("mariadb", func(t *testing.T) {
		tryCases(t, start(t, "mariadb"), append(cases, hardCase{
			name: "versioned", setup: "CREATE TABLE accounts (id int PRIMARY KEY, balance int) WITH SYSTEM VERSIONING; INSERT INTO accounts VALUES (1, 100)",
			change: "UPDATE accounts SET balance = 5", read: "SELECT * FROM accounts", want: "~accounts",
		})...)
	})
}

func TestHardCasesOfPostgres(t *testing.T) {
	tryCases(t, start(t, "postgres"), hardCase{
		name: "published", setup: "CREATE TABLE visits (note text); INSERT INTO visits VALUES ('a'); CREATE PUBLICATION changes FOR TABLE visits",
		change: "INSERT INTO visits VALUES ('a'), ('a')", read: "SELECT * FROM visits; SELECT relreplident FROM pg_class WHERE relname = 'visits'", want: "+visits +visits",
	}, hardCase{
		name: "rewritten", setup: "CREATE TABLE heap (n int); CREATE INDEX sorted ON heap (n); INSERT INTO heap VALUES (2)",
		change: "INSERT INTO heap VALUES (1); CLUSTER heap USING sorted", read: "SELECT * FROM heap", want: "+heap",
	}, hardCase{
		name: "two nulls", setup: "CREATE TABLE docs (id int PRIMARY KEY, doc json); INSERT INTO docs VALUES (1, NULL)",
		change: "UPDATE docs SET doc = 'null'", read: "SELECT doc IS NULL FROM docs",
	})
}

func TestHardCasesOfRedis(t *testing.T) {
	tryCases(t, start(t, "redis"), hardCase{
		name: "read by a group", setup: "XADD tasks 1-1 kind mail; XGROUP CREATE tasks desk 0; XGROUP CREATECONSUMER tasks desk clerk",
		change: "XREADGROUP GROUP desk clerk STREAMS tasks >", read: "XPENDING tasks desk - + 9", missed: true,
	}, hardCase{
		name: "acknowledged", setup: "XADD mails 1-1 to ada; XGROUP CREATE mails desk 0; XREADGROUP GROUP desk clerk STREAMS mails >",
		change: "XACK mails desk 1-1", read: "XPENDING mails desk", want: "-mails", missed: true,
	}, hardCase{
		name: "rotated", setup: "RPUSH ring a b", change: "RPOPLPUSH ring ring", read: "LRANGE ring 0 -1",
	}, hardCase{
		name: "expiry", setup: "SET plan 1 EX 1000", change: "EXPIRE plan 1001", read: "GET plan", want: "~plan(expires)",
	}, hardCase{
		name: "persisted", setup: "SET trial 1 EX 1000", change: "PERSIST trial", read: "EXPIRE trial 1 NX", want: "~trial",
	})
	tryCases(t, start(t, "redis"), hardCase{name: "flushed", setup: "SET pending 70 EX 1000", change: "FLUSHDB", read: "GET pending", want: "-pending", missed: true})
}

func TestFieldsOfAHashExpireOnTheirOwn(t *testing.T) {
	valkey, err := servers.Locate("", "valkey-server") // Debian's Redis is older than 7.4
	if err != nil {
		t.Skip("needs valkey-server:", err)
	}
	e := serverstest.Start(t, serverstest.NewLocal(t, map[string]string{"redis": valkey}), serverstest.One("redis"))[0].Endpoint()
	c := connect(t, e)
	c.run(t, "HSET locks old x; HEXPIRE locks 1000 FIELDS 1 old")
	d := follow(t, e)
	c.run(t, "HSET locks job me total 5; HEXPIRE locks 60 FIELDS 1 job; HEXPIRE locks 5000 FIELDS 1 old")
	for _, step := range []struct {
		which func(Change) bool
		want  string
	}{
		{func(Change) bool { return false }, "+locks +locks(expires) ~locks(expires)"},
		{func(c Change) bool { return c.Expires && c.Left <= time.Minute }, "+locks ~locks(expires)"},
		{everything, ""},
	} {
		if must(t, d.Undo(t.Context(), step.which)); summary(t, d) != step.want {
			t.Errorf("the changes are %q, want %q", summary(t, d), step.want)
		}
	}
	if got := c.run(t, "HGETALL locks; HEXPIRE locks 1001 LT FIELDS 1 old"); !strings.HasSuffix(got, "[0] ") {
		t.Errorf("the old expiry is not back: %s", got)
	}
}

func TestWhatCannotBeRestoredIsNamed(t *testing.T) {
	e := start(t, "postgres")
	c := connect(t, e)
	c.run(t, `CREATE TABLE sales (id int PRIMARY KEY, n int); INSERT INTO sales VALUES (1, 1); CREATE MATERIALIZED VIEW totals AS SELECT random();
		CREATE AGGREGATE total (int) (SFUNC = int4pl, STYPE = int); SELECT lo_from_bytea(7000, 'a');
		CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.n = txid_current(); RETURN NEW; END';
		CREATE TRIGGER stamp BEFORE INSERT ON sales FOR EACH ROW EXECUTE FUNCTION stamp(); ALTER TABLE sales ENABLE ALWAYS TRIGGER stamp`)
	d := follow(t, e)
	c.run(t, "SELECT lo_from_bytea(0, 'a new one')")
	_, err := d.Prove(t.Context())
	must(t, err)
	for change, want := range map[string]string{
		"REFRESH MATERIALIZED VIEW totals": "the materialized view totals",
		"SELECT lo_put(7000, 0, 'b')":      "a large object",
		"DROP AGGREGATE total (int)":       "the aggregate public.total(integer) was dropped",
		"UPDATE sales SET n = 0":           "the table sales",
	} {
		c.run(t, change)
		_, failure := d.Prove(t.Context())
		if err := errors.Join(failure, d.Undo(t.Context(), everything)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want an error about %s", change, err, want)
		}
		must(t, d.Mark(t.Context()))
	}
}

func TestTimersDisturbNeitherProofNorUndo(t *testing.T) {
	test := func(t *testing.T, e backends.Endpoint, setup, tick, change, read string) {
		c, timer := connect(t, e), connect(t, e)
		c.run(t, setup)
		d, before := follow(t, e), c.run(t, read)
		ctx, stop := context.WithCancel(t.Context())
		var ticking sync.WaitGroup
		defer ticking.Wait()
		defer stop()
		ticking.Go(func() {
			for ctx.Err() == nil {
				for statement := range strings.SplitSeq(tick, "; ") {
					_, _ = timer(statement) // the test may end meanwhile
				}
			}
		})
		for range 10 {
			c.run(t, change)
			missed, err := d.Prove(ctx)
			if must(t, err, d.Undo(ctx, everything)); missed || c.run(t, read) != before {
				t.Fatalf("missed is %v, and %s became %s", missed, before, c.run(t, read))
			}
		}
	}
	eachSQL(t, func(t *testing.T, e backends.Endpoint) {
		// The timer writes one table with a key and two without. The change is to a row that the timer leaves alone.
		const (
			setup = `CREATE TABLE keyed (id int PRIMARY KEY, n int); INSERT INTO keyed VALUES (1, 0), (2, 0);
				CREATE TABLE keyless1 (n int); INSERT INTO keyless1 VALUES (0);
				CREATE TABLE keyless2 (n int); INSERT INTO keyless2 VALUES (0)`
			tick   = "UPDATE keyed SET n = n + 1 WHERE id = 1; UPDATE keyless1 SET n = n + 1; UPDATE keyless2 SET n = n + 1"
			change = "UPDATE keyed SET n = 5 WHERE id = 2"
			read   = "SELECT n FROM keyed WHERE id = 2; SELECT count(*) FROM keyless1, keyless2"
		)
		test(t, e, setup, tick, change, read)
		if e.Software != "postgres" { // Undo retries after a deadlock, so only the server's count shows one
			if got := connect(t, e).run(t, "SELECT count FROM information_schema.innodb_metrics WHERE name = 'lock_deadlocks'"); got != "[0]" {
				t.Errorf("the server counted %s deadlocks", got)
			}
		}
	})
	test(t, start(t, "redis"), "SET n 0", "INCR beat; SET alive 1", "INCR n", "GET n")
}

func TestManyRows(t *testing.T) {
	eachSQL(t, func(t *testing.T, e backends.Endpoint) {
		const rows = 2000 // more than one statement takes
		var values []string
		for n := range rows {
			values = append(values, fmt.Sprintf("(%d, 0)", n))
		}
		c := connect(t, e)
		c.run(t, "CREATE TABLE keyed (id int PRIMARY KEY, n int); CREATE TABLE plain (id int, n int); INSERT INTO keyed VALUES "+strings.Join(values, ","))
		d := follow(t, e)
		for _, change := range []string{"UPDATE keyed SET n = 1", "INSERT INTO plain SELECT * FROM keyed", "INSERT INTO plain SELECT n, n FROM keyed"} {
			c.run(t, change)
			if all, err := d.Changes(t.Context()); len(all) != rows || err != nil {
				t.Fatalf("%s: %d changes, %v", change, len(all), err)
			}
			must(t, d.Undo(t.Context(), everything))
			if got := c.run(t, "SELECT count(*), sum(n) FROM keyed; SELECT count(*) FROM plain"); got != fmt.Sprintf("[%d 0][0]", rows) {
				t.Fatalf("%s: the undo leaves %s", change, got)
			}
		}
	})
}

func TestAdvanceSetsSequencesApart(t *testing.T) {
	eachSQL(t, func(t *testing.T, e backends.Endpoint) {
		c, holder := connect(t, e), connect(t, e)
		setup, lock := "CREATE TABLE tiny (id tinyint AUTO_INCREMENT KEY)", "BEGIN; SELECT * FROM locked"
		if e.Software == "postgres" {
			setup, lock = "CREATE TABLE tiny (id int GENERATED BY DEFAULT AS IDENTITY (MAXVALUE 127))", "BEGIN; ALTER SEQUENCE locked_id_seq CACHE 1"
		}
		c.run(t, setup+"; CREATE TABLE a (id serial); CREATE TABLE b (id serial); CREATE TABLE locked (id serial); CREATE TABLE unused (id serial)")
		next := func(table string) (n int) {
			_, err := fmt.Sscanf(c.run(t, fmt.Sprintf("INSERT INTO %[1]s VALUES (DEFAULT); SELECT max(id) FROM %[1]s", table)), "[%d]", &n)
			must(t, err)
			return n
		}
		if e.Software != "mysql" {
			c.run(t, "CREATE SEQUENCE down INCREMENT BY -7")
		}
		d := follow(t, e)
		down := map[string]string{"postgres": "SELECT nextval('down')", "mariadb": "SELECT nextval(down)", "mysql": "SELECT -7001"}[e.Software]
		_, _, _, _, _ = next("a"), next("b"), next("tiny"), next("locked"), c.run(t, down)
		holder.run(t, lock)
		must(t, d.Advance(t.Context()))
		holder.run(t, "ROLLBACK")
		if a, b, tiny, locked, unused := next("a"), next("b"), next("tiny"), next("locked"), next("unused"); min(a, b) < 1000 || a == b || tiny < 3 || tiny > 64 || locked != 2 || unused != 1 {
			t.Errorf("the next ids are %d, %d, %d, %d and %d", a, b, tiny, locked, unused)
		}
		if n, err := strconv.Atoi(strings.Trim(c.run(t, down), "[]")); err != nil || n > -7000 || n%7 != -1 {
			t.Errorf("the descending sequence is at %d, %v", n, err)
		}
	})
}
