package protocol

import (
	"flag"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// joined merges the turns that follow each other in one direction.
func (c conversation) joined() (whole conversation) {
	for _, turn := range c {
		if n := len(whole); n > 0 && whole[n-1].request == turn.request {
			whole[n-1].data += turn.data
		} else {
			whole = append(whole, turn)
		}
	}
	return whole
}

// split cuts c into turns of the sizes that next returns.
func (c conversation) split(next func() int) (pieces conversation) {
	for _, t := range c.joined() {
		for t.data != "" {
			n := min(next(), len(t.data))
			pieces, t.data = append(pieces, turn{t.request, t.data[:n]}), t.data[n:]
		}
	}
	return pieces
}

func sameMessages(t reporter, got, want []Message) {
	for i := range min(len(got), len(want)) {
		if got[i] != want[i] {
			t.Fatalf("message %d is %+v, want %+v", i, got[i], want[i])
		}
	}
	if len(got) != len(want) {
		t.Fatalf("got %d messages, want %d", len(got), len(want))
	}
}

// checkSplit compares c in the largest turns with c in turns of the sizes that next returns.
func checkSplit(t reporter, c conversation, next func() int) {
	want, wantOutcome := c.joined().decode(t)
	got, outcome := c.split(next).decode(t)
	if sameMessages(t, got, want); outcome != wantOutcome {
		t.Fatalf("the outcome is %q, want %q", outcome, wantOutcome)
	}
}

func TestSingleBytesGiveTheSameMessages(t *testing.T) {
	for _, c := range conversations(t, "*") {
		checkSplit(t, c, func() int { return 1 })
	}
}

// check runs a property with a fixed seed, unless the flag -rapid.seed gives another.
func check(t *testing.T, property func(*rapid.T)) {
	if seed := flag.Lookup("rapid.seed").Value; seed.String() == "0" {
		seed.Set("1")
	}
	rapid.Check(t, property)
}

func TestAnySplitGivesTheSameMessages(t *testing.T) {
	all := append(conversations(t, "*"), interleavedStreams)
	check(t, func(t *rapid.T) {
		sizes, n := rapid.SliceOfN(rapid.IntRange(1, 300), 1, 20).Draw(t, "sizes"), 0
		for _, c := range all {
			checkSplit(t, c, func() int { n++; return sizes[n%len(sizes)] })
		}
	})
}

// overtakable reports for each turn whether it has only replies for which a client need
// not wait.
func overtakable(t reporter, c conversation) (can []bool) {
	d := NewDecoder()
	for _, turn := range c {
		messages := feed(t, d, turn)
		can = append(can, !turn.request && len(messages) > 0 && !slices.ContainsFunc(messages, func(m Message) bool {
			return m.Kind == Handshake || m.Answers == "" || d.Unreadable() != "" ||
				m.Name == "ready for data" || strings.HasPrefix(m.Answers, "prepare")
		}))
	}
	return can
}

func TestPipeliningGivesTheSameMessages(t *testing.T) {
	all := slices.DeleteFunc(conversations(t, "*"), func(c conversation) bool {
		// HTTP/2 has streams instead. What PostgreSQL says unasked would answer an early request.
		messages, _ := c.decode(t)
		return slices.ContainsFunc(messages, func(m Message) bool {
			return m.Name == "preface" || m.Name == "notice" || strings.HasPrefix(m.Name, "FATAL")
		})
	})
	requestsFirst := func(c conversation) []Message {
		messages, _ := c.decode(t)
		requests := slices.DeleteFunc(slices.Clone(messages), func(m Message) bool { return !m.Request })
		return append(requests, slices.DeleteFunc(messages, func(m Message) bool { return m.Request })...)
	}
	check(t, func(t *rapid.T) {
		depths, n := rapid.SliceOfN(rapid.IntRange(0, 30), 1, 10).Draw(t, "depths"), 0
		for _, c := range all {
			var pipelined, late conversation
			for i, can := range overtakable(t, c) {
				if n++; can {
					late = append(late, c[i])
				} else if c[i].request && len(late) <= depths[n%len(depths)] {
					pipelined = append(pipelined, c[i])
				} else {
					pipelined, late = append(append(pipelined, late...), c[i]), nil
				}
			}
			sameMessages(t, requestsFirst(append(pipelined, late...).joined()), requestsFirst(c))
		}
	})
}

func TestStartSeparatesMessages(t *testing.T) {
	get, del := command("GET", "k").data, command("DEL", "k").data
	reply := func(stream uint32) string {
		return h2Headers(stream, false, ":status", "200") + h2Data(stream, false, grpcMessage("")) + h2Headers(stream, true, "grpc-status", "0")
	}
	chunked := "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nx\r\n0\r\n\r\n"
	for name, test := range map[string]struct {
		conversation
		want []int // in the last turn
	}{
		"pipeline":      {conversation{client(get + del)}, []int{0, len(get)}},
		"begun earlier": {conversation{client(get[:9]), client(get[9:] + del)}, []int{0, len(get) - 9}},
		"fallback":      {conversation{client(get + "*x\r\n")}, []int{0, len(get)}},
		"trailers":      {h2Session(client(grpcOpen(1, "/KV/Txn")+grpcOpen(3, "/KV/Txn")), server(reply(1)+reply(3))), []int{0, len(reply(1))}},
		"last chunk":    {append(httpRequest("GET /"), server(chunked+chunked)), []int{0, len(chunked)}},
	} {
		d := NewDecoder()
		var got []int
		for _, turn := range test.conversation {
			got = nil
			for _, m := range feed(t, d, turn) {
				got = append(got, m.Start)
			}
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: the messages start at %v, want %v", name, got, test.want)
		}
	}
}
