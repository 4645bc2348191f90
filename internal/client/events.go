package client

import (
	"encoding/json"
	"time"

	"github.com/lockcheck/lockcheck/history"
)

// isOperation reports whether requests of this kind are part of the history.
func isOperation(f string) bool {
	switch f {
	case "open", "close", Measure, End:
		return false
	}
	return true
}

// isRecorded reports whether a request is part of the history.
func (r *Request) isRecorded() bool { return isOperation(r.F) && !r.rehearsed }

func jsonString(s string) json.RawMessage {
	b, _ := json.Marshal(s) // marshalling a string cannot fail
	return b
}

// invocationEvent returns the event with which an operation begins at the time now.
func invocationEvent(actor string, r Request, client Hello, now int64) history.Event {
	e := history.Event{Process: actor, Type: history.Invoke, F: r.F, Key: r.Key}
	if r.F == history.Acquire {
		e.Until = max(1, now+r.Wait*int64(time.Millisecond))
	}
	switch {
	case r.F == history.Write:
		e.Value = jsonString(r.Value)
	case r.F == history.Acquire && r.Mode == Shared:
		e.Value = jsonString("read")
	case r.F == history.Acquire && client.Can(CanShare):
		e.Value = jsonString("write")
	}
	return e
}

// completionEvent returns the event that ends the operation. answeredAt is the time at
// which the answer was read. wait is how long an acquire could wait for the lock, in
// milliseconds. The event's TTL is the whole lease that the client has reported.
func completionEvent(invoked history.Event, r Response, wait, answeredAt int64) history.Event {
	e := history.Event{Process: invoked.Process, Type: r.Type, F: invoked.F, Key: invoked.Key, Error: r.Error}
	if r.Type == history.Fail {
		e.Sent = r.Sent
	}
	if e.F == history.Acquire {
		e.Value = invoked.Value
	}
	if e.F == history.Acquire && r.Type == history.Fail && wait > 0 {
		e.Until = min(answeredAt, invoked.Time+wait*int64(time.Millisecond))
	}
	switch e.F {
	case history.Acquire, history.Renew:
		if r.Type == history.OK {
			e.Token = r.Token
			e.TTL = r.TTL * int64(time.Millisecond)
			if r.Valid > 0 {
				// Count from the invocation, which came before the client read the request.
				// So Until is never later than the client's own deadline.
				e.Until = invoked.Time + r.Valid*int64(time.Millisecond)
			}
		}
	case history.Write:
		e.Value, e.Token = invoked.Value, r.Token
	case history.Read, history.Check:
		if r.Type == history.OK {
			e.Value = r.Value
		}
	}
	return e
}
