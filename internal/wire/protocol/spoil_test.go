package protocol

import (
	"bytes"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"
)

func TestASpoiltBatchEndsWithAParseThatFails(t *testing.T) {
	var data []byte
	for _, m := range []pgproto3.FrontendMessage{&pgproto3.Bind{PreparedStatement: "begin"}, &pgproto3.Execute{}, &pgproto3.Bind{PreparedStatement: "s1"}, &pgproto3.Execute{}, &pgproto3.Sync{}} {
		data, _ = m.Encode(data)
	}
	if !Spoil("PostgreSQL", data) {
		t.Fatal("it was not spoilt")
	}
	var kinds []byte
	for server := pgproto3.NewBackend(bytes.NewReader(data), nil); len(kinds) < 5; {
		m, err := server.Receive()
		if err != nil {
			t.Fatal(err)
		}
		encoded, _ := m.Encode(nil)
		kinds = append(kinds, encoded[0])
	}
	if string(kinds) != "BEBPS" {
		t.Errorf("the server gets %s", kinds)
	}
}

func TestSpoilChangesOnlyTheFirstRequest(t *testing.T) {
	for _, c := range []struct{ protocol, data, want string }{
		{"PostgreSQL", "Q\x00\x00\x00\x0bCOMMIT\x00Q\x00\x00\x00\x0bCOMMIT\x00", "Q\x00\x00\x00\x0blockch\x00Q\x00\x00\x00\x0bCOMMIT\x00"},
		{"MySQL", "\x07\x00\x00\x00\x03COMMIT\x01\x00\x00\x00\x01", "\x07\x00\x00\x00\x03lockch\x01\x00\x00\x00\x01"},
		{"MySQL", "\x09\x00\x00\x00\x03\x00\x01COMMIT", "\x09\x00\x00\x00\x03\x00\x01lockch"},
		{"MySQL", "\x0a\x00\x00\x00\x17\x01\x00\x00\x00\x00\x01\x00\x00\x00", "\x0a\x00\x00\x00\x17\xfe\xff\xff\x7f\x00\x01\x00\x00\x00"},
		{"RESP", "*2\r\n$3\r\nGET\r\n$1\r\nk\r\n", "*2\r\n$3\r\nxxx\r\n$1\r\nk\r\n"},
		{"HTTP", "POST /a HTTP/1.1\r\n\r\n", "POST %a HTTP/1.1\r\n\r\n"},
		// The rest of a request whose beginning has been forwarded stays as it is.
		{"PostgreSQL", "Quite a long text'\x00", ""},
		{"MySQL", "the end of a long statement", ""},
		{"RESP", "value\r\n", ""},
		{"gRPC", "anything", ""},
	} {
		data := []byte(c.data)
		if ok := Spoil(c.protocol, data); ok != (c.want != "") || ok && string(data) != c.want || !ok && string(data) != c.data {
			t.Errorf("%s %q: got %q, %v", c.protocol, c.data, data, ok)
		}
	}
}
