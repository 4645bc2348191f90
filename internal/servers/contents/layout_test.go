package contents

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/backends"
)

// revisit saves a point before the steps and after each. It then returns to all points, backwards and forwards.
// Each probe must have the answer that it had there, or fail as it did. The result has the point after each step.
func revisit(t *testing.T, d *Data, c client, probes []string, steps ...string) []*Point {
	t.Helper()
	look := func() (text string) {
		for _, probe := range probes {
			answer, err := c(probe)
			text += fmt.Sprintln(probe, answer, err == nil)
			c.run(t, "ROLLBACK")
		}
		return text
	}
	var points []*Point
	var looks []string
	for _, step := range append([]string{"SELECT 1"}, steps...) {
		c.run(t, step)
		p, err := d.Save(t.Context())
		must(t, err)
		points = append(points, p)
		looks = append(looks, look())
	}
	visit := func(i int) {
		must(t, d.Return(t.Context(), points[i]))
		if got := look(); got != looks[i] {
			t.Fatalf("the point %d has\n%swant\n%s", i, got, looks[i])
		}
		if missed, err := d.Prove(t.Context()); missed || err != nil || summary(t, d) != "" {
			t.Fatalf("the point %d has the proof %v, %v, and the changes %q", i, missed, err, summary(t, d))
		}
	}
	for i := range slices.Backward(points) {
		visit(i)
	}
	for i := range points {
		visit(i)
	}
	return points[1:]
}

func wantOneChange(t *testing.T, p *Point, column, was, now string) {
	t.Helper()
	if all := p.Changes(); len(all) != 1 || all[0].Old[column] != was || all[0].New[column] != now {
		t.Errorf("the changes are %v, want %s from %s to %s", all, column, was, now)
	}
}

const (
	createAccounts = `CREATE TABLE accounts (id serial PRIMARY KEY, balance int CHECK (balance >= 0));
		INSERT INTO accounts (balance) VALUES (100);`
	withdraw = "UPDATE accounts SET balance = balance - 70"
)

var accountProbes = []string{
	"SELECT * FROM accounts ORDER BY 1",
	"BEGIN; INSERT INTO accounts (balance) VALUES (1)",
	"BEGIN; INSERT INTO accounts (balance) VALUES (-1)",
}

