// Package holds derives who held which lock, and when. The table in table.go says what each event does to the holds
// of its client. The rules, the page, the diagram and the figures all build on these holds, and none changes them.
//
// Nobody sees the instant at which a service grants or frees a lock. Each is known only as an interval.
package holds

import (
	"cmp"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
)

const never = evidence.Never

// None stands for no hold, no operation or no event.
const None = -1

// Hold is the time for which a client held a lock because of one answer: to its acquire, or to a renewal
// that may have come after the lease had ended. Renewals that certainly came in time extend the hold.
type Hold struct {
	Asked, Confirmed int64 // the service granted the lock at an instant between these
	// Ended is when the client gave the lock up or heard that it had lost it, or Never.
	// It is before Confirmed if the loss notice overtook the answer to the acquire.
	Ended    int64
	Believed int64 // the end of the client's belief: Ended, its own deadline or its death
	Renewed  int64 // the call of the last renewal that certainly came in time, or None
	Seen     int64 // when the last grant or renewal was answered
	Freed    int64 // an answer shows that the service had freed the lock by this time; 0 if no answer does
	Lease    int64 // guaranteed by the service, less drift; 0 for none
	Token    int64

	Answer  int32 // position in Ops of the acquire or renewal
	Acquire int32 // position in Ops of the acquire that began the client's section; negative if that was before the record
	Release int32 // position in Ops of the release, or None
	Event   int32 // Index of the event that ended the hold, or None
	Client  int32
	Unsure  int32 // the number of later acquires and renewals whose outcome is unknown

	previous int32 // during the reading: the hold that this one continues, or None

	End      Reason
	Early    EarlyEnd
	HasToken bool
	Pending  bool // at the release, the service may have counted more grants for the client than the client did
	Reader   bool // the client holds a read-write lock as a reader
	Mixed    bool // nested acquires had both modes, so a reader may also be a writer
	Inner    bool // a nested acquire of the section was released
	Surplus  bool // such a release has an unknown outcome, so the service may count one more acquire

	Continued bool // another hold continues this one
}

// Reason says how a hold ended.
type Reason uint8

// Reasons for the end of a hold.
const (
	StillOpen Reason = iota
	ByRelease
	ByFailedRelease
	ByNotice
	ByFailedRenewal
	ByCheck
	ByReacquire
	ByRenewal  // a renewal may have come after the lease had ended; another hold continues this one
	ByShutdown // the client was asked to shut down, and may have released the lock
	ByEndOfLog
)

// Lost reports whether the client was told that it had lost the lock.
func (r Reason) Lost() bool { return r >= ByFailedRelease && r <= ByCheck }

// EarlyEnd says what ended a belief before the service could know about it.
type EarlyEnd uint8

// Early ends of a belief.
const (
	NotEarly EarlyEnd = iota
	ByDeadline
	ByDeath
)

// Resumed reports whether the hold continues another one, and so is no new grant.
func (h *Hold) Resumed() bool { return h.Answer != h.Acquire }

// Section returns the position in Ops of the first answer of the client's section.
func (h *Hold) Section() int32 { return max(h.Acquire, ^h.Acquire) }

// EverBelieved reports whether the client ever believed that it held the lock.
func (h *Hold) EverBelieved() bool { return h.Believed > h.Confirmed }

// Excludes reports whether two holds must not overlap if the lock has one permit.
func (h *Hold) Excludes(other *Hold) bool {
	return h.Client != other.Client && !(h.Reader && other.Reader)
}

// Expiry returns the earliest end of the lease, if the hold was granted at x.
func (h *Hold) Expiry(x int64) int64 {
	if h.Lease == 0 {
		return never
	}
	return max(h.Renewed, x) + h.Lease
}

// ProtectedUntil returns the time until which a hold granted at x excludes all others.
// Without a lease, that is the end of the client's belief.
func (h *Hold) ProtectedUntil(x int64) int64 {
	if h.Lease == 0 {
		return min(h.Ended, h.Believed)
	}
	return max(x, min(h.Ended, h.Expiry(x)))
}

// PromisedUntil returns the time until which the service has promised to keep others out of a hold
// granted at x. A grant without a lease promises nothing: its session may end at once, unnoticed.
func (h *Hold) PromisedUntil(x int64) int64 {
	if h.Lease == 0 {
		return x
	}
	return h.ProtectedUntil(x)
}

// grant sets the fields that follow from the answer that begins a hold.
func (h *Hold) grant(op *history.Op, lease, deadline int64) {
	h.Asked = op.Call
	h.Confirmed = op.Ret
	h.Seen = op.Ret
	h.Ended = never
	h.Believed = never
	h.Renewed = None
	h.Early = NotEarly
	h.Lease = lease
	h.Token = op.Token
	h.HasToken = op.HasToken
	h.setDeadline(deadline)
}

// setDeadline ends the belief at a deadline, unless that is 0.
func (h *Hold) setDeadline(deadline int64) {
	if deadline > 0 {
		h.Believed = deadline
		h.Early = ByDeadline
	}
}

// neverBelieve ends the belief when it begins.
func (h *Hold) neverBelieve() {
	h.Believed = h.Confirmed
	h.Early = NotEarly
}

// prolong notes an answer that came while the client still believed in the hold. deadline is 0 if there is none.
func (h *Hold) prolong(answered, deadline int64) {
	h.Seen = answered
	if deadline > 0 {
		h.setDeadline(max(deadline, answered))
	}
}

// standsAt reports whether the lease and the belief have certainly lasted until t.
func (h *Hold) standsAt(t int64) bool {
	return h.Ended == never && t <= min(h.Expiry(h.Asked), h.Believed)
}

// renew extends a hold by a renewal that was confirmed in time. It returns false and changes nothing
// if the lease or the belief may have ended before, or if the new lease ends earlier.
func (h *Hold) renew(op *history.Op, lease, deadline int64) bool {
	shortens := lease > 0 && op.Call+lease < h.Seen+h.Lease
	firstLease := lease > 0 && h.Lease == 0 // it promises nothing about the time before it
	if !h.standsAt(op.Ret) || shortens || firstLease {
		return false
	}
	h.Renewed = op.Call
	h.Lease = cmp.Or(lease, h.Lease)
	h.prolong(op.Ret, deadline)
	return true
}

// close ends a hold at t, unless it ended earlier.
func (h *Hold) close(t int64, event int32, why Reason) {
	if t < h.Ended {
		h.Ended = t
		if h.End != ByRenewal || t <= h.Believed {
			h.Event = event
			h.End = why
		}
	}
	if t <= h.Believed {
		h.Believed = t
		h.Early = NotEarly
	}
}
