package sqllabel

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// checkFacts compares what statements do, and their tables. Those that they may change have a plus.
func checkFacts(t *testing.T, d Dialect, wanted map[string]string) {
	t.Helper()
	for sql, want := range wanted {
		f := d.Label([]byte(sql)).Facts
		got := f.Does.String() + ":"
		for _, name := range f.Objects.List() {
			got += " " + name
			if slices.Contains(f.Written.List(), name) {
				got += "+"
			}
		}
		if got != want {
			t.Errorf("%s\n\tgot %q, want %q", sql, got, want)
		}
	}
}

func TestFunctionsOfUsersAreUnknown(t *testing.T) {
	for _, d := range []Dialect{PostgreSQL, MySQL} {
		checkFacts(t, d, map[string]string{
			"SELECT debit(id, 70) FROM accounts WHERE id = 1":      "reads unknown: accounts",
			"INSERT INTO log VALUES (take_seat(1))":                "writes inserts guarded unknown: log+",
			"UPDATE a SET n = coalesce(price(id), 0)":              "writes unknown: a+",
			"DELETE FROM a WHERE NOT is_held(id)":                  "writes unknown: a+",
			"SELECT 1 FROM a JOIN b ON fits(a.id, b.id)":           "reads unknown: a b",
			"SELECT * FROM a ORDER BY score(id)":                   "reads unknown: a",
			"SELECT shop.lower(name) FROM a":                       "reads unknown: a",
			"SELECT * FROM free_seats(1) s":                        "reads unknown: free_seats",
			"WITH x AS (SELECT take_seat(1)) SELECT * FROM x":      "unknown:",
			"SELECT DISTINCT ON (a) debit(id) FROM a":              "reads unknown reduces: a",
			"SELECT extract(year FROM paid_at(id)) FROM a":         "reads unknown: a",
			"SET @seat = take_seat(1)":                             "configures unknown:",
			"CREATE INDEX by_name ON a (normalized(name))":         "writes defines creates:",
			"SELECT to_regclass('a') IS NULL":                      "unknown:",
			"SELECT pg_notify('jobs', '')":                         "unknown:",
			"SELECT set_config('app.tenant', '1', true)":           "configures:",
			"SELECT pg_advisory_xact_lock(hashtext(lower('Ada')))": "locks advisory until-commit guarded:",
		})
	}
}

func TestTablesOfBothDialects(t *testing.T) {
	for _, d := range []Dialect{PostgreSQL, MySQL} {
		checkFacts(t, d, map[string]string{
			"SELECT * FROM (accounts a JOIN users u ON a.id = u.id)":                         "reads: accounts users",
			"SELECT * FROM ((a, b) LEFT JOIN (c CROSS JOIN d) ON (a.id = c.id)), e":          "reads: a b c d e",
			"SELECT * FROM a JOIN b USING (id), c WHERE x IN (1, 2) ORDER BY y, z":           "reads: a b c",
			"SELECT * FROM (SELECT x, y FROM a) s, b":                                        "reads: b a",
			"SELECT * FROM a JOIN b ON a.limit = b.order, c FOR UPDATE OF a, b":              "reads locks row-lock until-commit: a b c",
			"SELECT extract(epoch FROM created_at) FROM jobs":                                "reads: jobs",
			"SELECT substring(x FROM y FOR 2), trim(BOTH ' ' FROM z) FROM a":                 "reads: a",
			"SELECT overlay(x PLACING y FROM z), extract(day FROM (SELECT d FROM b)) FROM a": "reads: b a",
			"SELECT a.from, a.join, abs(load) FROM a":                                        "reads: a",
			"(SELECT id FROM a) UNION (SELECT id FROM b)":                                    "reads: a b",
			"WITH x (n) AS (SELECT n FROM a), y AS (SELECT * FROM x) SELECT * FROM y, b":     "reads: a b",
			"WITH a AS (SELECT * FROM a) SELECT * FROM a":                                    "reads: a",
			"WITH RECURSIVE x AS (SELECT 1 FROM a UNION SELECT 1 FROM x) SELECT * FROM x":    "reads: a",
			"SELECT * FROM (WITH b AS (SELECT 1) SELECT * FROM b) s WHERE n IN (TABLE b)":    "reads: b",
			"WITH a AS (SELECT 1) UPDATE a SET n = 1":                                        "writes subquery: a+",
			"INSERT INTO a (load, copy) TABLE b":                                             "reads writes inserts guarded: a+ b",
			"WITH x AS (SELECT 1) INSERT INTO a TABLE x":                                     "writes inserts subquery: a+",
			"TRUNCATE a, b":                      "writes defines: a+ b+",
			"DROP TABLE IF EXISTS a, b":          "writes defines: a+ b+",
			"ALTER TABLE a ADD x int, ADD y int": "writes defines: a+",
			"EXPLAIN ANALYZE DELETE FROM a":      "writes: a+",
		})
	}
}

