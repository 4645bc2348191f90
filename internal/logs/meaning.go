package logs

import (
	"cmp"
	"fmt"

	"github.com/lockcheck/lockcheck/internal/sys/shell"
)

// meaningOfRow returns what the message or the field "f" of the current row says.
func (r *reader) meaningOfRow() meaning {
	if r.match.found() {
		return r.match.meaning
	}
	return r.glossary.lookup(r.columns.get(fieldF).Text)
}

// readWords sets the operation and the phase of a client's event. It reports false for a row that is
// no event, or whose words are unknown.
func (r *reader) readWords(e *event, what meaning) (understood bool, err error) {
	c := r.columns
	f, typ := c.get(fieldF).Text, c.get(fieldType).Text
	how := r.glossary.lookup(typ)
	if len(f) == 0 && how.op != noOperation { // the "type" is the event
		f, typ, what, how = typ, nil, how, meaning{}
	}
	e.op, e.phase = what.op, cmp.Or(how.phase, what.phase)
	switch {
	case what.ignore, how.ignore:
	case what.op == noOperation:
		if !r.leaveUnnamed(r.leaveUnread) {
			r.countDropped()
		}
	case what.waits:
		e.flags |= waits
		return true, nil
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
