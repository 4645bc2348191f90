package protocol

import (
	"bytes"
	"cmp"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"
)

// The files in testdata hold conversations, and what a decoder makes of them:
//
//	# a comment
//	= RESP                  a new connection, and its protocol or why it is unreadable
//	> "PING\r\n"            bytes from the client
//		PING [ping]         the messages that end in them, after a tab
//	< "+PONG\r\n"           bytes from the server
//		PING → PONG [ping]
var update = flag.Bool("update", false, "rewrite the expected messages in testdata")

// secret is every password and private value in the tests.
const secret = "hunter2"

// turn is the data of one call of Feed.
type turn struct {
	request bool
	data    string
}

func client(data string) turn { return turn{true, data} }
func server(data string) turn { return turn{false, data} }

// conversation is the traffic of one connection.
type conversation []turn

func parseTurn(t testing.TB, line string) (turn, bool) {
	if line[0] != '>' && line[0] != '<' {
		return turn{}, false
	}
	data, err := strconv.Unquote(strings.TrimSpace(line[1:]))
	if err != nil {
		t.Fatalf("%v in %s", err, line)
	}
	return turn{line[0] == '>', data}, true
}

// files returns the content of the files in the folders of testdata that match a pattern.
func files(t testing.TB, folders string) (paths, texts []string) {
	paths, _ = filepath.Glob(filepath.Join("testdata", folders, "*.txt"))
	if len(paths) == 0 {
		t.Fatalf("no files in testdata/%s", folders)
	}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		texts = append(texts, string(text))
	}
	return paths, texts
}

func conversationsIn(t testing.TB, texts ...string) (all []conversation) {
	for line := range strings.Lines(strings.Join(texts, "")) {
		if line[0] == '=' {
			all = append(all, nil)
		} else if turn, ok := parseTurn(t, line); ok {
			all[len(all)-1] = append(all[len(all)-1], turn)
		}
	}
	return all
}

func conversations(t testing.TB, folders string) []conversation {
	_, texts := files(t, folders)
	return conversationsIn(t, texts...)
}

// reporter is what testing.TB and rapid.T have in common.
type reporter interface{ Fatalf(string, ...any) }

// feed calls Feed, and checks what it promises for any input.
func feed(t reporter, d *Decoder, turn turn) []Message {
	data := []byte(turn.data)
	messages, start := d.Feed(turn.request, data), 0
	if string(data) != turn.data {
		t.Fatalf("Feed changed %q to %q", turn.data, data)
	}
	clear(data) // The caller may reuse its buffer.
	for _, m := range messages {
		printable := utf8.ValidString(m.Name) && !strings.ContainsFunc(m.Name, func(r rune) bool { return !unicode.IsPrint(r) })
		switch {
		case m.Name == "" || !printable || utf8.RuneCountInString(m.Name) > 60:
			t.Fatalf("%+v has a bad name", m)
		case m.Request != turn.request || m.Request && m.Shape == "":
			t.Fatalf("%+v has the wrong direction or no shape", m)
		case m.Start < start || m.Start >= len(data):
			t.Fatalf("%+v does not start between %d and %d", m, start, len(data))
		}
		start = m.Start
	}
	return messages
}

var chunkName = regexp.MustCompile(`^\d+ bytes?$`)

// decode returns what must not depend on how c is split: the messages without Start, no
// chunks, and the outcome.
func (c conversation) decode(t reporter) (all []Message, outcome string) {
	d := NewDecoder()
	for _, turn := range c {
		for _, m := range feed(t, d, turn) {
			if m.Start = 0; d.Unreadable() == "" || !chunkName.MatchString(m.Name) {
				all = append(all, m)
			}
		}
	}
	return all, cmp.Or(d.Unreadable(), d.Protocol(), "undecided")
}

func title(m Message) string {
	text := m.Name + map[Kind]string{Handshake: " [handshake]", Ping: " [ping]"}[m.Kind]
	if m.Answers == "" {
		return text
	}
	return m.Answers + " → " + text
}

// annotate returns a file with the messages and outcomes that the decoder finds in it.
func annotate(t *testing.T, text string) []byte {
	var out bytes.Buffer
	var d *Decoder
	connections := conversationsIn(t, text)
	for line := range strings.Lines(text) {
		switch line[0] {
		case '\t':
		case '=':
			_, outcome := connections[0].decode(t)
			d, connections = NewDecoder(), connections[1:]
			fmt.Fprintf(&out, "= %s\n", outcome)
		default:
			out.WriteString(line)
		}
		if turn, ok := parseTurn(t, line); ok {
			for _, m := range feed(t, d, turn) {
				fmt.Fprintf(&out, "\t%s\n", title(m))
			}
		}
	}
	return out.Bytes()
}

func TestConversations(t *testing.T) {
	paths, texts := files(t, "*")
	for i, path := range paths {
		got := annotate(t, texts[i])
		if *update {
			if err := os.WriteFile(path, got, 0o644); err != nil {
				t.Fatal(err)
			}
			continue
		}
		wanted := strings.Split(texts[i], "\n")
		for n, line := range strings.Split(string(got), "\n") {
			if want := wanted[min(n, len(wanted)-1)]; line != want {
				t.Errorf("%s:%d: got %.100q, want %.100q; to see all, run with -update and use git diff", path, n+1, line, want)
				break
			}
		}
	}
}
