package checker

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
)

// HangLimit returns how long a call may stay open after its own limit and all faults have ended. lease is the
// requested one. A client may first have to reconnect, and to wait for the end of an old lease.
func HangLimit(lease time.Duration) time.Duration { return max(3*Recovery, 2*lease) }

// hangs finds the calls on a lock that were still unanswered after HangLimit.
func (cs *claims) hangs(k *lock) (found []window) {
	for _, e := range cs.h.Other {
		var hang record.Hang
		if e.Process != history.Harness || e.F != record.HangEvent || json.Unmarshal(e.Value, &hang) != nil {
			continue
		}
		i := cs.openAt(hang.Client, e.Time)
		if i < 0 {
			continue
		}
		op := &cs.h.Ops[i]
		if op.Key != k.id || record.LockCall(op.Kind) == "" {
			continue
		}
		due := op.Call + hang.Wait*int64(time.Millisecond)
		for _, f := range cs.upsets {
			if f.from < e.Time {
				due = max(due, f.to)
			}
		}
		if e.Time-due >= int64(HangLimit(time.Duration(cs.requested))) {
			found = append(found, window{from: due, to: e.Time, attempt: int32(i), last: -1, cause: CallHangs})
		}
	}
	return found
}

// openAt returns the position in Ops of the operation that a client had not answered at t, or -1.
func (cs *claims) openAt(client string, t int64) int {
	for i, op := range slices.Backward(cs.h.Ops) {
		if op.Call > t || cs.processName(op.Process) != client {
			continue
		}
		if cs.h.AnsweredAt(&op) > t {
			return i
		}
		break
	}
	return -1
}

// recoveredBy returns the time at which faults stop excusing a refused acquire. That is the acquire's answer or,
// in a story, HangLimit after the last fault if that comes first.
func (cs *claims) recoveredBy(op *history.Op) int64 {
	if !cs.moves {
		return op.Ret
	}
	healed := op.Call
	for _, f := range cs.faultsOn(op.Process) {
		if f.during(op.Call, op.Ret) {
			healed = max(healed, min(f.to, op.Ret))
		}
	}
	limit := int64(HangLimit(time.Duration(cs.requested)))
	return min(op.Ret, healed+limit)
}
