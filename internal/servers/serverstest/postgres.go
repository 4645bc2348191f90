package serverstest

import (
	"testing"

	"github.com/jackc/pgx/v5"
)

// PostgresConn returns a connection for the duration of the test.
func PostgresConn(t *testing.T, url string) *pgx.Conn {
	t.Helper()
	c, err := pgx.Connect(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close(t.Context()) })
	return c
}
