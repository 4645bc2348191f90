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
	grant, last := &cs.h.Ops[first], second-1
	for last > first && (cs.h.Ops[last].Key != grant.Key || operationNames[cs.h.Ops[last].Kind] == "") {
		last--
	}
	if last <= first || cs.h.Ops[last].Kind != history.KindAcquire || !cs.refused(&cs.h.Ops[last]) || cs.eventful(cs.h.Ops[last].Call, cs.h.Ops[second].Ret) {
		return // something else may be the cause
	}
	var suspect *history.Op
	for i, most := last+1, 1; i < second; i++ {
		if n := suspicion(&cs.h.Ops[i], grant); n >= most {
			suspect, most = &cs.h.Ops[i], n
		}
	}
	if suspect == nil {
		return
	}
	p.Why += fmt.Sprintf("; since the lock was last refused, %s had sent %s for the lock %q", cs.processName(suspect.Process), operationNames[suspect.Kind], cs.h.Keys[suspect.Key])
	p.Witness.Why, p.Witness.Events = p.Why, slices.Sorted(slices.Values(slices.Concat(p.Witness.Events, operationEvents(suspect))))
}

var operationNames = map[history.Kind]string{history.KindAcquire: "an acquire", history.KindRenew: "a renewal", history.KindRelease: "a release"}

// suspicion ranks the operations that may have ended a grant of another lock: those of its holder first, and
// releases before others. It is 0 for the acquires and renewals of other clients, which stories make all the time.
func suspicion(op, grant *history.Op) (n int) {
	if operationNames[op.Kind] != "" && op.Process == grant.Process {
		n += 2
	}
	if op.Kind == history.KindRelease {
		n++
	}
	return n
}

// eventful reports whether a fault was in effect between two times, or a client ended or started.
func (d *disturbances) eventful(from, to int64) bool {
	for process := range d.ends {
		if d.endOfClient(process, from).time <= to {
			return true
		}
	}
	return slices.ContainsFunc(d.upsets, func(f fault) bool { return f.during(from, to) })
}

// opAt returns the position in Ops of the operation that an event invokes.
func (cs *claims) opAt(index int64) int {
	return slices.IndexFunc(cs.h.Ops, func(op history.Op) bool { return int64(op.Index) == index })
}
