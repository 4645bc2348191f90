package sqllabel

import (
	"strings"
	"testing"
)

func oneLine(sql []byte) string { return strings.ReplaceAll(string(sql), "\n", "⏎") }

func TestLocking(t *testing.T) {
	for _, c := range []struct {
		dialect   Dialect
		sql, want string
	}{
		{PostgreSQL, `SELECT n FROM t WHERE id = $1 LIMIT 1`, `SELECT n FROM t WHERE id = $1 LIMIT 1⏎FOR UPDATE`},
		{PostgreSQL, `SELECT n FROM t; -- end`, `SELECT n FROM t⏎FOR UPDATE`},
		{PostgreSQL, `SELECT ';' FROM t -- why`, `SELECT ';' FROM t -- why⏎FOR UPDATE`},
		{MySQL, "SELECT 1 FROM `t` JOIN u ON true", "SELECT 1 FROM `t` JOIN u ON true⏎FOR UPDATE"},
		{PostgreSQL, `SELECT 1; SELECT 2`, ``},
		{PostgreSQL, `UPDATE t SET n = (SELECT 1)`, ``},
		{MySQL, `SELECT n FROM t WHERE a = 'x\' OR b'`, ``},
		{PostgreSQL, ``, ``},
	} {
		if got := oneLine(c.dialect.Locking([]byte(c.sql), "FOR UPDATE")); got != c.want {
			t.Errorf("%s: got %s, want %s", c.sql, got, c.want)
		}
	}
}

func TestJoinedTablesHaveTheNamesThatALockNeeds(t *testing.T) {
	for sql, want := range map[string]string{
		`SELECT "t".n FROM "t" LEFT JOIN u ON u.id = "t".u`: `t AS "t", u AS u`,
		`SELECT 1 FROM u JOIN public.t AS x ON true`:        `u AS u, t AS x`,
		`select 1 from t t1_0 join u on true`:               `t AS t1_0, u AS u`,
		`SELECT 1 FROM t WHERE u IN (SELECT id FROM u)`:     ``,
	} {
		joined := PostgreSQL.factsOf(PostgreSQL.tokens([]byte(sql))).Joined
		if got := strings.Join(joined.List(), ", "); got != want {
			t.Errorf("%s: got %s, want %s", sql, got, want)
		}
	}
}

func TestAnd(t *testing.T) {
	for sql, want := range map[string]string{
		`UPDATE t SET n = 1 WHERE a = 1 OR b = 2;`:                      `UPDATE t SET n = 1 WHERE ( a = 1 OR b = 2⏎) AND c `,
		`update t set n = (select 1 where x) where id = $1 returning n`: `update t set n = (select 1 where x) where ( id = $1 ⏎) AND c returning n`,
		`DELETE FROM t WHERE id IN (SELECT id FROM u LIMIT 1) LIMIT 2`:  `DELETE FROM t WHERE ( id IN (SELECT id FROM u LIMIT 1) ⏎) AND c LIMIT 2`,
		`UPDATE t SET note = ' WHERE '`:                                 ``,
	} {
		if got := oneLine(PostgreSQL.And([]byte(sql), "c")); got != want {
			t.Errorf("%s: got %q, want %q", sql, got, want)
		}
	}
}

func TestOperand(t *testing.T) {
	for sql, want := range map[string]string{
		`SELECT 1 FROM t WHERE a = 1 AND "t"."Team" = $12`:      `$12`,
		`SELECT 1 FROM t WHERE (team = 'o''neil'::text) AND b`:  `'o''neil'`,
		`SELECT 1 FROM t WHERE team=-7`:                         `-7`,
		`SELECT 1 FROM t WHERE team = ?`:                        `?`,
		`SELECT 1 FROM t JOIN u ON team = 3 WHERE team = u.id `: ``,
		`SELECT 1 FROM t WHERE team > 3`:                        ``,
		`SELECT team = 3`:                                       ``,
	} {
		if got := string(PostgreSQL.Operand([]byte(sql), "team")); got != want {
			t.Errorf("%s: got %q, want %q", sql, got, want)
		}
	}
}