func TestChangedDefinitions(t *testing.T) {
	eachSQL(t, func(t *testing.T, e backends.Endpoint) {
		c := connect(t, e)
		c.run(t, createAccounts)
		d := follow(t, e)
		first, err := d.Save(t.Context())
		must(t, err)
		run := func(name string, test func(*testing.T)) {
			must(t, d.Return(t.Context(), first))
			t.Run(name, test)
		}
		run("rebuilt tables", func(t *testing.T) {
			const rebuild = "DROP TABLE accounts;" + createAccounts
			points := revisit(t, d, c, accountProbes, withdraw, rebuild, withdraw, "TRUNCATE accounts", "DROP TABLE accounts")
			wantOneChange(t, points[0], "balance", "100", "30")
			wantOneChange(t, points[2], "balance", "100", "30")
		})
		run("other shapes", func(t *testing.T) {
			revisit(t, d, c, accountProbes,
				"ALTER TABLE accounts ADD note text; UPDATE accounts SET note = 'a'",
				"ALTER TABLE accounts DROP note;"+withdraw,
				"ALTER TABLE accounts RENAME TO old; UPDATE old SET balance = 1",
				"DROP TABLE old; CREATE TABLE accounts (name text); INSERT INTO accounts VALUES ('ada')")
		})
		run("new schema", func(t *testing.T) {
			const create = `CREATE SCHEMA shop; CREATE TABLE shop.orders (id serial PRIMARY KEY, n int);
				CREATE VIEW shop.total AS SELECT sum(n) FROM shop.orders; INSERT INTO shop.orders (n) VALUES (1)`
			probes := []string{"SELECT * FROM shop.total", "BEGIN; INSERT INTO shop.orders (n) VALUES (1)"}
			points := revisit(t, d, c, probes, create, "UPDATE shop.orders SET n = 2")
			wantOneChange(t, points[1], "n", "1", "2")
			must(t, d.Return(t.Context(), first))
			for range 2 {
				c.run(t, create)
				must(t, d.Undo(t.Context(), everything))
			}
		})
		run("backdated schema", func(t *testing.T) {
			const create = "CREATE SCHEMA audit; CREATE TABLE audit.log (n int); INSERT INTO audit.log VALUES (1)"
			after := revisit(t, d, c, nil, create)[0]
			for _, on := range []bool{true, false} {
				found, err := d.Backdate(t.Context(), after, on)
				must(t, err)
				must(t, d.Return(t.Context(), first))
				rows, err := c("SELECT * FROM audit.log")
				if exists := err == nil; !found || exists != on || rows != "" {
					t.Errorf("Backdate(%v) = %v; at the first point, audit.log has the rows %q and the error %v", on, found, rows, err)
				}
			}
		})
		run("whole schema", func(t *testing.T) {
			if e.Software == "postgres" {
				revisit(t, d, c, slices.Concat(accountProbes, richProbes), emptyPublic+createAccounts+richSchema, emptyPublic)
				return
			}
			name := strings.Trim(c.run(t, "SELECT database()"), "[]")
			empty := fmt.Sprintf("DROP DATABASE %[1]s; CREATE DATABASE %[1]s; USE %[1]s;", name)
			c.run(t, `CREATE FUNCTION twice (n int) RETURNS int DETERMINISTIC RETURN 2 * n;
				CREATE TRIGGER bonus BEFORE UPDATE ON accounts FOR EACH ROW SET NEW.balance = twice(NEW.balance)`)
			probes := []string{"BEGIN;" + withdraw + "; SELECT * FROM accounts"}
			if e.Software == "mariadb" {
				c.run(t, "CREATE SEQUENCE numbers; DO nextval(numbers)")
				probes = append(probes, "SELECT nextval(numbers) > 1")
			}
			revisit(t, d, c, probes, empty+createAccounts, empty)
		})
		run("a reader of a rebuilt table", func(t *testing.T) {
			reader := connect(t, e)
			reader.run(t, "DROP TABLE accounts;"+createAccounts)
			reader.run(t, "BEGIN; SELECT * FROM accounts")
			wantOneChange(t, revisit(t, d, c, accountProbes, withdraw)[0], "balance", "100", "30")
			reader.run(t, "ROLLBACK")
		})
		run("leftovers", func(t *testing.T) {
			const create = "CREATE TABLE late (n int); INSERT INTO late VALUES (1)"
			c.run(t, create)
			must(t, d.Undo(t.Context(), everything))
			if c.run(t, "SELECT * FROM late") != "" || !d.DropLeftovers() || d.DropLeftovers() {
				t.Error("the table is not an empty leftover")
			}
			must(t, d.Undo(t.Context(), everything))
			c.run(t, create)
		})
	})
}

const (
	emptyPublic = "DROP SCHEMA public CASCADE; CREATE SCHEMA public;"
	richSchema  = `CREATE EXTENSION citext; CREATE TYPE mood AS ENUM ('sad', 'glad'); CREATE TYPE pair AS (a int, b mood);
		CREATE DOMAIN positive AS int CHECK (VALUE > 0); CREATE SEQUENCE numbers; SELECT nextval('numbers');
		CREATE TABLE "Users" (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, name citext UNIQUE, m mood DEFAULT 'sad', p pair,
			age positive, twice int GENERATED ALWAYS AS (age * 2) STORED, account int REFERENCES accounts,
			state varchar(9) COLLATE "C" CHECK (state IN ('a', 'b')));
		CREATE UNIQUE INDEX one_each ON "Users" (account) WHERE m = 'sad';
		CREATE TABLE parts (n serial PRIMARY KEY) PARTITION BY RANGE (n); CREATE TABLE part PARTITION OF parts DEFAULT;
		CREATE INDEX ON parts ((-n)); CREATE TABLE child (more int) INHERITS (accounts);
		CREATE FUNCTION older() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.age = 7; RETURN NEW; END';
		CREATE TRIGGER older BEFORE UPDATE ON "Users" FOR EACH ROW EXECUTE FUNCTION older();
		CREATE ROLE clerk; GRANT USAGE ON SCHEMA public TO clerk; GRANT SELECT ON "Users" TO clerk; ALTER TABLE parts OWNER TO clerk;
		ALTER TABLE "Users" ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON "Users" TO clerk USING (account = 1);
		INSERT INTO "Users" (name, p, age, account) VALUES ('ada', (1, 'glad'), 3, 1), ('bob', NULL, 4, NULL);
		INSERT INTO parts DEFAULT VALUES`
)

