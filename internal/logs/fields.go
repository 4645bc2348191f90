package logs

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/logs/notation"
	"github.com/lockcheck/lockcheck/internal/logs/stream"
)

// field is a field of history.Event.
type field uint8

const (
	fieldTime field = iota
	fieldProcess
	fieldType
	fieldF
	fieldKey
	fieldToken
	fieldTTL
	fieldUntil
	fieldValue
	fieldError
	fieldIndex
	fieldClient
	fieldOp
	fieldSent
	fieldCount
)

var fieldNames = [fieldCount]string{"time", "process", "type", "f", "key", "token", "ttl", "until", "value", "error", "index", "client", "op", "sent"}

func (f field) String() string { return fieldNames[f] }

// usualNames has words by which other logs name the fields, the likeliest first. They serve only
// to find a header and to suggest a flag, since "resource" or "status" may mean anything.
var usualNames = [fieldCount][]string{
	fieldTime:    {"timestamp", "time", "ts", "datetime", "asctime", "date", "when"},
	fieldProcess: {"process", "client", "owner", "holder", "worker", "pod", "logstream", "instance", "host", "hostname", "node", "pid", "thread"},
	fieldType:    {"status", "result", "outcome", "success"},
	fieldF:       {"event", "action", "operation", "op", "msg", "message", "textpayload"},
	fieldKey:     {"lock", "lockname", "key", "resource", "mutex"},
	fieldToken:   {"fence", "fencing", "token"},
	fieldTTL:     {"ttl", "lease"},
}

// Names under which Fields.Map finds a row's file, and the host and the process id in its prefix.
const (
	fileField = "@file"
	hostField = "@host"
	pidField  = "@pid"
)

// Fields says what the logs call the fields of an event. The zero value reads each field by its own
// name, in any case.
type Fields struct {
	// mapped has the alternatives for each field. An alternative is one name, or several whose values
	// are joined.
	mapped  [fieldCount][][]string
	ignored []string
}

// Map adds a rule such as "key=lock" or "process=host+pid".
func (f *Fields) Map(rule string) error {
	name, sources, _ := strings.Cut(rule, "=")
	i := slices.Index(fieldNames[:], normalName(name))
	if i < 0 || strings.TrimSpace(sources) == "" {
		return fmt.Errorf("want FIELD=YOURS, as in key=lock, where FIELD is one of %s", strings.Join(fieldNames[:], ", "))
	}
	var parts []string
	for part := range strings.SplitSeq(sources, "+") {
		parts = append(parts, normalName(part))
	}
	f.mapped[i] = append(f.mapped[i], parts)
	return nil
}

// Ignore says that a field of the logs does not matter. "*" stands for all that are not read.
func (f *Fields) Ignore(name string) { f.ignored = append(f.ignored, normalName(name)) }

func (f *Fields) empty() bool {
	return len(f.ignored) == 0 && !slices.ContainsFunc(f.mapped[:], func(m [][]string) bool { return m != nil })
}

func (f *Fields) ignores(name string) bool {
	return slices.Contains(f.ignored, name) || slices.Contains(f.ignored, "*")
}

// alternatives returns the names from which a field is read. Its own name comes last, unless that
// is ignored or stands for another field.
func (f *Fields) alternatives(of field) [][]string {
	own := []string{of.String()}
	taken := slices.ContainsFunc(f.mapped[:], func(m [][]string) bool {
		return slices.ContainsFunc(m, func(names []string) bool { return slices.Equal(names, own) })
	})
	if taken || slices.Contains(f.ignored, own[0]) {
		return f.mapped[of]
	}
	return append(slices.Clip(f.mapped[of]), own)
}

// isRead reports whether a name is that of a field, or occurs in a rule.
func (f *Fields) isRead(name []byte) bool {
	normal := normalName(string(name))
	return slices.Contains(fieldNames[:], normal) || slices.ContainsFunc(f.mapped[:], func(m [][]string) bool {
		return slices.ContainsFunc(m, func(names []string) bool { return slices.Contains(names, normal) })
	})
}

// readsInside reports whether --field reads from inside a cell, as "message.lock" does from "message".
func (f *Fields) readsInside(name []byte) bool {
	prefix := normalName(string(name)) + "."
	return slices.ContainsFunc(slices.Concat(slices.Concat(f.mapped[:]...)...), func(n string) bool { return strings.HasPrefix(n, prefix) })
}

// IsEvent reports whether the cells of a line look like an event, and not like a title.
func (*Fields) IsEvent(cells []string) bool {
	return len(cells) > 2 && slices.ContainsFunc(cells, isOperation)
}

// IsHeader reports whether enough cells are names of fields: two, and three in a wide table.
func (f *Fields) IsHeader(cells []string) bool {
	n := 0
	for _, name := range cells {
		usual := slices.ContainsFunc(usualNames[:], func(words []string) bool { return resemblance(normalName(name), words) >= 0 })
		if f.isRead([]byte(name)) || usual && len(notation.Words(name)) <= 2 {
			n++
		}
	}
	return n >= 2 && 4*n >= min(len(cells), 12)
}

// normalName returns a name of a field without case and surrounding space.
func normalName(name string) string {
	return strings.ToLower(strings.TrimSpace(strings.Trim(strings.TrimPrefix(name, stream.ByteOrderMark), `"`)))
}

// resemblance returns the position of the first of the words that is part of a name, or -1.
func resemblance(name string, words []string) int {
	parts := notation.Words(name)
	return slices.IndexFunc(words, func(word string) bool { return slices.Contains(parts, word) })
}
