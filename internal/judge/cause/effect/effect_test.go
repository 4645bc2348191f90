package effect

import (
	"strings"
	"testing"
	"time"
)

func TestEffects(t *testing.T) {
	for _, c := range []struct {
		protocol, request, answer string
		does                      Does
		outcome                   Outcome
		lease                     time.Duration
	}{
		{"RESP", "SET k NX PX 400", "OK", Takes | Guarded, Yes, 400 * time.Millisecond},
		{"RESP", "SET k EX 2", "OK", Takes, Yes, 2 * time.Second},
		{"RESP", "SET k XX PX 5", "nil", Extends, No, 5 * time.Millisecond},
		{"RESP", "SET k NX GET PX 5", "nil", Takes | Guarded | Reads, Yes, 5 * time.Millisecond},
		{"RESP", "SET k GET NX PX 5", "value", Takes | Guarded | Reads, No, 5 * time.Millisecond},
		{"RESP", "SET k XX GET KEEPTTL", "nil", Extends | Reads, No, 0},
		{"RESP", "SET k XX GET KEEPTTL", "value", Extends | Reads, Yes, 0},
		{"RESP", "SET GET NX PX 5", "nil", Takes | Guarded, No, 5 * time.Millisecond},
		{"RESP", "SET k NX PX 5 G…", "nil", Takes | Guarded, Unknown, 5 * time.Millisecond},
		{"RESP", "GETSET k", "nil", Takes | Reads | Forever, Yes, 0},
		{"RESP", "ZADD k", "0", Takes | Forever, Unknown, 0},
		{"RESP", "PEXPIRE k 5 GT", "0", Extends, Unknown, 5 * time.Millisecond},
		{"RESP", "PEXPIRE k 5", "0", Extends, No, 5 * time.Millisecond},
		{"RESP", "SETNX k", "1", Takes | Guarded | Forever, Yes, 0},
		{"RESP", "SETEX k 3", "OK", Takes, Yes, 3 * time.Second},
		{"RESP", "DEL k", "QUEUED", Deletes, queued, 0},
		{"RESP", "EVAL {GET k; DEL k}", "0", Script | Reads | Deletes | Guarded, No, 0},
		{"RESP", "EVALSHA {DEL k}", "", Script | Deletes, Unknown, 0},
		{"RESP", "EVALSHA {SETNX k; PEXPIRE k}", "value", Script | Takes | Guarded | Extends, Unknown, 0},
		{"RESP", "EVALSHA 5e347261 k", "NOSCRIPT", Opaque, Error, 0},
		{"RESP", "FCALL lock k", "1", Opaque, Yes, 0},

		{"MySQL", "DELETE FROM locks WHERE name = …", "OK, 1 row", Deletes | Anonymous, Yes, 0},
		{"MySQL", "delete from locks where name=?", "OK", Deletes | Anonymous, No, 0},
		{"MySQL", "DELETE FROM locks WHERE name = … AND mark = …", "OK, 10 rows", Deletes | Guarded, Yes, 0},
		{"MySQL", "DELETE FROM locks WHERE owner_id = …", "", Deletes | Guarded, Unknown, 0},
		{"MySQL", "DELETE FROM locks …", "", Deletes | Guarded, Unknown, 0}, // too long to show its conditions
		{"MySQL", "INSERT INTO l VALUES (…) ON DUPLICATE KEY UPDATE o = …", "OK, 2 rows", Takes, Yes, 0},
		{"MySQL", "INSERT INTO l VALUES (…) ON DUPLICATE KEY UPDATE o = IF(e < NOW(), …, o)", "OK", Takes | Guarded, No, 0},
		{"MySQL", "SELECT GET_LOCK(…, …)", "1 row: 0", Takes | Guarded | Session, No, 0},
		{"PostgreSQL", "INSERT INTO l VALUES ($1) ON CONFLICT DO NOTHING", "INSERT 0 0", Takes | Guarded, No, 0},
		{"PostgreSQL", "UPDATE l SET ends = $2 WHERE name = $1", "UPDATE 1", Updates | Anonymous, Yes, 0},
		{"PostgreSQL", "UPDATE l SET ends = $2 WHERE name = $1 AND ends > now()", "UPDATE 0", Updates | Guarded | Anonymous, No, 0},
		{"PostgreSQL", "SELECT pg_advisory_xact_lock($1)", "1 row", Takes | Guarded | Session | UntilCommit, Yes, 0},
		{"PostgreSQL", "SELECT pg_advisory_unlock($1)", "1 row: false", Deletes | Guarded | Session, No, 0},
		{"PostgreSQL", "SELECT o FROM l WHERE name = $1 FOR UPDATE", "1 row", LocksRows | Opaque, Unknown, 0},
		{"PostgreSQL", "SELECT NOT pg_try_advisory_lock($1)", "1 row: false", Takes | Guarded | Session, Unknown, 0},
		{"PostgreSQL", "SELECT pg_try_advisory_lock(hashtext($1)) IS FALSE", "1 row: false", Takes | Guarded | Session, Unknown, 0},
		{"PostgreSQL", "END TRANSACTION AND NO CHAIN", "COMMIT", Ends, Unknown, 0},
		{"PostgreSQL", "ROLLBACK …", "ROLLBACK", Opaque, Unknown, 0},
		{"PostgreSQL", "COMMIT PREPARED …", "COMMIT PREPARED", Opaque, Unknown, 0},
		{"MySQL", "UPDATE l SET e = … WHERE name = … AND owner = …", "OK, 1 row unchanged", Updates | Guarded, Yes, 0},
		{"PostgreSQL", "SELECT take_lock($1)", "ERROR 23505", Opaque, Error, 0},
		{"PostgreSQL", "prepare DELETE FROM l …", "OK", 0, No, 0},

		{"gRPC", "KV/Put", "response", Takes, Yes, 0},
		{"gRPC", "KV/Txn", "response", Opaque, Unknown, 0},
		{"HTTP", "DELETE /locks/job", "200 OK", Opaque, Unknown, 0},
	} {
		if e := Of(c.protocol, c.request, c.answer); e.Does != c.does || e.Outcome != c.outcome || e.Lease != c.lease {
			t.Errorf("%s → %s: does %b with outcome %d and lease %v, want %b, %d and %v", c.request, c.answer, e.Does, e.Outcome, e.Lease, c.does, c.outcome, c.lease)
		}
	}
}

