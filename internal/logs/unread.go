package logs

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/lockcheck/lockcheck/internal/logs/rows"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
	"github.com/lockcheck/lockcheck/reports"
)

// leftOut records the rows that are not events. In a list of events, each row must
// be understood. In a program's log, only those about locks must. The last row may decide which of the
// two the logs are, so both lists are kept.
type leftOut struct {
	amongEvents, amongMessages unknownValues
	dropped                    problem // the lines that say nothing about locks
	text                       place   // the first line of text with a time or a host
}

// unknownValue is a value that kept lines from being read.
type unknownValue struct {
	value, why string
	at         place
	count      int
	lacksField bool
}

type unknownValues []unknownValue

// add records that a line was not understood because of a value, or because a field is missing if
// value is nil.
func (u *unknownValues) add(at place, value []byte, why func() string) {
	const listed = 5
	i := slices.IndexFunc(*u, func(u unknownValue) bool { return u.value == string(value) })
	switch {
	case i >= 0:
	case len(*u) < listed:
		i, *u = len(*u), append(*u, unknownValue{value: string(value), why: why(), at: at, lacksField: value == nil})
	case len(*u) == listed:
		*u = append(*u, unknownValue{value: "\n", why: "more lines are not understood: * in a pattern stands for any text, and --value 'ignore=*' leaves out those that are not about locks", at: at})
		fallthrough
	default:
		i = listed
	}
	(*u)[i].count++
}

// leaveUnread records that the current line was not understood, whatever the other lines are.
func (r *reader) leaveUnread(value []byte, why func() string) {
	r.amongEvents.add(r.lines, value, why)
	r.amongMessages.add(r.lines, value, why)
}

// leaveOut handles a message without a meaning. line is nil unless the row is a line of text.
func (r *reader) leaveOut(line []byte, row *rows.Row) {
	c, m := r.columns, &r.message
	record := r.leaveUnread
	if !row.Text {
		r.leaveUnnamed(func(value []byte, why func() string) { r.amongEvents.add(r.lines, value, why) })
		record = func(value []byte, why func() string) { r.amongMessages.add(r.lines, value, why) }
	} else if len(m.Times) > 0 || m.Host != nil {
		r.text = cmp.Or(r.text, r.lines)
	}
	if len(r.events) == 0 && r.request == 0 && serverRequest.Match(line) {
		r.request = r.lines
	}
	about := func(text []byte) bool {
		return mentionsLock(text) && !stackFrame.Match(text) || r.Words.matchInside(text)
	}
	if row.Text && len(m.Times) == 0 { // a title or a stack trace
		about = func(text []byte) bool { return aboutHolds.in(text) && !sourceCode.Match(text) }
	}
	sentences := m.Sentences
	if aboutHolds.in(m.Syslog) {
		sentences = append(sentences, m.Syslog)
	}
	if i := slices.IndexFunc(sentences, about); i >= 0 {
		text := sentences[i][:min(len(sentences[i]), 1<<10)]
		for _, ending := range rows.Endings(text) {
			if aboutLocks.in(ending) {
				text = ending
			}
		}
		record(text, func() string { return unknownWord("message", operationWords, text) })
	} else if slices.ContainsFunc(c.unread, func(col *column) bool { return r.hidesEvent(col, len(m.Sentences) > 0) }) {
		record(nil, func() string { return c.lacks(fieldF) })
	} else {
		r.countDropped()
	}
}

var (
	// stackFrame matches a frame of Java, Node, Python or Go. Collectors put a time before these, too.
	stackFrame = regexp.MustCompile(`^(?:at .*:\d+\)?(?: ~?\[.*\])?|File ".*", line \d+.*|\S+\.go:\d+(?: \+0x\w+)?|\S+\.\w+\(.*\))$`)
	// sourceCode matches a call or an assignment.
	sourceCode = regexp.MustCompile(`\w\(.*\)|\w = `)
)

