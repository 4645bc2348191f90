package record

import "github.com/lockcheck/lockcheck/history"

// MoveEvent is an event of the process "harness": a move of a story begins. Its value describes the move.
const MoveEvent = "move"

// TraceEvent is an event of the process "harness": the moves of a story are over, and its ending begins.
const TraceEvent = "moves"

// HitEvent is an event of the process "harness", whose value is a Hit.
const HitEvent = "hit"

// Hit is the call whose request or answer gets the fault of the present move. An overtaken call is no hit: clients
// that merely run at the same time reach the same order.
type Hit struct {
	Client    string `json:"client"`
	Operation string `json:"operation"`         // what the client does in the move, such as "acquire"
	Command   string `json:"command,omitempty"` // the first word of the request; "" if the move counts chunks of traffic
}

// Cancelled is the Hit.Command of a cancelled call, because the same code handles a cancellation at each of its commands.
const Cancelled = "cancelled"

// Call names the call without its client, as in "release: delete".
func (h Hit) Call() string {
	if h.Command == "" {
		return h.Operation
	}
	return h.Operation + ": " + h.Command
}

// LockCall returns the name of an operation that a lock's library carries out, or "" for any other operation.
func LockCall(k history.Kind) string { return lockCalls[k] }

var lockCalls = map[history.Kind]string{
	history.KindAcquire: history.Acquire,
	history.KindRenew:   history.Renew,
	history.KindCheck:   history.Check,
	history.KindRelease: history.Release,
}
