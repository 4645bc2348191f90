package history

import (
	"math"
	"slices"
)

// Never is the return time of an operation of unknown outcome. The operation may
// take effect at any later time, or not at all.
const Never = math.MaxInt64 / 4

// Kind is the kind of an operation: Event.F in one byte.
type Kind uint8

const (
	KindOther Kind = iota
	KindAcquire
	KindRenew
	KindRelease
	KindCheck
	KindWrite
	KindRead
	KindCAS    // compare and set: imported histories only
	KindAppend // to a text or a list: imported histories only
	KindAdd    // counters and sets
	KindTxn    // transactions: imported histories only
)

// Outcome is the outcome of an operation.
type Outcome uint8

const (
	Unknown Outcome = iota // info, or never completed
	Done                   // ok
	Failed                 // fail
)

// Delivery says whether the request of a failed operation was sent: Event.Sent in one byte.
type Delivery uint8

const (
	MaybeSent Delivery = iota // the event does not say
	Sent
	NotSent
)

// Op is an operation: an invocation paired with its completion. Its times are those
// of the events, and the interval [Call, Ret] is closed. It is kept small (56
// bytes), since memory bandwidth limits the checkers.
type Op struct {
	Call, Ret int64 // Ret is Never if the outcome is unknown
	Token     int64 // valid if HasToken
	Process   int32 // index into History.Processes
	Key       int32 // index into History.Keys
	Index     int32 // Index of the invocation
	RetIndex  int32 // Index of the completion, -1 for none
	Value     int32 // index into History.Values, -1 for none
	Term      int32 // index into History.Terms: what the answer promised; 0 if it promised nothing
	Error     int32 // index into History.Errors: why the operation failed or has an unknown outcome; 0 if the reason is not known
	Kind      Kind
	Outcome   Outcome
	HasToken  bool
	Delivery  Delivery
}

// Term is what a grant or renewal promised, or how long a refused acquire waited.
type Term struct {
	TTL   int64 // lease in nanoseconds, 0 for none
	Until int64 // the client's own deadline, 0 for none; see Event.Until
}

// Applied is one request that the protected resource applied or rejected.
type Applied struct {
	Time     int64
	Token    int64
	Client   int32 // index into History.Processes; the entry is "" if the event names no client
	Key      int32
	Op       int32 // Index of the client's invocation, -1 if unknown
	Index    int32 // Index of the event
	Value    int32
	Kind     Kind // KindWrite, KindRead, ...
	Accepted bool
	HasToken bool
}

// Notice is a loss notice delivered to a client.
type Notice struct {
	Time    int64
	Until   int64 // see Event.Until; 0 for none
	Process int32
	Key     int32
	Index   int32
	// Inferred means that the client was told nothing: the log of its hold ends here.
	Inferred bool
}

// History is a whole history, decoded for checking.
//
// The times of events always rise strictly in the order of the input's lines. So every
// Ret is after its Call, no two times are equal, and none is negative. Times in the input
// that break these rules were corrected, and Assumptions lists them.
type History struct {
	Ops       []Op      // ordered by Call
	Applied   []Applied // in the order in which the resource applied them
	Notices   []Notice
	Other     []Event  // header, faults and remarks as complete events
	Processes []string // names of processes
	Keys      []string // names of keys; "" if the input names no key
	Values    []string // values as JSON texts, without white space between tokens
	Errors    []string // Errors[0] is ""
	Terms     []Term   // Terms[0] is the zero Term; entries may repeat
	Events    int64    // number of events read
	Truncated bool     // the input ends within an event, which was dropped

	// Format is the format of the input.
	Format Format
	// Timeless means that no event in the input has a time. Times are then the ordinal
	// numbers of events: their order is meaningful, but durations are not.
	Timeless bool
	// Misordered says why the lines of a history in JSON may not be in the order of the events,
	// as in joined logs. It is "" if nothing suggests that.
	Misordered string
	// Assumptions lists where a readable history breaks an assumption of the
	// checker. It has the first MaxAssumptions of each code, in the order of lines.
	// Broken counts all.
	Assumptions []Assumption
	Broken      map[Code]int64 // nil if none is broken

	places  []place      // where a Scanner can start
	unclear []completion // the answers that left an outcome unknown, in the order of the events
	waits   []wait       // the acquires that state their limit, in the order of the events
}

// completion is the event that ended an operation.
type completion struct {
	index  int32
	time   int64
	thrown *Exception
}

// wait is the limit of an acquire.
type wait struct {
	index int32
	until int64
}

// WaitLimit returns when the client of an acquire had to stop waiting, and whether the history says so.
// For a single try, that is the time of the call.
func (h *History) WaitLimit(op *Op) (until int64, known bool) {
	i, known := slices.BinarySearchFunc(h.waits, op.Index, func(w wait, index int32) int { return int(w.index - index) })
	if !known {
		return 0, false
	}
	return max(op.Call, h.waits[i].until), true
}

// Thrown returns the exception that has left the outcome of an operation unknown, or nil if its client has named none.
func (h *History) Thrown(op *Op) *Exception { return h.unclearAnswer(op).thrown }

// AnsweredAt returns when the client answered an operation, even if the answer left the outcome unknown.
// It returns Never if the history has no answer.
func (h *History) AnsweredAt(op *Op) int64 {
	if op.Outcome != Unknown {
		return op.Ret
	}
	return h.unclearAnswer(op).time
}

func (h *History) unclearAnswer(op *Op) completion {
	i, found := slices.BinarySearchFunc(h.unclear, op.RetIndex, func(c completion, index int32) int { return int(c.index - index) })
	if !found {
		return completion{time: Never}
	}
	return h.unclear[i]
}

// Grants returns the acquires that were granted, in the order of their answers.
func (h *History) Grants() []Op {
	var all []Op
	for _, op := range h.Ops {
		if op.Kind == KindAcquire && op.Outcome == Done {
			all = append(all, op)
		}
	}
	slices.SortFunc(all, func(a, b Op) int { return int(a.RetIndex - b.RetIndex) })
	return all
}

// Begin returns the time of the first event of a client. The record may begin much earlier.
func (h *History) Begin() int64 {
	first := int64(Never)
	if len(h.Ops) > 0 {
		first = min(first, h.Ops[0].Call)
	}
	if len(h.Notices) > 0 {
		first = min(first, h.Notices[0].Time)
	}
	return first
}

// End returns the time of the last event.
func (h *History) End() (last int64) {
	for i := range h.Ops {
		last = max(last, h.Ops[i].Call)
		if h.Ops[i].Ret < Never {
			last = max(last, h.Ops[i].Ret)
		}
	}
	if n := len(h.Applied); n > 0 {
		last = max(last, h.Applied[n-1].Time)
	}
	if n := len(h.Notices); n > 0 {
		last = max(last, h.Notices[n-1].Time)
	}
	if n := len(h.Other); n > 0 {
		last = max(last, h.Other[n-1].Time)
	}
	return last
}
