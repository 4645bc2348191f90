package wire_test

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/internal/wire"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
	"github.com/lockcheck/lockcheck/scenarios"
)

// resp returns commands as a Redis client sends them.
func resp(commands ...string) (data string) {
	for _, command := range commands {
		words := strings.Fields(command)
		data += fmt.Sprintf("*%d\r\n", len(words))
		for _, word := range words {
			data += fmt.Sprintf("$%d\r\n%s\r\n", len(word), word)
		}
	}
	return data
}

type buffer struct{ bytes.Buffer }

func (*buffer) Close() error { return nil }

// connection is a connection of the client A to the server s.
type connection struct {
	*wire.Wire
	tap  proxy.Tap
	text buffer
	held []string // for each fault that hit: the name of its message, and the data that was held
	rest string
}

func connect(o wire.Options) *connection {
	c := &connection{}
	o.Events, o.Servers, o.Nodes = history.NewRecorder(&c.text), []string{"s"}, map[string]string{"A": "A"}
	o.Limit = cmp.Or(o.Limit, math.MaxInt)
	o.Hit = func(h wire.Hit) { c.held = append(c.held, h.Name, c.rest) }
	c.Wire = wire.New(o)
	c.tap = c.Tap(proxy.Link{Source: "A", Target: "s"})
	return c
}

// do invokes an operation, and passes its chunks: a request, its reply, the next request, and so on.
func (c *connection) do(operation string, chunks ...string) {
	c.Events.Record(history.Event{Process: "A", Type: history.Invoke, F: operation, Key: "k"})
	for i, chunk := range chunks {
		stops, _ := c.tap(i%2 == 0, []byte(chunk))
		for _, stop := range stops {
			c.rest = chunk[stop.Offset:]
			stop.During(nil)
		}
	}
	c.Events.Record(history.Event{Process: "A", Type: history.OK, F: operation, Key: "k"})
}

// recorded ends the wire, and reads its messages from the history.
func (c *connection) recorded(t *testing.T) []wire.Message {
	t.Helper()
	return wire.Recorded(c.history(t))
}