func TestTablesOfPostgreSQL(t *testing.T) {
	checkFacts(t, PostgreSQL, map[string]string{
		"DELETE FROM holds USING seats WHERE seats.id = holds.seat":                        "reads writes: holds+ seats",
		"DELETE FROM ONLY a x USING b JOIN c USING (id), d RETURNING x.id, x.n":            "reads writes: a+ b c d",
		"UPDATE a SET (x, y) = (1, 2) FROM b, c WHERE a.id = b.id":                         "reads writes: a+ b c",
		"MERGE INTO a USING b ON a.id = b.id WHEN NOT MATCHED THEN INSERT (id) VALUES (1)": "reads writes: a+ b",
		"SELECT * FROM a, LATERAL (SELECT * FROM b) x (n), unnest(a.ids) u (id), c":        "reads: a c b",
		"SELECT * FROM a JOIN b ON a.n IS DISTINCT FROM b.n, c":                            "reads: a b c",
		"SELECT * INTO b FROM a":                     "reads writes defines creates: b+ a",
		"COPY a (x, y) FROM STDIN WITH (FORMAT csv)": "writes: a+",
	})
}

func TestTablesOfMySQL(t *testing.T) {
	checkFacts(t, MySQL, map[string]string{
		"UPDATE orders o JOIN stock s ON o.item = s.id SET s.n = s.n - 1":    "reads writes: orders stock+",
		"UPDATE a, shop.b SET shop.b.n = IF(x, 1, 2), `a`.n = 2":             "writes: a+ b+",
		"UPDATE a JOIN b USING (id) SET n = 1":                               "writes: a+ b+",
		"UPDATE (a JOIN b ON a.id = b.id) SET a.n = 1":                       "reads writes: a+ b",
		"UPDATE a JOIN (SELECT id FROM b) x ON a.id = x.id SET n = 1":        "reads writes subquery: a+ b",
		"DELETE s FROM holds h JOIN seats s ON h.seat = s.id":                "reads writes: holds seats+",
		"DELETE QUICK a.*, b FROM a, b, c":                                   "reads writes: a+ b+ c",
		"DELETE FROM h USING holds AS h JOIN seats USING (id)":               "reads writes: holds+ seats",
		"DELETE LOW_PRIORITY FROM a WHERE id = 1":                            "writes: a+",
		"INSERT IGNORE a (x) VALUE (1)":                                      "writes inserts guarded: a+",
		"REPLACE a SET x = 1, y = 2":                                         "writes: a+",
		"INSERT INTO a SELECT * FROM b ON DUPLICATE KEY UPDATE x = 1, y = 2": "reads writes inserts subquery: a+ b",
		"SELECT STRAIGHT_JOIN x FROM a FORCE INDEX (i, j) STRAIGHT_JOIN b":   "reads: a b",
		"SELECT n INTO @n FROM a":                                            "reads: a",
		"SELECT 1 FROM DUAL":                                                 ":",
		"LOCK TABLES a WRITE, b AS x READ":                                   "reads locks until-commit: a b",
	})
}

