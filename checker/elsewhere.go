package checker

import (
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/history"
)

// addOtherLock adds to the witness of a violation the operation on another lock that made room for the second
// grant, if the history shows one. The last refusal and the second grant enclose what freed the lock, if the
// history has everything that happened.
func (r *results) addOtherLock(p *Property) {
	unexplained := p.Cause == GrantedTwice || p.Cause == TwoHolders
	if !r.Watched || !unexplained || len(p.Witness.Holds) != 2 {
		return
	}
	first, _ := r.Position(int32(p.Witness.Holds[0].Acquire))
	second, _ := r.Position(int32(p.Witness.Holds[1].Acquire))
	refusal := r.lastRefusal(first, second)
	if refusal == none {
		return
	}
	var suspect *history.Op
	most := 1
	for i := refusal + 1; i < second; i++ {
		if n := suspicion(&r.Ops[i], &r.Ops[first]); n >= most {
			suspect = &r.Ops[i]
			most = n
		}
	}
	if suspect == nil {
		return
	}
	p.Why += fmt.Sprintf("; since the lock was last refused, %s had sent %s for the lock %q", r.Processes[suspect.Process], operationNames[suspect.Kind], r.Keys[suspect.Key])
	p.Witness.Why = p.Why
	p.Witness.Events = slices.Sorted(slices.Values(slices.Concat(p.Witness.Events, operationEvents(suspect))))
}

// lastRefusal returns the position of the last request for a lock between two of its grants, if that is a refused
// acquire, and no fault has come since. Otherwise it returns none, because something else may be the cause.
func (r *results) lastRefusal(first, second int) int {
	for i := second - 1; i > first; i-- {
		op := &r.Ops[i]
		if op.Key != r.Ops[first].Key || operationNames[op.Kind] == "" {
			continue
		}
		if op.Kind == history.KindAcquire && r.Refused(op) && !r.Eventful(op.Call, r.Ops[second].Ret) {
			return i
		}
		break
	}
	return none
}

var operationNames = map[history.Kind]string{history.KindAcquire: "an acquire", history.KindRenew: "a renewal", history.KindRelease: "a release"}

// suspicion ranks the operations that may have ended a grant of another lock: those of its holder first, and
// releases before others. It is 0 for the acquires and renewals of other clients, which runs have all the time.
func suspicion(op, grant *history.Op) (n int) {
	if operationNames[op.Kind] != "" && op.Process == grant.Process {
		n += 2
	}
	if op.Kind == history.KindRelease {
		n++
	}
	return n
}