var richProbes = []string{
	`BEGIN; UPDATE "Users" SET state = 'a'; SELECT * FROM "Users" ORDER BY 1`,
	`BEGIN; SET LOCAL ROLE clerk; SELECT * FROM "Users", parts`,
	`BEGIN; INSERT INTO "Users" (name) VALUES ('eve') RETURNING m, nextval('numbers') > 1`,
	`BEGIN; INSERT INTO "Users" (name) VALUES ('ADA')`,
	`BEGIN; INSERT INTO "Users" (account) VALUES (9)`,
	`BEGIN; INSERT INTO "Users" (age) VALUES (0)`,
	`SELECT indexdef FROM pg_indexes WHERE schemaname = 'public' ORDER BY 1`,
}

func TestFixturesThatTurnOffTriggers(t *testing.T) {
	e := start(t, "postgres")
	c := connect(t, e)
	c.run(t, createAccounts+`CREATE TABLE parts (n int) PARTITION BY RANGE (n); CREATE TABLE part PARTITION OF parts DEFAULT;
		CREATE ROLE clerk; ALTER TABLE accounts OWNER TO clerk; GRANT ALL ON parts TO clerk`)
	d := follow(t, e)
	for _, fixture := range []string{
		"ALTER TABLE accounts DISABLE TRIGGER ALL; %s; ALTER TABLE accounts ENABLE TRIGGER ALL",
		"ALTER TABLE parts DISABLE TRIGGER ALL; %s; ALTER TABLE parts ENABLE TRIGGER ALL",
		"SET LOCAL ROLE clerk; ALTER TABLE accounts DISABLE TRIGGER USER; %s",
		"SET LOCAL session_replication_role = replica; ALTER TABLE accounts DISABLE TRIGGER ALL; %s",
		"DROP TRIGGER lockcheck_rows ON accounts; %s",
		"UPDATE pg_trigger SET tgenabled = 'D'; %s; UPDATE pg_trigger SET tgenabled = 'O'",
		"TRUNCATE accounts RESTART IDENTITY; %s",
	} {
		reset := fmt.Sprintf(fixture, "DELETE FROM accounts; INSERT INTO accounts (balance) VALUES (100); INSERT INTO parts VALUES (1)")
		points := revisit(t, d, c, append([]string{"SELECT * FROM parts"}, accountProbes...), reset, withdraw)
		wantOneChange(t, points[1], "balance", "100", "30")
	}
}

func TestPreload(t *testing.T) {
	eachSQL(t, func(t *testing.T, e backends.Endpoint) {
		c := connect(t, e)
		c.run(t, createAccounts+"ALTER TABLE accounts ADD note text")
		isPostgres := e.Software == "postgres"
		for _, x := range []struct {
			between    string
			readsAgain bool
		}{
			{"SELECT 1", false},
			{"ALTER TABLE accounts DROP note", false},
			{"DROP TABLE accounts;" + createAccounts, false},
			{"CREATE DATABASE other", isPostgres},
			{"DROP DATABASE other", isPostgres},
			{"DELETE FROM lockcheck_log.base", true},
		} {
			var preload Preload
			early, err := preload.Read(t.Context(), []backends.Endpoint{e})
			must(t, err)
			c.run(t, x.between)
			c.run(t, "UPDATE accounts SET balance = 90")
			d, err := preload.Open(t.Context(), []backends.Endpoint{e})
			must(t, err)
			if (d != early) != x.readsAgain || summary(t, d) != "" {
				t.Errorf("%s: read again: %v; changes: %q", x.between, d != early, summary(t, d))
			}
			wantOneChange(t, revisit(t, d, c, accountProbes, withdraw)[0], "balance", "90", "20")
			must(t, d.Close())
		}
	})
}
