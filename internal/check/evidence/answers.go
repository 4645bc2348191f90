package evidence

import (
	"cmp"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/history"
)

// This file says what the answer to one operation means.

// Asks reports whether an operation asks for the lock: it is an acquire or a renewal.
func Asks(op *history.Op) bool {
	return op.Kind == history.KindAcquire || op.Kind == history.KindRenew
}

// OnLock reports whether an operation is a call on a lock, and not on the data that the lock protects.
func OnLock(op *history.Op) bool {
	return history.KindAcquire <= op.Kind && op.Kind <= history.KindCheck
}

// MayChange reports whether an operation may have taken, renewed or released its lock during a span. A release that
// began earlier has only made room, and an acquire that is answered later is only waiting.
func MayChange(op *history.Op, s Span) bool {
	changes := OnLock(op) && op.Kind != history.KindCheck && op.Outcome != history.Failed
	madeRoom := op.Kind == history.KindRelease && op.Call <= s.From
	waits := op.Kind == history.KindAcquire && op.Ret > s.To
	meanwhile := op.Call <= s.To && op.Ret > s.From
	return changes && meanwhile && !(madeRoom || waits)
}

// Granted reports whether an operation is an acquire or a renewal that succeeded.
func Granted(op *history.Op) bool { return Asks(op) && op.Outcome == history.Done }

// Released reports whether an operation is a release that succeeded.
func Released(op *history.Op) bool {
	return op.Kind == history.KindRelease && op.Outcome == history.Done
}

// WaitedUntil returns until when the client of an acquire has certainly waited for the lock. It returns the time of the
// call for a single try, for any other operation, and if the history does not state the limit.
func (r *Run) WaitedUntil(op *history.Op) int64 {
	limit, _ := r.WaitLimit(op)
	if limit <= op.Call {
		return op.Call
	}
	end := min(limit, r.AnsweredAt(op), r.End())
	for _, e := range r.exits[op.Process] {
		if max(e.Time, e.Seen) >= op.Call {
			end = min(end, e.Time)
		}
	}
	return max(op.Call, end)
}

// Reads reports whether an acquire is that of a reader.
func (r *Run) Reads(op *history.Op) bool { return r.readMode >= 0 && op.Value == r.readMode }

// Refused reports whether an operation failed because the service refused it. A request that was
// never sent says nothing about the lock. The words of the error count only if the client does not say which it was.
func (r *Run) Refused(op *history.Op) bool {
	if op.Outcome != history.Failed {
		return false
	}
	if op.Delivery != history.MaybeSent {
		return op.Delivery == history.Sent
	}
	return !r.unsent[op.Error]
}

// Says reports whether an operation is a check with an answer, which is "true" or "false".
func (r *Run) Says(op *history.Op, answer string) bool {
	answered := op.Kind == history.KindCheck && op.Outcome == history.Done
	return answered && op.Value >= 0 && r.Values[op.Value] == answer
}

// Worked reports whether a call succeeded. A check must not have been answered with false.
func (r *Run) Worked(op *history.Op) bool { return op.Outcome == history.Done && !r.Says(op, "false") }

// WorkedBefore reports whether an earlier call of the same kind has worked, on any lock.
func (r *Run) WorkedBefore(op *history.Op) bool {
	first, ok := r.worked()[op.Kind]
	return ok && first < op.Call
}

func (r *Run) findFirstWorked() map[history.Kind]int64 {
	first := map[history.Kind]int64{}
	for i := range r.Ops {
		op := &r.Ops[i]
		if _, known := first[op.Kind]; !known && r.Worked(op) {
			first[op.Kind] = op.Call
		}
	}
	return first
}

// LeaseSince returns the lease that a grant or a renewal promises from a time on, and at most the requested one.
// A waiter is owed the requested lease, whatever its grant states.
func (r *Run) LeaseSince(grant *history.Op, began int64) int64 {
	left := r.Terms[grant.Term].TTL
	if left == 0 || began > grant.Call {
		return r.Requested
	}
	return min(r.Requested, grant.Ret-began+left)
}

// ReportsLoss reports whether a renewal or a check has told its client that it does not hold the lock.
func (r *Run) ReportsLoss(op *history.Op) bool {
	probes := op.Kind == history.KindRenew || op.Kind == history.KindCheck
	return probes && (r.Refused(op) || r.Says(op, "false"))
}