var ordinary = map[Dialect][]string{
	PostgreSQL: {
		`SELECT COUNT(*) AS "__count", COALESCE(SUM("a"."n"), 0) FROM "a" WHERE (UPPER("a"."x"::text) = UPPER($1) AND NOT ("a"."y" IN ($2, $3)))`,
		`SELECT now(), CAST(x AS numeric(10, 2)), y::character varying(20), z::timestamp(3) with time zone, v::public.vector(3) FROM a`,
		`SELECT 1 FROM a WHERE id = ANY ($1) AND EXISTS (SELECT 1 FROM b) OR (x, y) > (1, 2) LIMIT (1) OFFSET (2)`,
		`INSERT INTO "public"."a" AS t ("x", "y") VALUES ($1, DEFAULT), (gen_random_uuid(), 2) ON CONFLICT (lower(x)) DO UPDATE SET y = 1 RETURNING (x)`,
		`INSERT INTO a (x) SELECT p0::int FROM (VALUES (1, 0)) AS imp_sen(p0, sen_counter) ORDER BY sen_counter`,
		`INSERT INTO a (x, y) SELECT * FROM UNNEST(($1)::int[], ($2)::varchar(9)[]) WITH ORDINALITY u(x, y)`,
		`SELECT rank() OVER (PARTITION BY (x) ORDER BY (y)), count(*) FILTER (WHERE x), mode() WITHIN GROUP (ORDER BY x) FROM a WINDOW w AS (ORDER BY x)`,
		`SELECT jsonb_build_object('a', json_agg(t)), ARRAY(SELECT 1), ROW(1, 2) FROM a t, jsonb_to_recordset(t.j) AS r(x varchar(3), y int)`,
		`UPDATE a SET n = CASE WHEN (id = 1) THEN (2) ELSE (3) END, at = (now() AT TIME ZONE ('utc')) + make_interval(secs => 1)`,
		`WITH x AS MATERIALIZED (SELECT pg_catalog.lower(n) FROM a) SELECT * FROM x GROUP BY GROUPING SETS ((n), ()) FETCH FIRST (1) ROWS ONLY`,
		`SELECT * FROM ROWS FROM (unnest($1), generate_series(1, 2))`,
	},
	MySQL: {
		"INSERT INTO `a` (`x`) VALUES (NOW(6)) ON DUPLICATE KEY UPDATE `x` = VALUES(`x`), id = LAST_INSERT_ID(id)",
		"INSERT INTO a (x) VALUES (1) AS new (m) ON DUPLICATE KEY UPDATE x = m",
		"SELECT IFNULL(JSON_UNQUOTE(JSON_EXTRACT(j, '$.a')), ''), CONVERT(x, CHAR(3)), DATE_ADD(t, INTERVAL (1) DAY) FROM a USE INDEX FOR JOIN (i)",
		"SELECT GROUP_CONCAT(DISTINCT (x) SEPARATOR ',') FROM a PARTITION (p) WHERE MATCH (x) AGAINST (?) AND y LIKE BINARY (?)",
		"SELECT * FROM a, JSON_TABLE(a.j, '$[*]' COLUMNS (x VARCHAR(9) PATH '$')) t",
		"SET @@SESSION.sql_mode = CONCAT(@@sql_mode, ',STRICT_ALL_TABLES')",
	},
}

func TestOrdinaryStatementsAreKnown(t *testing.T) {
	for d, statements := range ordinary {
		for _, sql := range statements {
			f := d.Label([]byte(sql)).Facts
			if f.Does.Any(fact.Unknown) || strings.Trim(string(f.Objects), "ab\x00") != "" {
				t.Errorf("%s\n\t%s: %q", sql, f.Does, f.Objects.List())
			}
		}
	}
}

func TestReduces(t *testing.T) {
	checkFacts(t, PostgreSQL, map[string]string{
		"SELECT count(*) FROM a":                               "reads reduces: a",
		"SELECT lag(n) OVER w FROM a":                          "reads reduces: a",
		"SELECT DISTINCT ON (x) y FROM a":                      "reads reduces: a",
		"SELECT n FROM a ORDER BY n LIMIT 1":                   "reads reduces: a",
		"SELECT n FROM a ORDER BY n OFFSET 1":                  "reads reduces: a",
		"SELECT n FROM a ORDER BY n FETCH FIRST 1 ROW ONLY":    "reads reduces: a",
		"INSERT INTO a SELECT max(n) + 1 FROM a":               "writes inserts guarded subquery reduces: a+",
		"SELECT count, a.limit FROM a ORDER BY count, a.limit": "reads: a",
		"SELECT DISTINCT n FROM a LIMIT 1":                     "reads: a",
		"SELECT max(n) FROM unnest($1) n":                      ":",
	})
}

// FuzzFacts reads each prefix of a statement, because the wire may cut a statement off anywhere.
func FuzzFacts(f *testing.F) {
	for _, statements := range ordinary {
		for _, sql := range statements {
			f.Add(sql)
		}
	}
	f.Add("WITH x AS (DELETE a.* FROM a USING (b JOIN c)) UPDATE a, b SET a.n = 1; MERGE INTO a USING b")
	f.Fuzz(func(t *testing.T, sql string) {
		for end := range len(sql) + 1 {
			PostgreSQL.Label([]byte(sql[:end]))
			MySQL.Label([]byte(sql[:end]))
		}
	})
}

func TestDeeplyNestedJoinsAreRead(t *testing.T) {
	const depth = 100
	sql := "SELECT * FROM " + strings.Repeat("(a JOIN ", depth) + "b" + strings.Repeat(")", depth)
	checkFacts(t, PostgreSQL, map[string]string{sql: "reads: a b"})
}
