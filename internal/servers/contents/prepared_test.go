package contents

import (
	"fmt"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
)

// returnsTo checks that a job sees the same after each wipe.
func returnsTo(t *testing.T, e backends.Endpoint, want string, job func() string) {
	t.Helper()
	d, err := OpenPrepared(t.Context(), []backends.Endpoint{e})
	must(t, err, Ping(t.Context(), e.Software, e.URL))
	defer d.Close()
	for round := range 3 {
		if got := job(); got != want {
			t.Fatalf("round %d: got %s, want %s", round, got, want)
		}
		if changes, err := d.Changes(t.Context()); err != nil || len(changes) == 0 {
			t.Fatalf("round %d: no changes: %v", round, err)
		}
		must(t, d.Wipe(t.Context()), d.Mark(t.Context()))
	}
}

func TestPreparedPostgres(t *testing.T) {
	e := start(t, "postgres")
	_, err := serverstest.PostgresConn(t, e.URL).Exec(t.Context(), `CREATE SCHEMA shop; CREATE TABLE shop.orders (id serial); INSERT INTO shop.orders DEFAULT VALUES; CREATE ROLE app;
		DO $$ BEGIN EXECUTE format('ALTER DATABASE %1$I SET search_path = shop; GRANT CREATE ON DATABASE %1$I TO app', current_database()); END $$`)
	must(t, err)
	returnsTo(t, e, "3 t", func() (seen string) {
		c := serverstest.PostgresConn(t, e.URL)
		_, err := c.Exec(t.Context(), `ALTER TABLE orders ADD note text; INSERT INTO orders DEFAULT VALUES; CREATE ROLE reader`)
		must(t, err, c.QueryRow(t.Context(), `SELECT concat(sum(id), ' ', has_database_privilege('app', current_database(), 'CREATE')) FROM orders`).Scan(&seen))
		return seen
	})
}

func TestPreparedMariaDB(t *testing.T) {
	testPrepared(t, start(t, "mariadb"), "CREATE SEQUENCE numbers;", "nextval(shop.numbers)")
}

func TestPreparedMySQL(t *testing.T) { testPrepared(t, start(t, "mysql"), "", "1") }

func testPrepared(t *testing.T, e backends.Endpoint, sequence, next string) {
	run := func(statements string) (seen string) {
		m, err := connectMariaDB(e.URL)
		must(t, err)
		defer m.close()
		must(t, m.run(t.Context(), statements), m.db.QueryRow(`SELECT total FROM shop.all_totals`).Scan(&seen))
		return seen
	}
	run("CREATE DATABASE shop; USE shop;" + sequence + "CREATE TABLE `order` (id serial, `key` int, twice int AS (`key` * 2));" +
		"CREATE TABLE items (parent bigint unsigned REFERENCES `order` (id)); CREATE FUNCTION unit() RETURNS int DETERMINISTIC RETURN 1;" +
		"CREATE TRIGGER more BEFORE INSERT ON `order` FOR EACH ROW BEGIN SET NEW.key = NEW.key + unit(); END;" +
		"CREATE VIEW totals AS SELECT sum(id + twice) total FROM `order`; CREATE VIEW all_totals AS SELECT * FROM totals; INSERT INTO `order` (`key`) VALUES (10)")
	returnsTo(t, e, "29", func() string {
		return run("ALTER TABLE shop.order ADD note text; INSERT INTO shop.order (`key`) VALUES (" + next + ")")
	})
}

func TestPreparedRedis(t *testing.T) {
	e := start(t, "redis")
	o, err := redis.ParseURL(e.URL)
	must(t, err)
	c := redis.NewClient(o)
	defer c.Close()
	must(t, c.Set(t.Context(), "old", 5, 0).Err())
	returnsTo(t, e, "6 1", func() string { return fmt.Sprint(c.Incr(t.Context(), "old").Val(), c.Incr(t.Context(), "new").Val()) })
}

func TestPreparedEtcd(t *testing.T) {
	e := start(t, "etcd")
	c := serverstest.EtcdClient(t, e.URL)
	_, err := c.Put(t.Context(), "old", "5")
	must(t, err)
	returnsTo(t, e, "1", func() string {
		answer, err := c.Delete(t.Context(), "old")
		must(t, err)
		return fmt.Sprint(answer.Deleted)
	})
}
