package protocol

import (
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"
)

func TestAnySettingMayComeFirstInAStartup(t *testing.T) {
	for _, name := range []string{"jit", "a.b", "_pq_.x", "s3.key", "é.x"} {
		startup := pgFrames(&pgproto3.StartupMessage{ProtocolVersion: 3 << 16, Parameters: map[string]string{name: "off"}})
		if _, outcome := (conversation{client(startup)}).decode(t); outcome != "PostgreSQL" {
			t.Errorf("with %s, the traffic is %s", name, outcome)
		}
	}
}

func pgPrepared(name, sql string, values ...string) conversation {
	bind := &pgproto3.Bind{PreparedStatement: name, ParameterFormatCodes: []int16{0}}
	for _, v := range values {
		bind.Parameters = append(bind.Parameters, []byte(v))
	}
	return pgSession(client(pgFrames(&pgproto3.Parse{Name: name, Query: sql}, bind, &pgproto3.Execute{}, &pgproto3.Sync{})))
}

// mysqlPrepared executes a statement with a string and a number of one byte.
func mysqlPrepared(sql, text, number string) conversation {
	const execute = "\x17\xff\xff\xff\xff\x00\x01\x00\x00\x00" + "\x00\x01\xfd\x00\x01\x00"
	return mysqlSession(client(mysqlPacket(0, "\x16"+sql)), client(mysqlPacket(0, execute+string(rune(len(text)))+text+number)))
}

func TestOnlyItsNameIdentifiesALock(t *testing.T) {
	seen := map[uint64]bool{0: true}
	for _, same := range [][]conversation{
		{
			pgQuery("SELECT pg_try_advisory_lock(42)"),
			pgQuery("/* request 7 */ select pg_catalog.PG_ADVISORY_LOCK( '42'::bigint ) AS t7, 'client 7'"),
			pgPrepared("s1", "SELECT pg_try_advisory_lock($1)", "42"),
			pgPrepared("s2", "SELECT $1, pg_try_advisory_lock($2)", "client 7", "42"),
		},
		{pgQuery("SELECT pg_try_advisory_lock(43)"), pgPrepared("s1", "SELECT pg_try_advisory_lock($1)", "43")},
		{pgQuery("SELECT pg_try_advisory_lock(4, 2)")},
		{mysqlQuery("SELECT GET_LOCK('k', 1)"), mysqlQuery("SELECT GET_LOCK('k', 2)"), mysqlPrepared("SELECT GET_LOCK(?, ?)", "k", "\x03")},
		{mysqlQuery("SELECT GET_LOCK('j', 1)"), mysqlPrepared("SELECT GET_LOCK(?, ?)", "j", "\x03")},
	} {
		lock := last(t, same[0]).Lock
		if seen[lock] {
			t.Errorf("%+v has no lock of its own", last(t, same[0]))
		}
		seen[lock] = true
		for i, c := range same {
			if got := last(t, c); got.Lock != lock {
				t.Errorf("request %d is %+v, want the lock %d", i, got, lock)
			}
		}
	}
	for _, sql := range []string{
		"SELECT pg_advisory_lock(1), pg_advisory_lock(2); SELECT pg_advisory_lock(3)", "SELECT pg_advisory_lock(id) FROM l WHERE a = 1",
		"SELECT pg_advisory_lock($1)", "SELECT pg_advisory_lock(", "SELECT GET_LOCK($",
	} {
		if got := last(t, pgQuery(sql)); got.Lock != 0 {
			t.Errorf("%s has the lock %d, want none", sql, got.Lock)
		}
	}
}

func TestCountsOfFoundRowsSayWhatTheyMayHide(t *testing.T) {
	const upsert, update = "INSERT INTO l VALUES (1) on duplicate key update a = a", "UPDATE l SET a = a"
	const plain, foundRows = "\x00", "\x02"
	for _, c := range []struct{ flags, sql, rows, info, want string }{
		{foundRows, upsert, "\x01", "", "OK, 1 row added or unchanged"},
		{foundRows, upsert, "\x02", "", "OK, 2 rows"},
		{foundRows, "INSERT INTO l VALUES (1)", "\x01", "", "OK, 1 row"},
		{foundRows, update, "\x01", "(Rows matched: 1  Changed: 0  Warnings: 0", "OK, 1 row unchanged"},
		{foundRows, update, "\x01", "(Rows matched: 1  Changed: 1  Warnings: 0", "OK, 1 row"},
		{plain, upsert, "\x01", "", "OK, 1 row"},
	} {
		session := append(mysqlQuery(c.sql), server(mysqlPacket(1, "\x00"+c.rows+mysqlOK[2:]+c.info)))
		session[1] = client(mysqlPacket(1, c.flags+"\x02\x00\x01"))
		if got := last(t, session).Name; got != c.want {
			t.Errorf("%+v: the answer is %q", c, got)
		}
	}
}
