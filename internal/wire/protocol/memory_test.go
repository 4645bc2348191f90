package protocol

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"
	"golang.org/x/net/http2"
)

func liveBytes() int {
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}

// flood is traffic that a decoder would keep if nothing stopped it.
type flood struct {
	name    string
	opening conversation
	times   int
	next    func(i int) turn
	want    string // the result of Unreadable
}

func repeat(t turn) func(int) turn { return func(int) turn { return t } }

func floods() []flood {
	const (
		limit   = "beyond the limits of the decoder"
		waiting = 1024 // requests or streams
		blocks  = 2 * MaxBuffered / (16 << 10)
	)
	block := strings.Repeat("x", 16<<10)
	up, down := repeat(client(block)), repeat(server(block))
	wide := strings.Repeat("𝒳", 64) // the longest names in bytes
	longCommand := repeat(command("DEL", wide, wide))
	query := func(i int) string { return fmt.Sprintf("DELETE FROM %s%d", wide, i) }
	parse := func(i int) string { return pgFrames(&pgproto3.Parse{Name: fmt.Sprint(i), Query: query(i)}) }
	stream := func(i int) uint32 { return uint32(2*i + 1) }
	unfinishedCall := func(i int) turn {
		return client(grpcOpen(stream(i), "/"+wide+"/"+wide) + h2Data(stream(i), false, grpcMessage("")+grpcMessage(block)[:2000]))
	}
	fullTable := func(request bool) turn {
		headers := []byte("\x3f\xe1\xff\x03") // a table of 64 KiB
		for i := range 2000 {
			headers = fmt.Appendf(headers, "\x40\x03%03x\x00", i)
		}
		return turn{request, h2Frames(func(f *http2.Framer) {
			f.WriteHeaders(http2.HeadersFrameParam{StreamID: 1<<31 - 1, EndHeaders: true, BlockFragment: headers})
		})}
	}
	return []flood{
		{"RESP huge value", conversation{client("*2\r\n$3\r\nGET\r\n$500000000\r\n")}, blocks, up, ""},
		{"RESP endless line", append(redis("GET k"), server("+")), blocks, down, ""},
		{"RESP endless array", append(redis("GET k"), server("*?\r\n")), blocks, repeat(server(strings.Repeat("+"+block[:61]+"\r\n", 256))), ""},
		{"RESP deep nesting", redis("GET k"), blocks, repeat(server(strings.Repeat("*1\r\n", 4096))), limit},
		{"RESP full pipeline", nil, waiting, longCommand, ""},
		{"RESP endless pipeline", nil, 10 * waiting, longCommand, limit},
		{"RESP pushes in one call", redis("GET k"), 1, repeat(server(strings.Repeat(">0\r\n", 100_000))), ""},
		{"PostgreSQL huge query", pgSession(client("Q\x7f\x00\x00\x00")), blocks, up, ""},
		{"PostgreSQL huge row", pgSession(server("D\x7f\x00\x00\x00")), blocks, down, ""},
		{"PostgreSQL endless batch", pgSession(), 10 * waiting, func(i int) turn { return client(parse(i)) }, ""},
		{"PostgreSQL full pipeline and table", pgSession(), waiting, func(i int) turn {
			return client(parse(2*i) + parse(2*i+1) + pgFrames(&pgproto3.Sync{}))
		}, ""},
		{"PostgreSQL endless pipeline", pgSession(), 10 * waiting, repeat(client(pgFrames(&pgproto3.Sync{}))), limit},
		{"MySQL huge query", mysqlSession(client("\xff\xff\xff\x00\x03")), blocks, up, ""},
		{"MySQL endless rows", append(mysqlQuery("SELECT a"), server(mysqlPacket(1, "\x01"))), blocks, repeat(server(mysqlPacket(2, block))), ""},
		{"MySQL endless statements", mysqlSession(), 20 * waiting, func(i int) turn {
			if i%2 == 0 {
				return client(mysqlPacket(0, "\x16"+query(i)))
			}
			return server(mysqlPacket(1, fmt.Sprintf("\x00%04x\x00\x00\x00\x00\x00\x00\x00", i)))
		}, ""},
		{"MySQL endless pipeline", mysqlSession(), 10 * waiting, repeat(client(mysqlPacket(0, "\x03"+query(0)))), limit},
		{"HTTP endless header", conversation{client("GET / HTTP/1.1\r\nA: ")}, blocks, up, limit},
		{"HTTP huge body", httpRequest("PUT /", "Content-Length: 5000000000"), blocks, up, ""},
		{"HTTP huge chunk", append(httpRequest("PUT /", "Transfer-Encoding: chunked"), client("7fffffff\r\n")), blocks, up, ""},
		{"HTTP endless response", append(httpRequest("GET /"), server("HTTP/1.0 200 OK\r\n\r\n")), blocks, down, ""},
		{"HTTP pipeline of long heads", nil, blocks, repeat(httpRequest("GET /?" + block)[0]), ""},
		{"HTTP endless pipeline", nil, 10 * waiting, repeat(httpRequest("GET /")[0]), limit},
		{"HTTP/2 huge frame", h2Session(client("\xff\xff\xff\xee\x00\x00\x00\x00\x00")), blocks, up, ""},
		{"HTTP/2 huge headers", h2Session(client("\x7f\x00\x00\x01\x00\x00\x00\x00\x01")), blocks, up, limit},
		{"HTTP/2 endless header", h2Session(client("\x00\x00\x06\x01\x00\x00\x00\x00\x01\x00\x7f\xff\xff\xff\x7f")), blocks,
			repeat(client("\x00\x40\x00\x09\x00\x00\x00\x00\x01" + block)), limit},
		{"HTTP/2 streams with long paths", h2Session(), blocks, func(i int) turn {
			return client(h2Headers(stream(i), true, ":method", "GET", ":path", "/?"+strings.Repeat("~", 16000)))
		}, ""},
		{"gRPC huge message", h2Session(client(grpcOpen(1, "/a/b") + h2Data(1, false, "\x00\x7f\x00\x00\x00"))), blocks, repeat(client(h2Data(1, false, block))), ""},
		{"gRPC all streams and full tables", h2Session(fullTable(true), fullTable(false)), waiting, unfinishedCall, ""},
		{"gRPC endless streams", h2Session(), 2 * waiting, unfinishedCall, limit},
		{"gRPC many finished streams", h2Session(), 4 * waiting, func(i int) turn {
			if i%2 == 0 {
				return unfinishedCall(i)
			}
			return server(h2Headers(stream(i-1), true, ":status", "200", "grpc-status", "0"))
		}, ""},
		{"ZooKeeper huge request", zkSession(client("\x7f\x00\x00\x00")), blocks, up, ""},
		{"ZooKeeper huge reply", zkSession(server("\x7f\x00\x00\x00")), blocks, down, ""},
		{"ZooKeeper full pipeline", zkSession(), waiting, repeat(zkCreate(1, "/"+block[:500], "")), ""},
		{"ZooKeeper endless pipeline", zkSession(), 2 * waiting, repeat(zkCreate(1, "/k", "")), limit},
		{"unknown", nil, blocks, up, "in an unknown protocol"},
	}
}

func TestMaxBuffered(t *testing.T) {
	for _, f := range floods() {
		t.Run(f.name, func(t *testing.T) {
			before, most, d := liveBytes(), 0, NewDecoder()
			for _, turn := range f.opening {
				d.Feed(turn.request, []byte(turn.data))
			}
			for i := range f.times {
				turn := f.next(i)
				d.Feed(turn.request, []byte(turn.data))
				if left := f.times - 1 - i; left%(f.times/4+1) == 0 {
					d.Feed(true, nil) // lets go of the result
					most = max(most, liveBytes()-before)
				}
			}
			if t.Logf("%d KiB", most>>10); most > MaxBuffered {
				t.Errorf("the decoder holds %d bytes, want at most %d", most, MaxBuffered)
			}
			if got := d.Unreadable(); got != f.want {
				t.Errorf("Unreadable() = %q, want %q", got, f.want)
			}
		})
	}
}
