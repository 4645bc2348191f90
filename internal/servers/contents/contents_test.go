package contents

import (
	"database/sql"
	"encoding/base32"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/lockcheck/lockcheck/backends"
	_ "github.com/lockcheck/lockcheck/internal/servers/all"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
)

func TestMain(m *testing.M) { serverstest.Main(m) }

func start(t *testing.T, software string) backends.Endpoint {
	t.Helper()
	if serverstest.Need(t, software); software == "mysql" { // it takes seconds to start
		serverstest.Long(t)
	}
	wanted := serverstest.One(software)
	if software == "etcd" {
		wanted = serverstest.Etcds(1)
	}
	return serverstest.Start(t, serverstest.NewLocal(t, nil), wanted)[0].Endpoint()
}

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// summary returns "+", "-" or "~" and the table of each change.
func summary(t *testing.T, d *Data) string {
	t.Helper()
	all, err1 := d.Changes(t.Context())
	again, err2 := d.Changes(t.Context())
	if must(t, err1, err2); !slices.EqualFunc(all, again, func(a, b Change) bool { return maps.Equal(a.Old, b.Old) && maps.Equal(a.New, b.New) }) {
		t.Errorf("the changes %v come as %v the next time", all, again)
	}
	var got []string
	for _, c := range all {
		sign := map[[2]bool]string{{true, false}: "+", {false, true}: "-", {false, false}: "~"}[[2]bool{c.Old == nil, c.New == nil}]
		if c.Left > 0 {
			c.Table += "(expires)"
		}
		got = append(got, sign+c.Table)
	}
	slices.Sort(got)
	return strings.Join(got, " ")
}

// roundTrip changes the data and undoes that, twice. want is the summary of the changes.
func roundTrip(t *testing.T, e backends.Endpoint, change func(), dump func() string, want string) *Data {
	t.Helper()
	d, before := follow(t, e), dump()
	for range 2 {
		change()
		must(t, d.Discover(t.Context()))
		if got := summary(t, d); got != want || dump() == before {
			t.Errorf("the changes are %s, want %s", got, want)
		}
		must(t, d.Undo(t.Context(), everything))
		if left := summary(t, d); dump() != before || left != "" {
			t.Fatalf("%s: the data was\n%s\nand is now\n%s", left, before, dump())
		}
	}
	return d
}

func awaitWaiter(t *testing.T, d *Data) {
	t.Helper()
	serverstest.Eventually(t, "a client waits", func() bool {
		waits, err := d.Waits(t.Context())
		must(t, err)
		return len(waits) > 0 && waits[0].Session != 0
	})
}

func TestPostgres(t *testing.T) {
	e := start(t, "postgres")
	conn := serverstest.PostgresConn(t, e.URL)
	run := func(statements string) {
		_, err := conn.Exec(t.Context(), statements)
		must(t, err)
	}
	run(`SET TimeZone = 'Asia/Tokyo'; CREATE SCHEMA shop;
		CREATE TABLE shop."Odd; 'name" (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, r text, twice int GENERATED ALWAYS AS (id * 2) STORED,
			at timestamptz DEFAULT now(), doc json DEFAULT 'null', raw bytea DEFAULT '\x00ff', list float8[] DEFAULT '{0.1}');
		CREATE TABLE line (parent int REFERENCES shop."Odd; 'name" ON DELETE CASCADE);
		CREATE TABLE parts (n int) PARTITION BY RANGE (n); CREATE TABLE part PARTITION OF parts DEFAULT;
		INSERT INTO shop."Odd; 'name" (r) VALUES ('''); DROP TABLE line; --'), (NULL); INSERT INTO line VALUES (1), (1), (2); INSERT INTO parts VALUES (1)`)
	d := roundTrip(t, e, func() {
		run(`DELETE FROM shop."Odd; 'name" WHERE id = 1; UPDATE shop."Odd; 'name" SET r = 'a'; UPDATE shop."Odd; 'name" SET r = 'b'; UPDATE shop."Odd; 'name" SET r = r;
			INSERT INTO line VALUES (2); TRUNCATE parts; CREATE TABLE IF NOT EXISTS late (n int); INSERT INTO late VALUES (1)`)
		run(`BEGIN; DELETE FROM line; ROLLBACK`)
	}, func() (text string) {
		must(t, conn.QueryRow(t.Context(), `SELECT string_agg(x, ' ' ORDER BY x) FROM (
			SELECT t::text x FROM shop."Odd; 'name" t UNION ALL SELECT t::text FROM line t UNION ALL SELECT t::text FROM parts t) all_rows`).Scan(&text))
		return text
	}, "+late +line -line -line -parts -shop.Odd; 'name ~shop.Odd; 'name")

	run(`SELECT pg_advisory_lock(1)`)
	waiter := serverstest.PostgresConn(t, e.URL).PgConn().Exec(t.Context(), `SELECT pg_advisory_lock(1)`)
	awaitWaiter(t, d)
	run(`SELECT pg_advisory_unlock(1)`)
	must(t, waiter.Close())
}

