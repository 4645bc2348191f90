package evidence

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
)

// This file reads what lockcheck has seen on the wire, or while it waited for an answer.

// HangLimit returns how long a call may stay open after its own limit and all faults have ended. lease is the
// requested one. A client may first have to reconnect, and to wait for the end of an old lease.
func HangLimit(lease int64) int64 { return max(3*int64(Recovery), 2*lease) }

// ShutdownGrace returns how long a lock may still be refused after a holder that promises to release
// it at shutdown has ended. lease is the requested one.
func ShutdownGrace(lease int64) int64 { return lease / 4 }

// OpenCall is a call for which lockcheck has stopped waiting.
type OpenCall struct {
	Op      *history.Op
	Due     int64 // the end of the time for which the client was allowed to wait
	StillAt int64 // the call had no answer at this time
}

// OpenCalls returns the calls on locks for which lockcheck has stopped waiting.
func (r *Run) OpenCalls() (all []OpenCall) {
	for i := range r.Other {
		e := &r.Other[i]
		var hang record.Hang
		if !isNote(e, record.HangEvent) || json.Unmarshal(e.Value, &hang) != nil {
			continue
		}
		if op := r.openAt(hang.Client, e.Time); op != nil && OnLock(op) {
			all = append(all, OpenCall{op, op.Call + hang.Wait*int64(time.Millisecond), e.Time})
		}
	}
	return all
}

// openAt returns the operation that a client had not answered at t, or nil.
func (r *Run) openAt(client string, t int64) *history.Op {
	for i := range slices.Backward(r.Ops) {
		op := &r.Ops[i]
		if op.Call > t || r.Processes[op.Process] != client {
			continue
		}
		if r.AnsweredAt(op) > t {
			return op
		}
		break
	}
	return nil
}

// OvercameError reports whether a server's error has hit an operation, and the client has repeated the request with success.
func (r *Run) OvercameError(op *history.Op) bool {
	hit := false // by the last error so far
	for i := range r.Other {
		switch e := &r.Other[i]; {
		case e.Process == history.Nemesis && e.F == record.ServerError && e.Type == history.Invoke:
			hit = op.Call <= e.Time && e.Time <= r.AnsweredAt(op)
		case hit && r.isNoteOn(e, record.OvercameEvent, op.Process):
			return true
		}
	}
	return false
}

// GaveUpSince reports whether a client did not repeat a renewal in the background, after a server's error at t or later.
func (r *Run) GaveUpSince(client int32, t int64) bool {
	return slices.ContainsFunc(r.Other, func(e history.Event) bool {
		return e.Time >= t && r.isNoteOn(&e, record.GaveUpEvent, client)
	})
}

func isNote(e *history.Event, name string) bool { return e.Process == history.Harness && e.F == name }

func (r *Run) isNoteOn(e *history.Event, name string, client int32) bool {
	var named string
	return isNote(e, name) && json.Unmarshal(e.Value, &named) == nil && named == r.Processes[client]
}
