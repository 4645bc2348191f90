package logs

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/sys/shell"
)

// readWords sets the operation and the phase of a client's event. It reports false for a row that is
// no event, or whose words are unknown.
func (r *reader) readWords(e *event) (understood bool, err error) {
	c := r.columns
	f, typ := c.get(fieldF).Text, c.get(fieldType).Text
	what, how := r.glossary.lookup(f), r.glossary.lookup(typ)
	if len(f) == 0 && how.op != noOperation { // the "type" is the event
		f, typ, what, how = typ, nil, how, meaning{}
	}
	e.op, e.phase = what.op, cmp.Or(how.phase, what.phase)
	switch {
	case what.ignore, how.ignore:
	case what.op == noOperation && r.Words.ignoresRest():
		r.dropRest(f)
	case len(f) == 0:
		r.leaveUnread(nil, func() string { return c.lacks(fieldF) + ", or leave out such lines with --value 'ignore=*'" })
	case what.op == noOperation:
		r.leaveUnread(f, func() string { return unknownWord("operation", operationWords, f) })
	case len(typ) > 0 && (how.phase == noPhase || how.op != noOperation && how.op != what.op):
		r.leaveUnread(typ, func() string {
			return unknownWord("type", typeWords, typ) + "; or add --ignore type if the field means something else"
		})
	case what.phase == done && how.phase == unknown:
		return false, fmt.Errorf(`%s contradicts the "type" %s, which is an unknown outcome: add --ignore type if that is the level of the line`, quote(f), quote(typ))
	case e.phase == noPhase && what.op == acquire || e.phase == noPhase && what.op == release:
		return false, fmt.Errorf("%s; if %s is logged when it has happened, add --value %s", c.lacks(fieldType), quote(f), shell.Quote(operations[e.op]+"d="+string(f)))
	case e.phase == noPhase:
		return false, fmt.Errorf("%s, or leave out such lines with --value %s", c.lacks(fieldType), shell.Quote(ignoreWord+"="+string(f)))
	case len(typ) == 0 && e.grants() && len(c.get(fieldError).Text) > 0:
		return false, fmt.Errorf(`the event is %s, but has an "error": give it a "type", or add --ignore error`, quote(f))
	default:
		if e.op == lost {
			e.phase = unknown
		}
		if what.phase != noPhase {
			e.flags |= pastTense
		}
		return true, nil
	}
	return false, nil
}

// Words that a message offers for an unknown value. It does not pick one, since users paste what it says.
const (
	operationWords = "acquired, renewed, released, refused, lost"
	typeWords      = "invoke, ok, fail, info"
)

func unknownWord(what, words string, value []byte) string {
	pattern := strings.Trim(strings.Replace(quote(value), `"...`, "*", 1), `"`)
	return fmt.Sprintf("the %s %s is unknown: add --value %s, where WORD is %s or %s", what, quote(value), shell.Quote("WORD="+pattern), words, ignoreWord)
}

// unknownValue is a value that kept lines from being read.
type unknownValue struct {
	value, why string
	at         place
	count      int
	lacksField bool
}

// leaveUnread records that the current line was not understood because of a value, or because a
// field is missing if value is nil.
func (r *reader) leaveUnread(value []byte, why func() string) {
	const listed = 5
	i := slices.IndexFunc(r.unknown, func(u unknownValue) bool { return u.value == string(value) })
	switch {
	case i >= 0:
	case len(r.unknown) < listed:
		i, r.unknown = len(r.unknown), append(r.unknown, unknownValue{value: string(value), why: why(), at: r.lines, lacksField: value == nil})
	case len(r.unknown) == listed:
		r.unknown = append(r.unknown, unknownValue{value: "\n", why: "more lines are not understood: --value 'ignore=*' leaves out all that have no known meaning", at: r.lines})
		fallthrough
	default:
		i = listed
	}
	r.unknown[i].count++
}

// dropRest leaves out the current row for "ignore=*", unless it seems to be about a lock. f is its operation.
func (r *reader) dropRest(f []byte) {
	c := r.columns
	switch {
	case aboutLocks.Match(f):
		r.leaveUnread(f, func() string {
			return unknownWord("operation", operationWords, f) + "; 'ignore=*' keeps lines about locks"
		})
	case len(f) == 0 && slices.ContainsFunc(c.unread, func(col *column) bool { return r.reportsHold(col.cell.Text) }):
		r.leaveUnread(nil, func() string { return c.lacks(fieldF) })
	default:
		r.countDropped()
	}
}

func (r *reader) reportsHold(text []byte) bool {
	op := r.glossary.lookup(text).op
	return op == acquire || op == release || aboutHolds.Match(text)
}

func (r *reader) countDropped() {
	r.dropped.add(func() string { return "'ignore=*' left out lines such as " + r.where(r.lines) })
}

// skipText leaves out a line that is not JSON, if the rules allow that.
func (r *reader) skipText(text []byte) error {
	switch {
	case r.glossary.lookup(text).ignore:
	case r.reportsHold(text):
		return fmt.Errorf("not JSON, but about a lock: %s; remove what stands before the JSON, or leave out a line that is no event with --value 'ignore=PATTERN'", quote(text))
	case !r.Words.ignoresRest():
		return fmt.Errorf("not JSON: %s; remove such lines, or leave them out with --value 'ignore=*'", quote(text))
	default:
		r.countDropped()
	}
	return nil
}

// keyInWords returns the name of the lock in the operation of the current row, or nil.
func (r *reader) keyInWords(e *event) []byte {
	f := r.columns.get(fieldF).Text
	pattern := r.glossary.lookup(f).wildcard
	switch {
	case pattern == nil:
	case pattern.NumSubexp() > 0:
		return pattern.FindSubmatch(f)[1]
	case !e.grants() || slices.Contains(r.Fields.ignored, fieldKey.String()):
	case r.keylessGrant == "":
		r.keylessGrant = string(f)
	case r.keylessGrant != string(f):
		r.leaveUnread([]byte(r.keylessGrant), func() string {
			return fmt.Sprintf("%s and %s may name different locks: mark the name, as in --value 'acquired=got lock {key}', or add --ignore key if there is one lock", quote(r.keylessGrant), quote(f))
		})
	}
	return nil
}
