package checker

import (
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/history"
)

// addOtherLock adds to the witness of a violation the operation on another lock that made room for the second
// grant, if the history shows one. A story asks for each held lock after each move. So the last refusal and
// the second grant enclose what freed the lock.
func (cs *claims) addOtherLock(p *Property) {
	if !cs.moves || p.Cause != GrantedTwice && p.Cause != TwoHolders || len(p.Witness.Holds) != 2 {
		return
	}
	first, second := cs.opAt(p.Witness.Holds[0].Acquire), cs.opAt(p.Witness.Holds[1].Acquire)
	var suspect *history.Op
	for i := second - 1; i > first; i-- {
		op, held := &cs.h.Ops[i], &cs.h.Ops[first]
		switch {
		case op.Kind != history.KindAcquire && op.Kind != history.KindRelease && op.Kind != history.KindRenew:
		case op.Key != held.Key && (suspect == nil || suspicion(op, held) > suspicion(suspect, held)):
			suspect = op
		case op.Key != held.Key:
		case op.Kind != history.KindAcquire || !cs.refused(op):
			return // an operation on this lock may be the cause
		case suspect != nil && !cs.exposed(held.Process, op.Call, cs.h.Ops[second].Ret):
			p.Why += fmt.Sprintf("; since the lock was last refused, %s had sent %s for the lock %q",
				cs.processName(suspect.Process), operationNames[suspect.Kind], cs.h.Keys[suspect.Key])
			p.Witness.Why, p.Witness.Events = p.Why, slices.Sorted(slices.Values(slices.Concat(p.Witness.Events, operationEvents(suspect))))
			return
		default:
			return
		}
	}
}

var operationNames = map[history.Kind]string{history.KindAcquire: "an acquire", history.KindRenew: "a renewal", history.KindRelease: "a release"}

// suspicion ranks the operations on other locks that may have ended a grant. Those of its holder come first,
// and then releases.
func suspicion(op, grant *history.Op) (n int) {
	if op.Process == grant.Process {
		n += 2
	}
	if op.Kind == history.KindRelease {
		n++
	}
	return n
}

// opAt returns the position in Ops of the operation that an event invokes.
func (cs *claims) opAt(index int64) int {
	return slices.IndexFunc(cs.h.Ops, func(op history.Op) bool { return int64(op.Index) == index })
}
