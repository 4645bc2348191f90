package record

// Faults of the moves for ordinary mishaps.
const (
	Eviction      = "evict"  // the entries of a grant disappear from the servers
	LastingErrors = "errors" // the servers answer a client's requests with transient errors, until the fault is healed
)

// ErrorCount labels the number of errors that a client has got from the fault LastingErrors. The proof of the fault's
// healing ends with the label and the number, as in "errors so far: 3".
const ErrorCount = "errors so far: "

// GoneEvent is an event of the process "harness". The clients in its value were asked to end their main thread, and
// their process may have run until now.
const GoneEvent = "gone"

// Events of the process "harness", whose key is that of a lock and whose value is a Mishap.
const (
	EvictedEvent   = "evicted"   // an Eviction has hit the client's grant, while the client had no open request
	RecreatedEvent = "recreated" // the entries of that grant are back, and nobody has asked for the lock or renewed it
	NoEntryEvent   = "no-entry"  // the servers showed no entry of the client's grant, so none was evicted

	// LivesOnEvent says that the holder's process still runs, although its main thread has ended. The process of the
	// control, which had released its locks, has ended with its main thread.
	LivesOnEvent = "lives-on"
	// AllLiveOnEvent says that the process of the control still runs too.
	AllLiveOnEvent = "all-live-on"
)

// Mishap names the clients of an event above.
type Mishap struct {
	Client  string `json:"client"`
	Control string `json:"control,omitempty"`
	// Stayed is for how long the process has outlived that of the control, in nanoseconds.
	Stayed int64 `json:"stayed_ns,omitempty"`
}

// SwallowedEvent is an event of the process "harness", whose key is that of a lock and whose value is a Swallowed.
const SwallowedEvent = "swallowed"

// Swallowed says that a client's last call was cancelled, and that its library has left no sign of that.
type Swallowed struct {
	Client string `json:"client"`
}
