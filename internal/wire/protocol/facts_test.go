package protocol

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// lastMessage decodes a conversation with a decoder that remembers scripts.
func (c conversation) lastMessage() (last Message) {
	d := NewDecoder()
	d.Remember(map[string]string{})
	for _, turn := range c {
		for _, last = range d.Feed(turn.request, []byte(turn.data)) {
		}
	}
	return last
}

// summary lists what a request does, and its objects. Those that it may change have a plus.
func summary(f fact.Request) string {
	words := strings.Fields(f.Does.String() + ": " + f.Method)
	for _, name := range f.Objects.List() {
		if slices.Contains(f.Written.List(), name) {
			name += "+"
		}
		words = append(words, name)
	}
	if f.Lease > 0 {
		words = append(words, f.Lease.String())
	}
	return strings.Join(words, " ")
}

func TestFactsOfRequests(t *testing.T) {
	const book = "INSERT INTO bookings (%s) SELECT 1, %s WHERE NOT EXISTS (SELECT 1 FROM seats)"
	const booking = "reads writes inserts guarded subquery: bookings+ seats"
	longKey := "lock: a key with spaces " + strings.Repeat("x", 60)
	for _, c := range []struct {
		conversation
		want string
	}{
		{pgQuery(fmt.Sprintf(book, "a", "'Zoe'")), booking},
		{pgQuery(fmt.Sprintf(book, "a", `E'Zo\\u00eb'`)), booking},
		{pgQuery(fmt.Sprintf(book, strings.Repeat("a_long_column, ", 200)+"a", "1")), booking},
		{pgQuery("insert\ninto\t\"public\".\"bookings\"/* c */(a)select\n1 where not exists(select\n1 from seats)"), booking},
		{pgQuery(fmt.Sprintf(book, "a", "'"+strings.Repeat("x", 20_000)+"'")), "writes inserts guarded subquery unknown: bookings+"},
		{mysqlQuery(`UPDATE a SET n = 'it\'s' WHERE id IN (SELECT id FROM b)`), "writes unknown: a+"},
		{pgQuery("SELECT 'FROM x' FROM a, b AS c JOIN größen ON a.n IS DISTINCT FROM m"), "reads: a b größen"},
		{pgQuery("SELECT replace(name, 'a', 'b') FROM a"), "reads: a"},
		{pgQuery("WITH sold AS (UPDATE items SET n = 0 RETURNING id) DELETE FROM carts"), "writes: items+ carts+"},
		{pgQuery("INSERT INTO a VALUES (1) ON CONFLICT (id) DO UPDATE SET n = 1"), "writes inserts: a+"},
		{pgQuery("SELECT * FROM a FOR NO KEY UPDATE"), "reads locks row-lock until-commit: a"},
		{mysqlQuery("SELECT * FROM a LOCK IN SHARE MODE"), "reads locks row-lock until-commit shared: a"},
		{pgQuery("LOCK TABLE a IN EXCLUSIVE MODE"), "reads locks until-commit: a"},
		{pgQuery("SELECT pg_catalog.pg_try_advisory_xact_lock(1)"), "locks advisory until-commit guarded:"},
		{pgQuery("SELECT NOT pg_try_advisory_lock(1)"), "locks advisory guarded unclear:"},
		{mysqlQuery("DO RELEASE_LOCK('a')"), "writes unlocks advisory unknown:"},
		{pgQuery("SELECT book_seat(1)"), "unknown:"},
		{pgQuery("CALL book_seat(1)"), "writes unknown:"},
		{pgQuery("SELECT nextval('ids')"), "counts:"},
		{pgQuery("BEGIN ISOLATION LEVEL REPEATABLE READ"), "begins keeps-snapshot:"},
		{pgQuery("BEGIN ISOLATION LEVEL READ COMMITTED"), "begins:"},
		{pgQuery("ROLLBACK TO SAVEPOINT a"), ":"},
		{pgQuery("CREATE TABLE IF NOT EXISTS a (id int)"), "writes defines creates: a+"},
		{conversation{command("set", longKey, "v", "px", "3000", "nx")}, "writes locks guarded: " + longKey + "+ 3s"},
		{redis("SETEX k 5 v"), "writes: k+ 5s"},
		{redis("DEL a b"), "writes deletes: a+ b+"},
		{redis("MGET a b"), "reads: a b"},
		{redis("JSON.SET a b c"), "writes unknown:"},
		{conversation{command("EVAL", "if redis.call('get', KEYS[1]) then redis.call('del', KEYS[2]) end", "2", "a", "b")}, "reads writes deletes guarded: a b+"},
		{redis("EVALSHA " + strings.Repeat("a", 40) + " 1 k"), "writes guarded unknown: k+"},
		{txn(2, "lock/1"), "writes guarded: lock/1+"},
		{txn(1, "lock/1"), "writes guarded: lock/1"},
		{grpcCall("/etcdserverpb.KV/Range", field(1, "lock/")+field(2, "lock0")), "reads unknown: lock/*"},
		{grpcCall("/etcdserverpb.KV/Put", field(1, "k")+"\x12\x90\x4e"+strings.Repeat("v", 10_000)), "writes unknown: k+"},
		{httpRequest("GET /a"), "reads: GET"},
		{httpRequest("DELETE /a"), "writes unknown: DELETE"},
		{conversation{client("no protocol at all, and long enough")}, "writes unknown:"},
	} {
		if m := c.lastMessage(); summary(m.Facts) != c.want {
			t.Errorf("%s: %q, want %q", m.Name, summary(m.Facts), c.want)
		}
	}
}

