package protocol

import (
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/stream"
)

// digestsOf returns the digests of the columns in the last reply with any. It feeds one byte at a time.
func digestsOf(c conversation) (digests []string) {
	d := NewDecoder()
	d.DigestReplies()
	var columns string
	for _, turn := range c {
		for _, b := range []byte(turn.data) {
			for _, m := range d.Feed(turn.request, []byte{b}) {
				columns = m.Columns
			}
		}
	}
	for digest := range slices.Chunk([]byte(columns), stream.DigestSize) {
		digests = append(digests, string(digest))
	}
	return digests
}

// replies has a read of one row with two values, for each store that has columns. "NULL" stands for a missing value.
var replies = map[string]func(first, second string) conversation{
	"PostgreSQL": func(first, second string) conversation {
		row := &pgproto3.DataRow{Values: [][]byte{[]byte(first), []byte(second)}}
		if second == "NULL" {
			row.Values[1] = nil
		}
		return append(pgQuery("SELECT a, b FROM t"), server(pgFrames(row, &pgproto3.CommandComplete{CommandTag: []byte("SELECT 1")}, pgReady)))
	},
	"MySQL": func(first, second string) conversation {
		value := strings.Replace(string(rune(len(second)))+second, "\x04NULL", "\xfb", 1)
		columns := mysqlPacket(1, "\x02") + mysqlPacket(2, "\x03def") + mysqlPacket(3, "\x03def")
		row := mysqlPacket(4, string(rune(len(first)))+first+value)
		return append(mysqlQuery("SELECT a, b FROM t"), server(columns+row+mysqlPacket(5, "\xfe"+mysqlOK[1:])))
	},
	"etcd": func(first, second string) conversation {
		header := field(1, "revision "+second) // it must not count
		key := field(1, first)
		if second != "NULL" {
			key += field(5, second)
		}
		reply := h2Headers(1, false, ":status", "200") + h2Data(1, false, grpcMessage(header+field(2, key+field(6, "lease"))))
		return append(grpcCall("/etcdserverpb.KV/Range", field(1, "k")), server(reply))
	},
}

func TestAValueChangesOnlyTheDigestOfItsColumn(t *testing.T) {
	for store, reply := range replies {
		usual := digestsOf(reply("ada", ""))
		for _, second := range []string{"70", "NULL"} {
			other := digestsOf(reply("ada", second))
			differing := 0
			for column := range min(len(usual), len(other)) {
				if usual[column] != other[column] {
					differing++
				}
			}
			if len(usual) < 2 || len(other) != len(usual) || differing != 1 {
				t.Errorf("%s with %q: %q and %q", store, second, usual, other)
			}
		}
	}
}

func TestAReplyOfRedisIsOneColumn(t *testing.T) {
	get := func(reply string) string { return strings.Join(digestsOf(append(redis("GET k"), server(reply))), ",") }
	if usual := get("$2\r\n70\r\n"); len(usual) != stream.DigestSize || usual == get("$2\r\n30\r\n") || usual == get("$-1\r\n") {
		t.Errorf("the digest is %q", usual)
	}
}

func TestDigestsAreMadeOnlyOnDemand(t *testing.T) {
	if m := last(t, replies["PostgreSQL"]("ada", "70")); m.Columns != "" {
		t.Errorf("%+v", m)
	}
}

func TestOnlyALongValueIsMarkedAsOne(t *testing.T) {
	long := strings.Repeat("x", stream.MaxBody)
	for sql, want := range map[string]bool{
		"UPDATE a SET doc = '" + long + "' WHERE id = 1":        true,
		"INSERT INTO a VALUES (1, '" + long + "')":              true,
		"INSERT INTO a VALUES (take_seat(1), '" + long + "')":   false,
		"DELETE FROM b; INSERT INTO a VALUES ('" + long + "')":  false,
		"UPDATE a SET n = 1 /* " + long + " */ WHERE is_free()": false,
		"SELECT * FROM a WHERE doc = '" + long + "' FOR UPDATE": false,
	} {
		if does := last(t, pgQuery(sql)).Facts.Does; does.Any(fact.LongValue) != want || !does.Any(fact.Unknown) {
			t.Errorf("%.50s: %s", sql, does)
		}
	}
}