// Term returns what a grant or a renewal promises: its lease, and the client's own deadline. Each is 0 if unknown.
// The allowance for drift shortens both: a client that keeps its deadline is not to blame for a faster clock of the service.
func (r *Run) Term(op *history.Op) (lease, deadline int64) {
	if r.Timeless || op.Term == 0 && r.TTL == 0 {
		return 0, 0
	}
	term := &r.Terms[op.Term]
	deadline = term.Until
	if deadline > op.Call {
		deadline = op.Call + r.shorten(deadline-op.Call)
	}
	return r.shorten(cmp.Or(term.TTL, r.TTL)), deadline
}

// shorten subtracts the allowance for drift. A lease never becomes 0.
func (r *Run) shorten(lease int64) int64 {
	if r.Drift <= 0 || lease == 0 {
		return lease
	}
	return max(1, int64(float64(lease)*(1-min(r.Drift, 1))))
}

// WithDrift returns a lease of Term as the service stated it.
func (r *Run) WithDrift(lease int64) int64 { return int64(float64(lease) / (1 - r.Drift)) }

// HasDeadline reports whether the client of a grant knows by its own clock when the grant ends.
func (r *Run) HasDeadline(grant *history.Op) bool { return r.Terms[grant.Term].Until > 0 }

// RefusedFrom returns the earliest time at which the service can have given an acquire its final refusal.
// For an acquire that waits, that time is its deadline, or its return if that came first. Otherwise it is the call.
func (r *Run) RefusedFrom(op *history.Op) int64 {
	return min(max(op.Call, r.Terms[op.Term].Until), op.Ret)
}

// Attempt returns the time in which an acquire that was not granted can have been turned down. For an unknown
// outcome, only the call is certain.
func (r *Run) Attempt(op *history.Op) Span {
	if op.Outcome == history.Unknown {
		return Span{op.Call, op.Call}
	}
	return Span{r.RefusedFrom(op), op.Ret}
}

// Position returns the position in Ops of the operation that an event invokes, and whether there is one.
func (r *Run) Position(index int32) (int, bool) {
	n := sort.Search(len(r.Ops), func(i int) bool { return r.Ops[i].Index >= index })
	return n, n < len(r.Ops) && r.Ops[n].Index == index
}

// Sender returns the client that made a request to the resource, and when. If the time of sending is unknown, it
// returns the time at which the resource applied the request, so that no write is judged too old.
func (r *Run) Sender(a *history.Applied) (client int32, sent int64) {
	n, found := r.Position(a.Op)
	if !found {
		return a.Client, a.Time
	}
	return r.Ops[n].Process, r.Ops[n].Call
}

// ToldAt returns the earliest time at which a client can have had the answer that reports a loss.
func (r *Run) ToldAt(op *history.Op) int64 { return Earliest(op.Ret, r.Terms[op.Term].Until) }

// Earliest returns the time at which news reached a client, given when lockcheck received a
// copy and, unless it is 0, the earliest time at which the client can have known it.
func Earliest(received, known int64) int64 {
	if known > 0 {
		return min(received, known)
	}
	return received
}

// noConnection has the phrases with which errors say that no connection could be made.
var noConnection = []string{
	"no connection", "no connections", "no-connection", "not connected", "connection refused", "econnrefused",
	"connect: ", "dial tcp", "no route to host",
}

// neverSent reports whether an error says in whole words that no connection could be made.
func neverSent(text string) bool {
	text = strings.ToLower(text)
	return slices.ContainsFunc(noConnection, func(phrase string) bool { return hasWords(text, phrase) })
}

// hasWords reports whether a text in lower case contains a phrase, and not only as a part of longer words.
func hasWords(text, phrase string) bool {
	isLetter := func(i int) bool {
		inside := i >= 0 && i < len(text)
		return inside && 'a' <= text[i] && text[i] <= 'z'
	}
	for from := 0; ; from++ {
		n := strings.Index(text[from:], phrase)
		if n < 0 {
			return false
		}
		from += n
		end := from + len(phrase)
		continued := isLetter(end-1) && isLetter(end)
		if !isLetter(from-1) && !continued {
			return true
		}
	}
}

// ShortTimeout is the longest timeout that an overtaking or a busy machine may outlast without a fault.
const ShortTimeout = 500 * time.Millisecond