func TestTheFormLeavesOutValuesAndNumbers(t *testing.T) {
	form := func(c conversation) uint64 { return c.lastMessage().Facts.Form }
	long := "UPDATE a SET " + strings.Repeat("a_long_column = 1, ", 100)
	if form(pgQuery(long+"n = 'x'")) != form(pgQuery(long+`n = E'\\n'`)) || form(redis("SET job:1 a NX")) != form(redis("SET job:2 b NX")) {
		t.Error("values or keys change the form")
	}
	if form(pgQuery(long+"n = 1")) == form(pgQuery(long+"m = 1")) || form(redis("SET k a NX")) == form(redis("SET k a")) {
		t.Error("different requests have one form")
	}
}

func TestFactsOfReplies(t *testing.T) {
	pg := func(status byte, frames ...pgproto3.Message) conversation {
		return append(pgQuery("UPDATE a SET n = 1"), server(pgFrames(append(frames, &pgproto3.ReadyForQuery{TxStatus: status})...)))
	}
	tag := func(text string) pgproto3.Message { return &pgproto3.CommandComplete{CommandTag: []byte(text)} }
	mysql := func(sql, reply string) conversation { return append(mysqlQuery(sql), server(mysqlPacket(1, reply))) }
	for _, c := range []struct {
		conversation
		want fact.Reply
	}{
		{pg('I', tag("UPDATE 0")), fact.Reply{Says: fact.Zero}},
		{pg('T', tag("BEGIN"), tag("INSERT 0 2")), fact.Reply{Says: fact.Done | fact.Positive, InTransaction: true}},
		{pg('I', tag("SELECT 0")), fact.Reply{Says: fact.Rows | fact.Empty}},
		{pg('I', &pgproto3.DataRow{Values: [][]byte{[]byte("f")}}, tag("SELECT 1")), fact.Reply{Says: fact.Zero}},
		{pg('I', tag("ROLLBACK")), fact.Reply{Says: fact.RolledBack}},
		{pg('E', &pgproto3.ErrorResponse{Severity: "ERROR", Code: "40P01"}), fact.Reply{Says: fact.Failed, Code: "40P01", InTransaction: true}},
		{mysql("UPDATE a SET n = 1", "\x00\x00\x00\x03\x00\x00\x00"), fact.Reply{Says: fact.Zero, InTransaction: true}},
		{mysql("ALTER TABLE a ADD n int", mysqlOK), fact.Reply{Says: fact.Done}},
		{mysql("DELETE FROM a", "\xff\xbd\x04#40001"), fact.Error("1213")},
		{append(redis("SET k v NX"), server("$-1\r\n")), fact.Reply{Says: fact.Nil}},
		{append(redis("SET k v"), server("+QUEUED\r\n")), fact.Reply{Says: fact.Queued, InTransaction: true}},
		{append(redis("EVALSHA a 0"), server("-NOSCRIPT no\r\n")), fact.Error("NOSCRIPT")},
		{append(httpRequest("POST /a"), server("HTTP/1.1 503 x\r\nContent-Length: 0\r\n\r\n")), fact.Error("503")},
	} {
		if m := c.lastMessage(); m.Reply != c.want {
			t.Errorf("%s: %+v, want %+v", m.Name, m.Reply, c.want)
		}
	}
}