func TestMariaDB(t *testing.T) { testMariaDB(t, start(t, "mariadb")) }
func TestMySQL(t *testing.T)   { testMariaDB(t, start(t, "mysql")) }

func testMariaDB(t *testing.T, e backends.Endpoint) {
	u, err := url.Parse(e.URL)
	must(t, err)
	db, err := sql.Open("mysql", fmt.Sprintf("%s@tcp(%s)%s?multiStatements=true&time_zone='-03:00'&sql_mode=ANSI_QUOTES", u.User, u.Host, u.Path))
	must(t, err)
	defer db.Close()
	run := func(statements string) {
		_, err := db.Exec(statements)
		must(t, err)
	}
	run(`CREATE TABLE "odd; 'name" (id int AUTO_INCREMENT PRIMARY KEY, r text CHARSET latin1, twice int AS (length(r)), at timestamp(6) DEFAULT now(6) ON UPDATE now(6),
			raw varbinary(9) DEFAULT x'00ff', flag bit DEFAULT 1, price decimal(9, 2) DEFAULT 1.5, weight float DEFAULT 0.1, state enum('x', 'y') DEFAULT 'y');
		CREATE TABLE line (parent int, FOREIGN KEY (parent) REFERENCES "odd; 'name" (id) ON DELETE CASCADE);
		CREATE TABLE audit (what varchar(9) COLLATE utf8mb4_unicode_ci);
		INSERT INTO "odd; 'name" (r) VALUES ('é''); --'), (NULL); INSERT INTO line VALUES (1), (1), (2);
		CREATE TRIGGER own AFTER DELETE ON "odd; 'name" FOR EACH ROW INSERT INTO audit VALUES ('gone')`)
	d := roundTrip(t, e, func() {
		run(`DELETE FROM "odd; 'name" WHERE id = 1; UPDATE "odd; 'name" SET r = ''; INSERT INTO line VALUES (2);
			CREATE TABLE IF NOT EXISTS late (n int); INSERT INTO late VALUES (1); BEGIN; DELETE FROM line; ROLLBACK`)
	}, func() (text string) {
		must(t, db.QueryRow(`SELECT concat_ws(' ', group_concat(concat_ws(',', id, hex(r), at, hex(raw), flag + 0, price, weight, state) ORDER BY id),
			(SELECT group_concat(parent ORDER BY parent) FROM line), (SELECT count(*) FROM audit)) FROM "odd; 'name"`).Scan(&text))
		return text
	}, "+audit +late +line -line -line -odd; 'name ~odd; 'name")

	holder, err := db.Begin()
	must(t, err)
	_, err = holder.Exec(`DELETE FROM line`)
	must(t, err)
	done := make(chan error)
	go func() {
		_, err := db.Exec(`DELETE FROM line`)
		done <- err
	}()
	awaitWaiter(t, d)
	must(t, holder.Rollback(), <-done)
}

