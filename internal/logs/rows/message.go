package rows

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/lockcheck/lockcheck/internal/logs/notation"
)

// Message is what a row says in words, without what loggers and collectors have wrapped around it.
type Message struct {
	Host, PID []byte // from the prefix of the line, or nil
	Syslog    []byte // the line from that host on, if syslog's layout gave it
	Times     []Cell // from the collector's to the program's own
	// For "got it lock=job", Sentences has "got it" and Lines has the whole text. A text without fields is
	// only in Sentences. Of nested messages, the innermost comes last.
	Sentences, Lines [][]byte
}

// Loggers and collectors use these names for the message and the time. The first one in a list wins.
var (
	messageNames = []string{"msg", "message", "@message", "@m", "log", "textPayload", "jsonPayload.message", "jsonPayload.msg", "fields.message", "line", "body", "_raw", "event"}
	timeNames    = []string{"time", "timestamp", "@timestamp", "ts", "t", "@t", "asctime", "datetime", "_time", "timeMillis", "__REALTIME_TIMESTAMP", "date"}
)

// IsMessage reports whether loggers use a name for their message.
func IsMessage(name string) bool {
	return slices.ContainsFunc(messageNames, func(n string) bool { return strings.EqualFold(n, name) })
}

// Find returns the cell with the first of some names that has a value, or an empty one.
func Find(cells []Cell, names ...string) Cell {
	for _, name := range names {
		for _, c := range cells {
			if len(c.Name) == len(name) && len(c.Text) > 0 && strings.EqualFold(name, string(c.Name)) {
				return c
			}
		}
	}
	return Cell{}
}

// mostLayers is how many loggers and collectors may have wrapped a message.
const mostLayers = 4

// Read finds the message of a row. It adds the fields that the message has as JSON or logfmt to the
// row, unless their names are taken. For a line of text, they become its only cells.
func (m *Message) Read(r *Row) {
	*m = Message{Times: m.Times[:0], Sentences: m.Sentences[:0], Lines: m.Lines[:0]}
	var text []byte
	if r.Text {
		text, r.Cells = r.Cells[0].Text, r.Cells[:0]
	} else {
		m.addTimeField(r.Cells)
		text = Find(r.Cells, messageNames...).Text
	}
	for i := 0; i < mostLayers && len(text) > 0; i++ {
		line, outer := m.cutPrefixes(text), len(r.Cells)
		sentence := r.addFields(line)
		if len(sentence) < len(line) {
			m.Lines = append(m.Lines, line)
		}
		if len(sentence) > 0 {
			m.Sentences = append(m.Sentences, sentence)
		}
		if text = Find(r.Cells[outer:], messageNames...).Text; len(m.Times) == 0 || onlyLevel.Match(head(sentence)) {
			m.addTimeField(r.Cells[outer:])
		}
		r.dropRepeats(outer)
		if len(m.Times) == 0 && r.Text && len(r.Cells) > 0 { // fields stand before the time
			if from, to, found := notation.FindTime(sentence); found && !notWhen.Match(sentence[max(from-1, 0):from]) {
				m.addTime(sentence[from:to])
			}
		}
	}
}

// addTimeField adds the time that one of the cells has, if any.
func (m *Message) addTimeField(cells []Cell) {
	if c := Find(cells, timeNames...); c.Text != nil {
		m.Times = append(m.Times, c)
	} else if c := Find(cells, "instant.epochSecond"); c.Text != nil { // Log4j
		m.addTime(fmt.Appendf(nil, "%s.%09s", c.Text, Find(cells, "instant.nanoOfSecond").Text))
	}
}

var timeName = []byte("time")

func (m *Message) addTime(text []byte) { m.Times = append(m.Times, Cell{Name: timeName, Text: text}) }

// dropRepeats removes each of Cells[from:] that repeats the name of an earlier cell.
func (r *Row) dropRepeats(from int) {
	if from == len(r.Cells) {
		return
	}
	seen, kept := map[string]bool{}, r.Cells[:0]
	for i, c := range r.Cells {
		if name := strings.ToLower(string(c.Name)); i < from || !seen[name] {
			seen[name], kept = true, append(kept, c)
		}
	}
	r.Cells = kept
}

// Open parses the JSON or logfmt inside the wanted cells. Each field becomes a cell with a name such
// as "message.lock".
func (r *Row) Open(wanted func(name []byte) bool) {
	for i, c := range r.Cells {
		from := len(r.Cells)
		if !bytes.ContainsAny(c.Text, "{=") || !wanted(c.Name) {
			continue
		}
		sentence := r.addFields(c.Text)
		r.Cells[i].Text = sentence
		for j := from; j < len(r.Cells); j++ {
			r.Cells[j].Name = slices.Concat(c.Name, []byte("."), r.Cells[j].Name)
		}
	}
}

// addFields adds the members of the JSON object at the end of a line, or else its pairs such as lock=job.
// It returns the line without the fields at its end.
func (r *Row) addFields(line []byte) (sentence []byte) {
	for bytes.HasSuffix(line, []byte(" []")) { // Monolog writes this for no fields
		line = line[:len(line)-len(" []")]
	}
	if i := bytes.IndexByte(line, '{'); i >= 0 && isObject(line[i:]) && (i == 0 || line[i-1] != '=') {
		r.addMembers(nil, line[i:], func([]byte) bool { return false })
		return bytes.TrimSpace(line[:i])
	}
	if bytes.IndexByte(line, '=') < 0 {
		return line
	}
	for rest := line; len(rest) > 0; rest = bytes.TrimLeft(rest, " \t") {
		var name, value []byte
		if name, value, rest = cutPair(rest); name == nil {
			sentence = line[:len(line)-len(rest)]
		} else {
			r.Cells = append(r.Cells, Cell{Name: name, Text: value})
		}
	}
	return bytes.TrimSuffix(sentence, []byte(":")) // hclog puts it before the fields
}

func isObject(text []byte) bool { return new(nesting).close(text) == len(text) && json.Valid(text) }

// cutPair splits off a pair of logfmt. If the text begins with anything else, it splits off a word or a
// quotation, and name is nil.
func cutPair(text []byte) (name, value, rest []byte) {
	if i := bytes.IndexAny(text, "= \t\"'[({/:"); i > 0 && text[i] == '=' {
		name, text = text[:i], text[i+1:]
	}
	for end := 1; end < len(text) && text[0] == '"'; end++ {
		switch text[end] {
		case '\\':
			end++
		case '"':
			if plain, err := strconv.Unquote(string(text[:end+1])); err == nil && utf8.Valid(text[:end]) {
				return name, []byte(plain), text[end+1:]
			}
			return name, text[1:end], text[end+1:]
		}
	}
	end := bytes.IndexAny(text, " \t")
	if end < 0 {
		end = len(text)
	}
	return name, bytes.TrimRight(text[:end], ",;"), text[end:]
}

// HasEntry reports whether a text has a line with a time or a host.
func HasEntry(text []byte) bool {
	var m Message
	for line := range bytes.Lines(text) {
		if m.Read(&Row{Text: true, Cells: []Cell{{Text: bytes.TrimSpace(line)}}}); len(m.Times) > 0 || m.Host != nil {
			return true
		}
	}
	return false
}
