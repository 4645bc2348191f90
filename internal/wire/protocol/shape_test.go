package protocol

import (
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"
)

func last(t *testing.T, c conversation) Message {
	messages, outcome := c.decode(t)
	if len(messages) == 0 {
		t.Fatalf("%+v is %s and has no messages", c, outcome)
	}
	return messages[len(messages)-1]
}

func get(line string) conversation { return httpRequest(line) }

// field encodes a short field of protobuf with a length.
func field(number byte, value string) string {
	return string([]byte{number<<3 | 2, byte(len(value))}) + value
}

// txn sends one operation of etcd on a key: 1 gets, 2 puts and 3 deletes.
func txn(operation byte, key string) conversation {
	return grpcCall("/etcdserverpb.KV/Txn", field(2, field(operation, field(1, key))))
}

func TestDifferentRequestsHaveDifferentShapes(t *testing.T) {
	long := strings.Repeat("long:", 20)
	seen := map[string]string{}
	for _, c := range []conversation{
		redis("GET k"), redis("DEL k"), redis("GET j"), redis("GET lock:1"), redis("GET lock:2"), redis("GET db1"), redis("GET db2"),
		redis("GET " + long + "a"), redis("GET " + long + "b"), redis("GET job-8f14e45fceea-read"), redis("GET job-8f14e45fceea-write"),
		redis("SET k v"), redis("SET k v NX"), redis("SET k v XX"), redis("EVAL acquire 1 k"), redis("EVAL release 1 k"),
		redis("EVALSHA " + strings.Repeat("a", 40) + " 0"), redis("EVALSHA " + strings.Repeat("a", 39) + "b 0"),
		pgQuery("SELECT pg_advisory_lock(1)"), pgQuery("SELECT pg_advisory_unlock(1)"),
		pgQuery("UPDATE locks SET owner = 'a'"), pgQuery("UPDATE locks SET owner = NULL"), pgQuery("DELETE FROM locks"),
		pgQuery("DO $$ BEGIN DELETE FROM locks; END $$"), pgQuery("DO $$ BEGIN TRUNCATE locks; END $$"),
		mysqlQuery("SELECT GET_LOCK('k', 0)"), mysqlQuery("SELECT RELEASE_LOCK('k')"),
		get("GET /k"), get("DELETE /k"), get("GET /k/1"), get("GET /k/2"), get("PUT /k?acquire=a"), get("PUT /k?release=a"),
		txn(1, "k"), txn(2, "k"), txn(3, "k"),
	} {
		shape, request := last(t, c).Shape, c[len(c)-1].data
		if other, ok := seen[shape]; ok {
			t.Errorf("%q and %q both have the shape %q", other, request, shape)
		}
		seen[shape] = request
	}
}

func TestPollsHaveOneShape(t *testing.T) {
	random := rand.NewChaCha8([32]byte{})
	var tokens []string
	for b := range 20 {
		id := make([]byte, 16)
		random.Read(id)
		tokens = append(tokens, hex.EncodeToString(id), hex.EncodeToString(id[:8]), base64.RawURLEncoding.EncodeToString(id),
			fmt.Sprintf("%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:]), fmt.Sprint(1700000000+b))
	}
	for _, poll := range []struct {
		send     func(string) conversation
		template string // with a token and a number
	}{
		{redis, "SET k %s NX PX %d"},
		{redis, "EVAL acquire 1 k %s %d"},
		{redis, "PEXPIRE waiter:%s:alive %d"},
		{redis, "BLPOP wake:%s 0.%d"},
		{pgQuery, "INSERT INTO locks VALUES ('k', '%s', -%d)"},
		{pgQuery, "/* %s */ SAVEPOINT sp_%d"},
		{mysqlQuery, `UPDATE locks SET owner = "%s", until = %d.5`},
		{get, "PUT /v1/session/renew/%s?index=%d"},
		{func(key string) conversation { return txn(2, key) }, "%s/%d"},
	} {
		want := last(t, poll.send(fmt.Sprintf(poll.template, tokens[0], 1))).Shape
		for i, token := range tokens {
			if got := last(t, poll.send(fmt.Sprintf(poll.template, token, i))).Shape; got != want {
				t.Errorf("%q has the shape %q with %s, want %q", poll.template, got, token, want)
				break
			}
		}
	}
}

func TestSumFollowsTheContentOfAReply(t *testing.T) {
	for name, reply := range map[string]func(value string) conversation{
		"RESP": func(v string) conversation { return append(redis("GET k"), server("$2\r\n"+v+"\r\n")) },
		"PostgreSQL": func(v string) conversation {
			return append(pgQuery("SELECT f()"), server(pgFrames(&pgproto3.DataRow{Values: [][]byte{[]byte(v)}},
				&pgproto3.CommandComplete{CommandTag: []byte("SELECT 1")}, pgReady)))
		},
		"MySQL": func(v string) conversation {
			return append(mysqlQuery("SELECT f()"), server(mysqlPacket(1, "\x01")+mysqlPacket(2, "\x03def")+mysqlPacket(3, "\x02"+v)+mysqlPacket(4, "\xfe"+mysqlOK[1:])))
		},
		"gRPC": func(v string) conversation {
			return append(txn(1, "k"), server(h2Headers(1, false, ":status", "200")+h2Data(1, false, grpcMessage(v))))
		},
		"HTTP": func(v string) conversation {
			return append(get("GET /k"), server("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n"+v))
		},
	} {
		c := reply("ab")
		request, a, again, b := last(t, c[:len(c)-1]), last(t, c), last(t, reply("ab")), last(t, reply("ba"))
		if a.Request || a.Shape != request.Shape || a != again || a.Sum == b.Sum {
			t.Errorf("%s: %+v has the replies %+v, %+v and, with other content, %+v", name, request, a, again, b)
		}
	}
}
