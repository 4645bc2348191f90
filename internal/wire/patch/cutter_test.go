package patch

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
)

func TestFramesDoNotDependOnChunks(t *testing.T) {
	const limit = 40
	random := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		var stream []byte
		var want, got [][]byte
		for i := range 10 {
			packet := mysqlPacket(byte(i), bytes.Repeat([]byte{'x'}, random.IntN(2*limit)))
			stream = append(stream, packet...)
			want = append(want, packet[:min(len(packet), limit)])
		}
		c := cutter{size: mysqlSize}
		for chunk := range slices.Chunk(stream, 1+random.IntN(100)) {
			c.cut(chunk, limit, func(frame []byte) { got = append(got, bytes.Clone(frame)) })
		}
		if !slices.EqualFunc(got, want, bytes.Equal) || !c.isBetweenFrames() {
			t.Fatalf("got %q, want %q", got, want)
		}
	}
}

// socket keeps the filter of a connection.
type socket struct{ filter proxy.Filter }

func (s *socket) Filter(f proxy.Filter) { s.filter = f }
func (*socket) Flush()                  {}

func filterFor(protocol string) proxy.Filter {
	var s socket
	new(Patcher).Attach(&s, Link{Protocol: protocol})
	return s.filter
}

func FuzzNothingChangesWithoutRules(f *testing.F) {
	f.Add(encode(&pgproto3.Query{String: "SELECT 1"}), encode(&pgproto3.ReadyForQuery{TxStatus: 'I'}))
	f.Add(encode(&pgproto3.Parse{Query: "SELECT 1"}), []byte("E\x00\x00\x00\x04Z\x00\x00\x00\x00"))
	f.Add(mysqlPacket(0, []byte("\x16SELECT ?")), mysqlPacket(1, []byte{0, 1}))
	f.Add(mysqlPacket(0), mysqlPacket(1))
	f.Fuzz(func(t *testing.T, up, down []byte) {
		for _, protocol := range []string{"PostgreSQL", "MySQL"} {
			filter := filterFor(protocol)
			for range 2 {
				if !bytes.Equal(filter.Up(bytes.Clone(up)), up) || !bytes.Equal(filter.Down(bytes.Clone(down)), down) {
					t.Fatalf("%s has changed the data", protocol)
				}
			}
		}
	})
}

// BenchmarkFollow measures what a statement with ten rows costs a test that tries no repair.
func BenchmarkFollow(b *testing.B) {
	const sql = "SELECT id, name, stock FROM products WHERE shop = $1"
	request := slices.Concat(encode(&pgproto3.Parse{Query: sql}), encode(&pgproto3.Bind{}), encode(&pgproto3.Execute{}), encode(&pgproto3.Sync{}))
	rows := bytes.Repeat(encode(&pgproto3.DataRow{Values: [][]byte{[]byte("1"), []byte("chair"), []byte("3")}}), 10)
	reply := slices.Concat(
		encode(&pgproto3.ParseComplete{}), encode(&pgproto3.BindComplete{}), rows,
		encode(&pgproto3.CommandComplete{CommandTag: []byte("SELECT 10")}), encode(&pgproto3.ReadyForQuery{TxStatus: 'I'}),
	)
	filter := filterFor("PostgreSQL")
	for b.Loop() {
		filter.Up(request)
		filter.Down(reply)
	}
}
