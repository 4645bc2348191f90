package sqllabel

import (
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/label"
)

func TestNames(t *testing.T) {
	for _, test := range []struct {
		dialect   Dialect
		sql, want string
	}{
		{PostgreSQL, "delete from locks where name = $1", "DELETE FROM locks …"},
		{PostgreSQL, `/* a /* nested */ comment */ UPDATE app."Locks" SET a = 1;`, "UPDATE app.Locks …"},
		{PostgreSQL, "SELECT pg_catalog.pg_advisory_lock(hashtext('k'))", "SELECT pg_catalog.pg_advisory_lock(…)"},
		{PostgreSQL, "SELECT extract(epoch FROM now()) FROM locks", "SELECT extract(…) FROM locks"},
		{PostgreSQL, "SELECT a FROM locks WHERE b FOR SHARE SKIP LOCKED", "SELECT … FROM locks … FOR SHARE"},
		{PostgreSQL, "SELECT a FROM (SELECT a FROM locks FOR UPDATE) l", "SELECT … FROM …"},
		{PostgreSQL, "SET LOCAL lock_timeout = '1s'", "SET LOCAL lock_timeout …"},
		{PostgreSQL, "BEGIN;; SELECT ';'; END", "BEGIN; SELECT …; END"},
		{PostgreSQL, "rollback work to savepoint s1", "ROLLBACK WORK TO SAVEPOINT …"},
		{PostgreSQL, "COMMIT AND CHAIN", "COMMIT AND CHAIN"},
		{PostgreSQL, "SELECT", "SELECT"},
		{PostgreSQL, "nonsense", "statement"},
		{PostgreSQL, "-- " + strings.Repeat("cut off ", 2000), "statement"},
		{MySQL, "# a comment\nINSERT IGNORE INTO `locks` VALUES (1)", "INSERT IGNORE INTO locks …"},
		{MySQL, "SELECT 1--1 FROM locks", "SELECT … FROM locks"},
		{MySQL, "/*!40101 SET NAMES utf8 */; COMMIT", "statement; COMMIT"},
	} {
		if got := test.dialect.Label([]byte(test.sql)); got.Name != test.want || got.Kind != label.Work {
			t.Errorf("%.60q gives %+v, want work with the name %q", test.sql, got, test.want)
		}
	}
}

func TestPings(t *testing.T) {
	for _, sql := range []string{"", ";", "-- ping", "/* ping */ select 1"} {
		if got := PostgreSQL.Label([]byte(sql)); got.Kind != label.Ping {
			t.Errorf("%q gives %+v, want a ping", sql, got)
		}
	}
}
