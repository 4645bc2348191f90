package protocol

import (
	"strings"
	"testing"
)

// fuzz mutates the conversations in a folder. Its input has turns that begin with a
// marker and a direction, so that inserted bytes do not shift the later turns.
func fuzz(f *testing.F, folder string, more ...conversation) {
	const marker = "\xf5\xf6"
	for _, c := range append(conversations(f, folder), more...) {
		var script []byte
		for _, turn := range c.joined() {
			script = append(script, marker+map[bool]string{true: ">", false: "<"}[turn.request]+turn.data...)
		}
		f.Add(script, uint8(6))
	}
	f.Fuzz(func(t *testing.T, script []byte, size uint8) {
		var c conversation
		for part := range strings.SplitSeq(string(script), marker) {
			if len(part) > 1 {
				c = append(c, turn{part[0] == '>', part[1:]})
			}
		}
		checkSplit(t, c, func() int { return int(size) + 1 })
	})
}

func FuzzRESP(f *testing.F)       { fuzz(f, "resp") }
func FuzzPostgreSQL(f *testing.F) { fuzz(f, "postgres") }
func FuzzMySQL(f *testing.F)      { fuzz(f, "mysql") }
func FuzzGRPC(f *testing.F)       { fuzz(f, "grpc", interleavedStreams) }
func FuzzHTTP(f *testing.F)       { fuzz(f, "http") }
func FuzzZooKeeper(f *testing.F)  { fuzz(f, "zookeeper") }
func FuzzChunks(f *testing.F)     { fuzz(f, "chunks") }
