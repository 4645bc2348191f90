package transient

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/wire/protocol"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/sqllabel"
)

func resp(command string) []byte {
	words := strings.Fields(command)
	data := fmt.Appendf(nil, "*%d\r\n", len(words))
	for _, word := range words {
		data = fmt.Appendf(data, "$%d\r\n%s\r\n", len(word), word)
	}
	return data
}

// lastOf returns the last of some requests, which have "|" between them.
func lastOf(software, talk string) (last Request) {
	c := Connection{Software: software}
	for text := range strings.SplitSeq(talk, "|") {
		l := sqllabel.PostgreSQL.Label([]byte(text))
		sql := []protocol.Message{{Request: true, Name: l.Name, Text: l.Text, Facts: l.Facts}}
		switch software {
		case "postgres":
			last = c.Read("PostgreSQL", postgresFrame('Q', text+"\x00"), sql)[0]
		case "mysql":
			last = c.Read("MySQL", mysqlQuery(Request{}, text), sql)[0]
		default:
			last = c.Read("RESP", resp(text), protocol.NewDecoder().Feed(true, resp(text)))[0]
		}
	}
	return last
}

func TestWhichRequestGetsWhichErrors(t *testing.T) {
	for _, c := range []struct{ software, talk, want string }{
		{"redis", "SET k v", "READONLY LOADING BUSY"},
		{"redis", "SUBSCRIBE c", "BUSY"},
		{"redis", "ROLE", ""},
		{"redis", "WAIT 1 0", ""},
		{"redis", "MULTI|GET k|EXEC", "LOADING BUSY"},
		{cluster, "SET k v", "LOADING BUSY CLUSTERDOWN"},
		{sentinel, "SUBSCRIBE c", ""},
		{"postgres", "BEGIN", ""},
		{"postgres", "BEGIN|DELETE FROM t", "deadlock serialization-failure statement-timeout"},
		{"postgres", "BEGIN|DELETE FROM t|ROLLBACK", ""},
		{"postgres", "BEGIN|DELETE FROM t|COMMIT", "serialization-failure"},
		{"postgres", "DELETE FROM t|BEGIN|SELECT n FROM t|COMMIT", ""},
		{"postgres", "SET a = 1; SELECT pg_advisory_lock(1)", "deadlock statement-timeout"},
		{"postgres", "SELECT pg_try_advisory_lock(1)", "statement-timeout"},
		{"postgres", "SELECT n FROM t FOR UPDATE NOWAIT", "serialization-failure statement-timeout"},
		{"mysql", "SELECT n FROM t FOR UPDATE", "deadlock lock-wait-timeout interrupted"},
		{"mysql", "SELECT GET_LOCK('k', 0)", "interrupted"},
		{"mysql", "BEGIN|DELETE FROM t|COMMIT", ""},
	} {
		if got := strings.Join(lastOf(c.software, c.talk).Errors(), " "); got != c.want {
			t.Errorf("%s on %s gets %q, want %q", c.talk, c.software, got, c.want)
		}
	}
}

func TestOtherTrafficPassesUnchanged(t *testing.T) {
	f := lastOf("redis", "DEL k").Fail("READONLY")
	for _, step := range []struct {
		pass     func([]byte) []byte
		in, want string
		given    bool
	}{
		{f.Up, "PING\r\n", "PING\r\n", false},
		{f.Up, string(resp("DEL k")) + string(resp("DEL k")), string(resp(marker)) + string(resp("DEL k")), false},
		{f.Down, "-ERR other\r\n-ERR unknown", "-ERR other\r\n", false},
		{f.Down, " command '" + marker + "'\r\n:1", "-" + readOnly + "\r\n:1", true},
		{f.Up, string(resp("DEL k")), string(resp("DEL k")), true},
	} {
		got, given := string(step.pass([]byte(step.in))), false
		select {
		case <-f.Given():
			given = true
		default:
		}
		if got != step.want || given != step.given {
			t.Fatalf("%q became %q, given: %t", step.in, got, given)
		}
	}
}

// A filter must bear any bytes, and lose none of them before it has seen a rejection.
func FuzzFilters(f *testing.F) {
	const sql = "DELETE FROM t"
	for _, request := range [][]byte{resp("DEL k"), postgresFrame('Q', sql+"\x00"), mysqlQuery(Request{}, sql), h2Frame(0, 0, 0, nil), []byte("{}")} {
		f.Add(request, request)
		f.Add(request[1:], request[1:])
	}
	f.Fuzz(func(t *testing.T, request, reply []byte) {
		for name, title := range map[string]string{"RESP": "DEL k", "PostgreSQL": sql, "MySQL": sql, "gRPC": "KV/Put", "HTTP": "POST /v3/kv/put"} {
			r := lastOf("postgres", sql)
			r.protocol, r.Name, r.data = name, title, request
			for _, one := range r.Errors() {
				filter := r.Fail(one)
				filter.Up(request)
				passed := append(filter.Down(reply), filter.kept...)
				if filter.phase == awaitsRejection && !bytes.Equal(passed, reply) {
					t.Errorf("%s: %q became %q", name, reply, passed)
				}
			}
		}
	})
}
