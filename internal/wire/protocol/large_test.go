package protocol

import (
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"
)

func TestLargeMessagesKeepTheirNames(t *testing.T) {
	large := strings.Repeat("x", 100<<10)
	full := strings.Repeat("x", 1<<24-1) // MySQL continues a packet of this size in the next
	query := "\x03DELETE FROM locks WHERE a = '"
	for want, c := range map[string]conversation{
		"SET k NX → OK": {command("SET", "k", large, "NX"), server("+OK\r\n")},
		"INSERT INTO locks … → ERROR 23505": pgSession(
			client(pgFrames(&pgproto3.Parse{Query: "INSERT INTO locks VALUES ($1, '" + large + "')"},
				&pgproto3.Bind{Parameters: [][]byte{[]byte(large)}}, &pgproto3.Execute{}, &pgproto3.Sync{})),
			server(pgFrames(&pgproto3.ErrorResponse{Severity: "ERROR", Code: "23505", Message: large}, pgReady))),
		"DELETE FROM locks … → 1 row": mysqlSession(
			client(mysqlPacket(0, query+full[len(query):])+mysqlPacket(1, "'")),
			server(mysqlPacket(2, "\x01")+mysqlPacket(3, "\x03def")+mysqlPacket(4, "\xfe"+full[1:])+mysqlPacket(5, "")+mysqlPacket(6, "\xfe"+mysqlOK[1:]))),
		"KV/Put → response": append(grpcCall("/etcdserverpb.KV/Put", large),
			server(h2Headers(1, false, ":status", "200")+h2Data(1, false, grpcMessage(large)))),
	} {
		if got := title(last(t, c)); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