func TestTransactions(t *testing.T) {
	for _, c := range []struct {
		protocol, requests string // the last request but one is compared
		does               Does
		outcome            Outcome
	}{
		{"RESP", "WATCH k→OK,GET k→value,MULTI→OK,DEL k→QUEUED,EXEC→1 item", Deletes | Guarded, Yes},
		{"RESP", "GET k→value,WATCH k→OK,MULTI→OK,DEL k→QUEUED,EXEC→1 item", Deletes, Yes},
		{"RESP", "MULTI→OK,DEL k→QUEUED,EXEC→nil", Deletes, No},
		{"RESP", "MULTI→OK,SET k NX PX 1→QUEUED,EXEC→1 item", Takes | Guarded, Unknown},
		{"PostgreSQL", "BEGIN→BEGIN,SELECT a FROM l FOR UPDATE→1 row,COMMIT→COMMIT", LocksRows | Opaque, Unknown},
		{"PostgreSQL", "SELECT a FROM l FOR UPDATE→1 row,SELECT 1→1 row", Reads, Unknown},
	} {
		var all []*Effect
		for exchange := range strings.SplitSeq(c.requests, ",") {
			request, answer, _ := strings.Cut(exchange, "→")
			all = append(all, new(Of(c.protocol, request, answer)))
		}
		Relate(all)
		if e := all[len(all)-2]; e.Does != c.does || e.Outcome != c.outcome {
			t.Errorf("%s: does %b with outcome %d, want %b and %d", c.requests, e.Does, e.Outcome, c.does, c.outcome)
		}
	}
}
