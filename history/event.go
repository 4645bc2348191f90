// Package history holds what happened in a run: the events in the order in which
// the harness saw them, on one monotonic clock.
//
// The terms are Jepsen's. A process invokes an operation and later completes it
// with ok (it happened), fail (it certainly did not) or info (unknown). During the
// run, the history is written as JSON Lines, one event per line. So it can be
// checked even if the run was killed.
package history

import "encoding/json"

// Type says whether an event begins or ends an operation, and with which outcome.
type Type string

const (
	Invoke Type = "invoke" // the operation was requested
	OK     Type = "ok"     // it happened
	Fail   Type = "fail"   // it certainly did not happen
	Info   Type = "info"   // unknown outcome, or an event that is not an operation
)

// Names of operations, the values of Event.F. Other values may occur; faults have
// their own names.
const (
	Acquire = "acquire"
	Renew   = "renew"
	Release = "release"
	Check   = "check" // does the client still believe that it holds the lock?
	Write   = "write"
	Read    = "read"
	Lost    = "lost"  // a client received a loss notice: an info event without an invocation
	Run     = "run"   // the header: the first event, describing the run
	Heal    = "heal"  // by the nemesis, an info event: it begins to heal the fault named in Value
	Close   = "close" // by the harness: the clients named in Value end, so they hold no lock from now on
	Keep    = "keep"  // by the harness: from now on, the clients named in Value renew their grants in the background, without events
	Skip    = "skip"  // the harness skipped a step; Error has the reason

	Clients = "clients" // by the harness: the clients have started; Value has the capabilities of each, by name
	Permits = "permits" // by the harness: the lock is a semaphore; Value is its number of permits
	Closed  = "closed"  // by the harness: the clients named in Value have answered Close and ended, in the middle of a story
	Started = "started" // by the harness: the clients named in Value had ended, and run again as new processes
)

// Values of Event.Error in a history that was made from logs. They mark the events that are in no line.
const (
	// Inferred marks the request of a logged answer, and a Lost event that closes a hold after its last line.
	Inferred = "not in the log"
	// AlreadyHeld marks a grant that stands for the first logged renewal of a hold.
	AlreadyHeld = "a renewal; the grant is not in the log"
)

// Processes that are not lock clients.
const (
	Harness  = "harness"  // the harness itself: header and remarks
	Nemesis  = "nemesis"  // faults: invoke when injection starts, ok with proof in Value when in effect, info when over
	Observer = "observer" // the holder according to the service itself: info events "holder", with {"holder": client or "token": n, "since": index} as Value
	Resource = "resource" // requests that the protected resource applied, in its order
)

// Event is one line of a history.
type Event struct {
	// Index counts events from 0, without gaps.
	Index int64 `json:"index"`
	// Time is in nanoseconds since the start of the run, on the harness's monotonic
	// clock. It rises strictly from event to event.
	Time int64 `json:"time"`
	// Process is a client ("A", "0"), or Harness, Nemesis, Observer or Resource. A client
	// has at most one operation open at a time.
	Process string `json:"process"`
	Type    Type   `json:"type"`
	F       string `json:"f"`
	// Key names the lock and the object that it protects.
	Key string `json:"key,omitempty"`
	// Value is the value written or read, or a fault's description and proof.
	Value json.RawMessage `json:"value,omitempty"`
	// Token is the fencing token of a grant (acquire ok, renew ok) or of a write;
	// nil if there is none.
	Token *int64 `json:"token,omitempty"`
	// TTL is the time in nanoseconds, counted from this event, for which the lease is
	// certainly valid. Only an acquire or renewal that was answered ok has one; 0 means
	// no lease. A checker that counts from an earlier time errs on the safe side.
	TTL int64 `json:"ttl,omitempty"`
	// Until is the client's own deadline, on the same clock as Time. From then on, the client
	// no longer believes that it holds a granted lock. For a refused acquire, it is the time
	// until which the client had waited. For other news of a loss, it is the earliest time at
	// which the client can have known it, if that is before Time. For a client that ended by
	// itself, it is the last time at which the harness heard from it. For the invocation of an acquire,
	// it is the time at which the client must stop waiting. 0 means none.
	Until int64 `json:"until,omitempty"`
	// Client is the process whose request a resource event applied.
	Client string `json:"client,omitempty"`
	// Op is the Index of the client's invocation that caused a resource event; nil if it
	// is unknown.
	Op *int64 `json:"op,omitempty"`
	// Error says why an operation failed or has an unknown outcome.
	Error string `json:"error,omitempty"`
	// Sent says whether the request of a failed operation was sent, so that the failure is a refusal.
	// If it is nil, checkers go by the words of Error.
	Sent *bool `json:"sent,omitempty"`
	// Thrown is the exception that has left the outcome of an operation unknown; nil if the client has named none.
	Thrown *Exception `json:"thrown,omitempty"`
}

