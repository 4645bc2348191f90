package protocol

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"
	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
)

// This file builds the traffic that recordings cannot supply.

func command(args ...string) turn {
	text := fmt.Sprintf("*%d\r\n", len(args))
	for _, arg := range args {
		text += fmt.Sprintf("$%d\r\n%s\r\n", len(arg), arg)
	}
	return client(text)
}

// redis sends the words of a line as a command.
func redis(line string) conversation { return conversation{command(strings.Fields(line)...)} }

func pgFrames(messages ...pgproto3.Message) string {
	var b []byte
	for _, m := range messages {
		b, _ = m.Encode(b)
	}
	return string(b)
}

var pgReady = &pgproto3.ReadyForQuery{TxStatus: 'I'}

func pgSession(turns ...turn) conversation {
	return append(conversation{
		client(pgFrames(&pgproto3.StartupMessage{ProtocolVersion: 3 << 16, Parameters: map[string]string{"user": "app"}})),
		server(pgFrames(&pgproto3.AuthenticationOk{}, pgReady)),
	}, turns...)
}

func pgQuery(sql string) conversation {
	return pgSession(client(pgFrames(&pgproto3.Query{String: sql})))
}

func mysqlPacket(sequence byte, body string) string {
	return string([]byte{byte(len(body)), byte(len(body) >> 8), byte(len(body) >> 16), sequence}) + body
}

const mysqlOK = "\x00\x00\x00\x02\x00\x00\x00"

func mysqlSession(turns ...turn) conversation {
	return append(conversation{
		server(mysqlPacket(0, "\x0a8.4.0\x00\x01\x00\x00\x00saltsalt\x00\xff\xff\xff\x02\x00\xff\xff")),
		client(mysqlPacket(1, "\x00\x02\x00\x01")), // protocol 4.1, without EOF packets
		server(mysqlPacket(2, mysqlOK)),
	}, turns...)
}

func mysqlQuery(sql string) conversation { return mysqlSession(client(mysqlPacket(0, "\x03"+sql))) }

func httpRequest(line string, headers ...string) conversation {
	return conversation{client(line + " HTTP/1.1\r\n" + strings.Join(append(headers, "\r\n"), "\r\n"))}
}

// h2Frames returns what write writes.
func h2Frames(write func(*http2.Framer)) string {
	var b bytes.Buffer
	write(http2.NewFramer(&b, nil))
	return b.String()
}

// h2Block encodes names and values, without referring to earlier blocks.
func h2Block(fields ...string) []byte {
	var b bytes.Buffer
	for e := hpack.NewEncoder(&b); len(fields) > 0; fields = fields[2:] {
		e.WriteField(hpack.HeaderField{Name: fields[0], Value: fields[1]})
	}
	return b.Bytes()
}

func h2Headers(stream uint32, end bool, fields ...string) string {
	return h2Frames(func(f *http2.Framer) {
		f.WriteHeaders(http2.HeadersFrameParam{StreamID: stream, EndStream: end, EndHeaders: true, BlockFragment: h2Block(fields...)})
	})
}

func h2Data(stream uint32, end bool, data string) string {
	return h2Frames(func(f *http2.Framer) { f.WriteData(stream, end, []byte(data)) })
}

func h2Session(turns ...turn) conversation {
	return append(conversation{client(http2.ClientPreface)}, turns...)
}

func grpcOpen(stream uint32, method string) string {
	return h2Headers(stream, false, ":method", "POST", ":path", method, "content-type", "application/grpc")
}

func grpcMessage(body string) string {
	return string(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(body)))) + body
}

func grpcCall(method, body string) conversation {
	return h2Session(client(grpcOpen(1, method) + h2Data(1, true, grpcMessage(body))))
}
