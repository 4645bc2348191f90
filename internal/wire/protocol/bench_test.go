package protocol

import "testing"

// benchmark measures a whole connection, from NewDecoder on.
func benchmark(b *testing.B, c conversation) {
	data := make([][]byte, len(c))
	for i, turn := range c {
		data[i] = []byte(turn.data)
	}
	b.ReportAllocs()
	messages := 0
	for b.Loop() {
		d := NewDecoder()
		for i, turn := range c {
			messages += len(d.Feed(turn.request, data[i]))
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(messages), "ns/message")
}

// BenchmarkSimulatedConnection has the traffic of one client in a simulated run.
func BenchmarkSimulatedConnection(b *testing.B) {
	const token = "8f14e45fceea167a5a36dedd4bea2543"
	benchmark(b, conversation{
		command("hello", "2"), server("*2\r\n$5\r\nproto\r\n:2\r\n"),
		command("set", "lock", token, "px", "600", "nx"), server("+OK\r\n"),
		command("evalsha", token+"01234567", "1", "lock", token), server(":1\r\n"),
	})
}

func BenchmarkRecordedConnection(b *testing.B) {
	for _, folder := range []string{"resp", "postgres", "mysql", "grpc", "http"} {
		var longest conversation
		for _, c := range conversations(b, folder) {
			if len(c) > len(longest) {
				longest = c
			}
		}
		b.Run(folder, func(b *testing.B) { benchmark(b, longest) })
	}
}