// Exception is an error that a library has thrown or returned.
type Exception struct {
	Type string `json:"type"`         // such as "redis.exceptions.LockError"
	At   string `json:"at,omitempty"` // its place in the library, such as "redis/lock.py:253"
}

// ParseException reads an Exception from JSON. It returns nil for any other value, because
// older histories and clients may use the name "thrown" for something else.
func ParseException(text json.RawMessage) *Exception {
	var e Exception
	if len(text) == 0 || json.Unmarshal(text, &e) != nil || e.Type == "" {
		return nil
	}
	return &e
}

// String returns the event as a line of a history, for messages.
func (e Event) String() string {
	line, _ := appendEvent(nil, &e) // drops a value that is not JSON
	return string(line[:len(line)-1])
}

// AppendLine appends the event as a line of a history. If the value is not JSON, the line lacks it,
// and the error says so.
func (e *Event) AppendLine(dst []byte) ([]byte, error) { return appendEvent(dst, e) }

// EndsClients reports whether a fault ends the clients among its targets, so that they
// hold no lock from then on. It does if its name is "kill", or if the field "ends" of the
// event's value is "clients".
func (e *Event) EndsClients() bool {
	var v struct {
		Ends string `json:"ends"`
	}
	return e.F == "kill" || json.Unmarshal(e.Value, &v) == nil && v.Ends == "clients"
}

// FreezesClients reports whether a fault freezes the clients among its targets until it is
// healed. It does if its name is "pause", or if the field "freezes" of the event's value
// is "clients".
func (e *Event) FreezesClients() bool {
	var v struct {
		Freezes string `json:"freezes"`
	}
	return e.F == "pause" || json.Unmarshal(e.Value, &v) == nil && v.Freezes == "clients"
}

// SparesLinks reports whether a fault leaves the connections of the clients among its targets
// alone. It does if it ends or freezes them, or if its name is "clock".
func (e *Event) SparesLinks() bool { return e.F == "clock" || e.EndsClients() || e.FreezesClients() }

// HitsMinority reports whether a fault leaves a majority of the servers working. It does if the
// field "minority" of the event's value is true.
func (e *Event) HitsMinority() bool {
	var v struct {
		Minority bool `json:"minority"`
	}
	return json.Unmarshal(e.Value, &v) == nil && v.Minority
}

// DividesServers reports whether a fault on clients also cuts links between servers. It does if the
// field "divides" of the event's value is true.
func (e *Event) DividesServers() bool {
	var v struct {
		Divides bool `json:"divides"`
	}
	return json.Unmarshal(e.Value, &v) == nil && v.Divides
}

// Targets returns the names of a fault's targets: the field "on" of the event's
// value, which is a name or a list of names. It returns nil for other values, such
// as those in other kinds of histories.
func (e *Event) Targets() []string {
	var v struct {
		On json.RawMessage `json:"on"`
	}
	if json.Unmarshal(e.Value, &v) != nil || len(v.On) == 0 {
		return nil
	}
	var one string
	if json.Unmarshal(v.On, &one) == nil {
		return []string{one}
	}
	var many []string
	if json.Unmarshal(v.On, &many) != nil {
		return nil
	}
	return many
}
