package sqllabel

import (
	"testing"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

func TestListsOfValuesHaveOneForm(t *testing.T) {
	for pair, want := range map[[2]string]bool{
		{"SELECT a FROM t WHERE id IN ('a'::uuid)", "SELECT a FROM t WHERE id IN ('b'::uuid, 'c'::uuid)"}: true,
		{"SELECT a FROM t WHERE id IN (1)", "SELECT a FROM t WHERE id IN (2, 3)"}:                         true,
		{"INSERT INTO t VALUES ($1, $2)", "INSERT INTO t VALUES ($1, $2), ($3, $4)"}:                      true,
		{"INSERT INTO t VALUES ('a', true)", "INSERT INTO t VALUES (NULL, false)"}:                        true,
		{"UPDATE t SET n = n + 1", "UPDATE t SET n = n - 1"}:                                              false,
		{"UPDATE t SET held = true", "UPDATE t SET held = false"}:                                         false,
		{"SELECT a FROM t WHERE id = 1", "SELECT a FROM t WHERE id = 1 FOR UPDATE"}:                       false,
	} {
		if got := form(PostgreSQL.tokens([]byte(pair[0]))) == form(PostgreSQL.tokens([]byte(pair[1]))); got != want {
			t.Errorf("%q: the forms are equal: %t", pair, got)
		}
	}
}

func TestInquiriesAboutTheServerWriteNothing(t *testing.T) {
	for text, want := range map[string]fact.Does{
		"select pg_catalog.version()":       0,
		"SELECT DATABASE(), VERSION()":      0,
		"SELECT version(), withdraw(1, 70)": fact.Unknown,
	} {
		if got := PostgreSQL.factsOf(PostgreSQL.tokens([]byte(text))).Does; got != want {
			t.Errorf("%s: got %v, want %v", text, got, want)
		}
	}
}