// history ends the wire.
func (c *connection) history(t *testing.T) *history.History {
	t.Helper()
	c.End()
	if err := c.Events.Close(); err != nil {
		t.Fatal(err)
	}
	h, err := history.Decode(bytes.NewReader(c.text.Bytes()), history.ReadOptions{Name: "history"})
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func requests(all []wire.Message) (names []string) {
	for _, m := range all {
		if m.To != "" {
			names = append(names, strings.TrimSpace(m.Describe(m.Name)+" "+m.Kind))
		}
	}
	return names
}

func TestPollsAreRepetitionsAndOtherCommandsAreNot(t *testing.T) {
	c := connect(wire.Options{})
	get := resp("GET k")
	c.do("acquire", resp("HELLO 3"), "%0\r\n", get, "$1\r\nB\r\n", get, "$1\r\nB\r\n", get, "$1\r\nB\r\n", resp("DEL k"), ":1\r\n", resp("PING"), "+PONG\r\n")
	c.do("release", get, "$1\r\nB\r\n")
	want := []string{
		"A's acquire 1 to s [HELLO 3] handshake", "A's acquire 1 to s [GET k]", "A's acquire 1 to s (message 2) [GET k]",
		"A's acquire 1 to s [DEL k]", "A's acquire 1 to s [PING] ping", "A's release 1 to s [GET k]",
	}
	if got := requests(c.recorded(t)); !slices.Equal(got, want) {
		t.Errorf("%q\nwant %q", got, want)
	}
}

func TestRequestsOfEqualSizeAreNoRepetitions(t *testing.T) {
	c := connect(wire.Options{})
	c.do("release", resp("GET x1"), "$-1\r\n", resp("GET x2"), "$-1\r\n", resp("GET x3"), "$-1\r\n", resp("DEL x1"), ":0\r\n")
	want := []string{
		"A's release 1 to s [GET x1]", "A's release 1 to s (message 2) [GET x2]", "A's release 1 to s (message 3) [GET x3]",
		"A's release 1 to s [DEL x1]",
	}
	if got := requests(c.recorded(t)); !slices.Equal(got, want) {
		t.Errorf("%q\nwant %q", got, want)
	}
}

func TestAChunkWithWorkIsNoHandshake(t *testing.T) {
	for chunk, want := range map[string]bool{resp("HELLO 3", "SELECT 1"): true, resp("HELLO 3", "GET k"): false, resp("PING"): false} {
		if _, got := connect(wire.Options{}).tap(true, []byte(chunk)); got != want {
			t.Errorf("%q: handshake is %v", chunk, got)
		}
	}
}

func TestWhereFaultsHit(t *testing.T) {
	pipeline := resp("WATCH k", "GET k", "GET j")
	for name, c := range map[string]struct {
		at   scenarios.Message
		want []string
	}{
		"a command in a pipeline":  {scenarios.Message{To: "s", Command: "GET", Number: 2}, []string{"GET j", resp("GET j")}},
		"a command in lower case":  {scenarios.Message{To: "s", Command: "del", Number: 1}, []string{"DEL k", resp("DEL k")}},
		"a reply in a pipeline":    {scenarios.Message{From: "s", Command: "GET", Number: 1}, []string{"GET k → nil", "$-1\r\n$1\r\nA\r\n"}},
		"a chunk, without command": {scenarios.Message{To: "s", Number: 1}, []string{"WATCH k", pipeline}},
		"the second chunk":         {scenarios.Message{To: "s", Number: 2}, []string{"DEL k", resp("DEL k")}},
		"the reply to that":        {scenarios.Message{From: "s", Number: 2}, []string{"DEL k → 1", ":1\r\n"}},
		"a command never sent":     {scenarios.Message{To: "s", Command: "SET", Number: 1}, nil},
	} {
		c.at.Client, c.at.Do, c.at.Nth = "A", "release", 1
		conn := connect(wire.Options{Faults: []scenarios.MessageFault{{Fault: "reset", Message: c.at}}})
		conn.do("acquire", resp("SET k A"), "+OK\r\n")
		conn.do("release", pipeline, "+OK\r\n$-1\r\n$1\r\nA\r\n", resp("DEL k"), ":1\r\n")
		conn.recorded(t)
		if !slices.Equal(conn.held, c.want) {
			t.Errorf("%s: held %q, want %q", name, conn.held, c.want)
		}
		if hint := conn.Hint(c.at); c.want == nil && !strings.HasSuffix(hint, "WATCH, GET, DEL") {
			t.Errorf("%s: the hint is %q", name, hint)
		}
	}
}

// Saved scenarios without a command count chunks, and take all of one size for repetitions.
func TestChunksKeepTheirNumbers(t *testing.T) {
	at := scenarios.Message{Client: "A", Do: "acquire", Nth: 1, To: "s", Number: 3}
	c, get := connect(wire.Options{Faults: []scenarios.MessageFault{{Fault: "reset", Message: at}}}), resp("GET k")
	c.do("acquire", get, "$-1\r\n", get, "$-1\r\n", resp("DEL k"), "$-1\r\n", resp("SET k A"), "+OK\r\n")
	if c.recorded(t); len(c.held) == 0 || c.held[0] != "SET k" {
		t.Errorf("held %q, want the SET", c.held)
	}
}

func TestUnreadableTrafficIsCountedInChunks(t *testing.T) {
	for first, why := range map[string]string{"\x16\x03\x01\x00\x05\x01hello": "encrypted", "\x00\x01\x02 give me the lock k, please": "in an unknown protocol"} {
		at := scenarios.Message{Client: "A", Do: "acquire", Nth: 1, To: "s", Number: 2}
		c := connect(wire.Options{Faults: []scenarios.MessageFault{{Fault: "reset", Message: at}}})
		c.do("acquire", first, "yes", "again", "no")
		all := c.recorded(t)
		if len(all) != 4 || all[2].Message != at || !slices.Equal(c.held, []string{"5 bytes", "again"}) {
			t.Errorf("%s: held %q of %+v", why, c.held, all)
		}
		if said := wire.Unreadable(all); !strings.Contains(said, "to s is "+why) || !strings.Contains(c.text.String(), said) {
			t.Errorf("%s: the history lacks the remark %q", why, said)
		}
	}
}

func TestSecretsStayOutOfTheHistory(t *testing.T) {
	at := scenarios.Message{Client: "A", Do: "acquire", Nth: 1, From: "s", Command: "GET", Number: 1}
	c := connect(wire.Options{
		Secrets: secret.Find([]string{"redis://:known-secret@host"}, nil), Faults: []scenarios.MessageFault{{Fault: "reset", Message: at}},
	})
	c.do("acquire", resp("AUTH user other-secret"), "+OK\r\n", resp("GET known-secret"), "$-1\r\n")
	if all := c.recorded(t); len(all) != 4 || strings.Contains(c.text.String()+c.held[0], "-secret") {
		t.Errorf("held %q in\n%s", c.held, &c.text)
	}
}

func TestLongRunsRecordUpToTheirLimit(t *testing.T) {
	for limit, want := range map[int]int{0: 2400, 7: 7} {
		at := scenarios.Message{Client: "A", Do: "check", Nth: 1200, To: "s", Command: "GET", Number: 1}
		c := connect(wire.Options{Limit: limit, Faults: []scenarios.MessageFault{{Fault: "reset", Message: at}}})
		for range 1200 {
			c.do("check", resp("GET k"), "$-1\r\n")
		}
		if got := len(c.recorded(t)); got != want || len(c.held) == 0 {
			t.Errorf("limit %d: %d messages, want %d; held %q", limit, got, want, c.held)
		}
	}
}