// hidesEvent reports whether a field that is not read seems to tell an event. Beside a message, only a
// field that matches a rule or is a word such as "acquired" does.
func (r *reader) hidesEvent(col *column, besideMessage bool) bool {
	m := r.glossary.lookup(col.cell.Text)
	if besideMessage {
		return m.op != noOperation && m.phase != noPhase
	}
	return m.op == acquire || m.op == release || m.op != noOperation && m.phase != noPhase || aboutHolds.in(col.cell.Text)
}

// leaveUnnamed records the current row, whose operation is missing or unknown. It reports false
// if "ignore=*" leaves the row out.
func (r *reader) leaveUnnamed(record func(value []byte, why func() string)) bool {
	c := r.columns
	f, rest := c.get(fieldF).Text, r.Words.ignoresRest()
	switch {
	case !rest && len(f) == 0:
		record(nil, func() string { return c.lacks(fieldF) + ", or leave out such lines with --value 'ignore=*'" })
	case !rest:
		record(f, func() string { return unknownWord("operation", operationWords, f) })
	case aboutLocks.in(f):
		record(f, func() string {
			return unknownWord("operation", operationWords, f) + "; 'ignore=*' keeps lines about locks and leaders"
		})
	case len(f) == 0 && slices.ContainsFunc(c.unread, func(col *column) bool { return r.hidesEvent(col, false) }):
		record(nil, func() string { return c.lacks(fieldF) })
	default:
		return false
	}
	return true
}

func (r *reader) countDropped() {
	r.dropped.add(func() string { return "left out lines such as " + r.where(r.lines) })
}

// Words that a message offers for an unknown value. It does not pick one, since users paste what it says.
const (
	operationWords = "acquired, renewed, released, refused, lost"
	typeWords      = "invoke, ok, fail, info"
)

func unknownWord(what, words string, value []byte) string {
	text := fmt.Sprintf("the %s %s is unknown: add %s, where WORD is %s or %s", what, quote(value), valueFlag(value), words, ignoreWord)
	if words == operationWords && slices.Contains(value, ' ') {
		text += ", with {key} in place of a lock's name"
	}
	return text
}

// valueFlag returns a flag whose pattern matches a value, and shows none of its secrets.
func valueFlag(value []byte) string {
	pattern, _, _ := strings.Cut(fmt.Sprintf("%.*s", longestQuote, masked(value)), secret.Mask)
	if i := strings.IndexFunc(pattern, func(c rune) bool { return !unicode.IsPrint(c) }); i >= 0 {
		pattern = pattern[:i]
	}
	if pattern != string(value) {
		pattern += "*"
	}
	return "--value " + shell.Quote("WORD="+pattern)
}

// settleUnread reports the lines that were not understood. It returns an error if no line was.
func (r *reader) settleUnread() error {
	if len(r.events) == 0 && r.request != 0 {
		return r.errorAt(r.request, "%v", errRequests)
	}
	unknown, list := r.amongEvents, &r.reading.Unread
	if r.inWords {
		unknown = r.amongMessages
	}
	if r.inWords && !r.ownEvents { // the phrases cover these locks, so other lines cannot clear them
		list = &r.reading.Gaps
	}
	for _, u := range unknown {
		if len(r.events) == 0 && (u.lacksField || r.text != 0) {
			return r.errorAt(u.at, "%s", u.why)
		}
		text := r.where(u.at) + ": " + u.why
		if u.count > 1 {
			text += fmt.Sprintf(" (%s)", reports.Counted(u.count, "line"))
		}
		*list = append(*list, text)
	}
	if len(r.events) == 0 && r.text != 0 {
		return r.errorAt(r.text, "no line says that a client got or gave up a lock: say which do, as in --value 'acquired=got lock {key}' --value 'released=freed lock {key}'")
	}
	switch {
	case r.Words.ignoresRest():
		r.dropped.text = "'ignore=*' " + r.dropped.text
	case r.inWords || len(unknown) == 0:
		r.dropped.text = "lockcheck " + r.dropped.text + ", which mention no lock"
	default:
		return nil
	}
	r.dropped.appendTo(&r.reading.Notes)
	return nil
}