func TestRedis(t *testing.T) {
	e := start(t, "redis")
	c := connect(t, e)
	run := func(commands string) string { return c.run(t, commands) }
	run("SET stock 1; HSET user:1 name ada credit 5; RPUSH queue a; SADD seats 1 2; ZADD rank 1 a")
	roundTrip(t, e, func() {
		run("DECR stock; HINCRBY user:1 credit 1; RPUSH queue a; SREM seats 1; ZINCRBY rank 1 a; XADD events * what sold; SET lock:7 me EX 600; SET gone 1; DEL gone")
	}, func() string {
		return run("DBSIZE; GET stock; HGETALL user:1; LRANGE queue 0 -1; SMEMBERS seats; ZSCORE rank a")
	}, "+events +lock:*(expires) +queue -seats ~rank ~stock ~user:*")
}

func TestPostponeLengthensOnlyNewLeases(t *testing.T) {
	e, ctx := start(t, "redis"), t.Context()
	c := serverstest.RedisClient(t, e.URL)
	must(t, c.Set(ctx, "cache", 1, time.Hour).Err())
	d, err := Open(ctx, []backends.Endpoint{e})
	must(t, err)
	must(t, c.Set(ctx, "lock", 1, time.Hour).Err(), c.Set(ctx, "balance", 1, 0).Err(), d.Postpone(ctx, time.Hour))
	for key, want := range map[string]time.Duration{"cache": time.Hour, "lock": 2 * time.Hour, "balance": 0} {
		if got := c.TTL(ctx, key).Val().Round(time.Hour); got != want {
			t.Errorf("%s expires in %v, want %v", key, got, want)
		}
	}
	must(t, d.Close())
}

func TestEtcd(t *testing.T) {
	e := start(t, "etcd")
	c := serverstest.EtcdClient(t, e.URL)
	run := func(ops ...clientv3.Op) {
		_, err := c.Txn(t.Context()).Then(ops...).Commit()
		must(t, err)
	}
	lease, err := c.Grant(t.Context(), 600)
	must(t, err)
	run(clientv3.OpPut("stock", "1"), clientv3.OpPut("cart", "x"), clientv3.OpPut("leader", "a"))
	roundTrip(t, e, func() {
		run(clientv3.OpPut("stock", "2"), clientv3.OpPut("leader", "a", clientv3.WithLease(lease.ID)))
		run(clientv3.OpPut("stock", "0"), clientv3.OpDelete("cart"), clientv3.OpPut("lock/7", "", clientv3.WithLease(lease.ID)))
	}, func() (text string) {
		all, err := c.Get(t.Context(), "", clientv3.WithPrefix())
		must(t, err)
		for _, kv := range all.Kvs {
			text += fmt.Sprintf("%s=%s,%d ", kv.Key, kv.Value, kv.Lease)
		}
		return text
	}, "+lock/*(expires) -cart ~leader(expires) ~stock")
}

func TestServersOfTheUserAreLeftAlone(t *testing.T) {
	if Readable(backends.Endpoint{Software: "redis", Origin: "127.0.0.1:6379"}) {
		t.Error("a server that lockcheck did not start counts as readable")
	}
}

func TestGeneratedKeysShareOnePattern(t *testing.T) {
	random := rand.NewChaCha8([32]byte{})
	for range 2000 {
		b := make([]byte, 16)
		_, _ = random.Read(b)
		for _, id := range []string{
			fmt.Sprint(b[0]), hex.EncodeToString(b[:4]), hex.EncodeToString(b), fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:]),
			base32.StdEncoding.EncodeToString(b)[:26],
		} {
			if got := Pattern("v1:order:" + id + ":lines"); got != "v1:order:*:lines" {
				t.Fatalf("%s gives %s", id, got)
			}
		}
	}
}
