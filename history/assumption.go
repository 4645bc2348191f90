package history

import "fmt"

// Code names an assumption of the checker that a history breaks. Each has one
// recovery, so that the rest of the history can still be judged.
type Code string

const (
	// IndexGap: an index is missing. Indexes stay as they are, because people find events
	// by them. Events keep the order of the lines.
	IndexGap Code = "index-gap"
	// IndexOrder: an event follows one with a higher index. Events keep the order of the
	// lines.
	IndexOrder Code = "index-order"
	// IndexMissing: an event has no index, although others have one. It gets the next
	// index.
	IndexMissing Code = "index-missing"
	// DuplicateEvent: an event occurs again. The later one is dropped.
	DuplicateEvent Code = "duplicate-event"
	// ReusedIndex: an index occurs again with another event, for example if two
	// logs that both count from 0 were joined. The later event is dropped.
	ReusedIndex Code = "index-reused"
	// UnreadableName: a name contains bytes that are not valid UTF-8. Names that
	// differ only in such bytes count as one.
	UnreadableName Code = "unreadable-name"
	// TimeOrder: an event's time is before its predecessor's or, in a native history,
	// equal to it. Events keep the order of the lines, and the time is raised to one
	// nanosecond after the predecessor's.
	TimeOrder Code = "time-order"
	// TimeMissing: an event has no time, although others have one. It gets the time one
	// nanosecond after its predecessor's.
	TimeMissing Code = "time-missing"
	// NegativeTime: a time is before the start of the run. It is raised as described for
	// TimeOrder.
	NegativeTime Code = "negative-time"
	// ReturnBeforeCall: an operation ended before it began. The time of its end is raised as
	// described for TimeOrder.
	ReturnBeforeCall Code = "return-before-call"
	// NoInvocation: a completion whose process has no open operation. It is dropped.
	NoInvocation Code = "completion-without-invocation"
	// StillOpen: a process invokes an operation while its previous one is still open. The
	// outcome of the previous one stays unknown.
	StillOpen Code = "invocation-while-open"
	// Mismatch: a completion names another operation or key than the open operation
	// of its process. The completion is dropped, and the outcome of the open
	// operation stays unknown.
	Mismatch Code = "completion-of-another-operation"
	// UnknownType: a type other than invoke, ok, fail and info. The event is
	// dropped.
	UnknownType Code = "unknown-type"
	// UnknownF: a client's operation that no model knows. Its kind becomes
	// KindOther.
	UnknownF Code = "unknown-operation"
	// Unterminated: the last line of a log has no line break. It is used as it is,
	// although a truncated log line can look complete.
	Unterminated Code = "unterminated-last-line"
)

// Recovery says how the checker reads a history that breaks the assumption.
func (c Code) Recovery() string {
	switch c {
	case IndexGap:
		return "lockcheck assumes that no event is missing"
	case IndexOrder, TimeOrder, NegativeTime, ReturnBeforeCall:
		return "lockcheck follows the order of the lines"
	case IndexMissing, TimeMissing:
		return "the event is placed right after the one before it"
	case DuplicateEvent, ReusedIndex, NoInvocation, UnknownType:
		return "the event is ignored"
	case StillOpen, Mismatch:
		return "the outcome of the open operation counts as unknown"
	case UnreadableName:
		return "names that differ only in such bytes count as one"
	case UnknownF:
		return "lockcheck does not know this operation and ignores it"
	}
	return "the line is used as it is"
}

// Discards reports whether client events were dropped or attributed to another
// client, so that the rest may not show who held a lock.
func (c Code) Discards() bool {
	switch c {
	case ReusedIndex, UnreadableName, UnknownType, NoInvocation, Mismatch:
		return true
	}
	return false
}

// MaxAssumptions is how many broken assumptions of each code a history lists.
const MaxAssumptions = 10

// Assumption is one place where a history breaks an assumption of the checker.
type Assumption struct {
	Code  Code
	Line  int   // line of the input, from 1
	Index int64 // Event.Index of the event
	Why   string
	// TimingOnly means that the order of events is certain, but not their
	// durations. That matters only for properties that measure time, like lease.
	TimingOnly bool
	// File names the input of Line if the history was merged from logs, and is "" otherwise.
	File string
}

// Place returns the line, with its file if that is known.
func (a Assumption) Place() string {
	if a.File != "" {
		return fmt.Sprintf("%s:%d", a.File, a.Line)
	}
	return fmt.Sprintf("line %d", a.Line)
}

func (a Assumption) String() string {
	return fmt.Sprintf("%s (event %d): %s: %s", a.Place(), a.Index, a.Code, a.Why)
}
