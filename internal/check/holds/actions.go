package holds

import (
	"cmp"

	"github.com/lockcheck/lockcheck/history"
)

// This file has the actions of the table.

// slot is what the reading knows of one client on one lock.
type slot struct {
	section
	last int32 // index in Holds of the client's last hold, or None
	miss int32 // position in Ops of its last acquire if that was not granted, or else None

	open     bool // the last hold has not ended
	pending  bool // see Stray, as for the next two
	asked    bool
	released bool
}

var emptySlot = slot{last: None, miss: None}

// section is what a new grant makes a client forget.
type section struct {
	deadline    int64 // the last one that the client stated, or 0
	depth       int32 // acquires that were granted, and not released yet
	doubtful    bool  // the service may count fewer acquires than the client
	silent      bool  // a renewal begins no belief: the client has given the lock up, or held it before the record
	sentRelease bool  // the request for the last release was sent
}

// step is one operation or one notice of a client.
type step struct {
	*slot
	lock     *draft
	position int32       // of op
	op       *history.Op // nil for a notice
	notice   *history.Notice
}

// draft is a lock whose holds are still in the order of their requests.
type draft struct {
	Lock
	latest  int32 // the hold whose grant or renewal was requested last, or None
	resumes bool  // some hold continues another one
}

// hold returns the client's last hold.
func (s *step) hold() *Hold { return &s.lock.Holds[s.last] }

// term returns the lease and the deadline of a grant or a renewal. A deadline stays until the client states another.
func (s *step) term() (lease, deadline int64) {
	lease, deadline = s.lock.Term(s.op)
	s.deadline = cmp.Or(deadline, s.deadline)
	return lease, s.deadline
}

// add appends a hold for the answer of the step.
func (s *step) add(lease, deadline int64) *Hold {
	k := s.lock
	k.Holds = append(k.Holds, Hold{
		Answer: s.position, Acquire: s.position, Release: None, Event: None, previous: None,
		Client: s.op.Process, Reader: k.Reads(s.op),
	})
	k.latest = int32(len(k.Holds) - 1)
	k.Endless = k.Endless || lease == 0
	s.last = k.latest
	s.miss = None
	s.open = true
	s.depth = max(s.depth, 1)
	s.released = false
	s.hold().grant(s.op, lease, deadline)
	return s.hold()
}

// end closes a hold, and the holds that it continues.
func (k *draft) end(i int32, t int64, event int32, why Reason) {
	for ; i != None; i = k.Holds[i].previous {
		k.Holds[i].close(t, event, why)
	}
}

// begin begins a section.
func begin(s *step) {
	s.section = section{}
	s.asked = true
	s.add(s.term())
}

// replace begins a section of a client that already held the lock. By asking again, the client has shown that
// it no longer relied on the first grant.
func replace(s *step) {
	if s.lock.Reentrant && s.sameProcess() {
		s.pending = true // the service may count one more acquire
	}
	s.lock.end(s.last, s.op.Call, s.op.Index, ByReacquire)
	begin(s)
}

// adopt begins the section of a client that has held the lock since before the record. The history does not
// show whether that client has set itself a deadline, so its belief is unknown.
func adopt(s *step) {
	s.section = section{silent: true}
	h := s.add(s.term())
	h.Acquire = ^s.position
	h.neverBelieve()
}

// extend lets a renewal extend the last hold if it certainly came in time, and else resumes that hold.
func extend(s *step) {
	if !s.renew() {
		revive(s)
	}
}

// renew reports whether the answer of the step has extended the last hold.
func (s *step) renew() bool {
	lease, deadline := s.term()
	s.lock.latest = s.last
	// Without a lease, no renewal is certainly in time. That matters only where it may break another grant's lease.
	mayBeInTime := s.hold().Lease > 0 || !s.lock.Leases
	return mayBeInTime && s.sameProcess() && s.hold().renew(s.op, lease, deadline)
}

// revive reads a renewal that may have come after the client's hold had ended.
func revive(s *step) {
	if s.lock.ReleasedWith(s.hold(), history.Done) {
		s.lock.Unowned = append(s.lock.Unowned, s.position)
	}
	resume(s)
}

// resume adds a hold that continues the client's last one. The client holds the lock now, even if earlier
// answers suggested that it had lost it. The history does not show whether this was a new grant.
func resume(s *step) {
	previous := s.last
	lease, deadline := s.term()
	h := s.add(cmp.Or(lease, s.hold().Lease), deadline)
	old := &s.lock.Holds[previous]
	s.lock.resumes = true

	h.previous = previous
	h.Acquire = old.Acquire
	h.Reader = old.Reader
	h.Mixed = old.Mixed
	h.Inner = old.Inner
	h.Surplus = old.Surplus
	if !h.HasToken {
		h.Token = old.Token
		h.HasToken = old.HasToken
	}
	if s.silent {
		h.neverBelieve()
	}

	// The new hold covers the time after this answer.
	old.Continued = true
	old.Freed = s.op.Ret
	if old.Ended == never {
		old.End = ByRenewal
	}
	if old.Believed >= s.op.Ret {
		old.Believed = s.op.Ret
		old.Early = NotEarly
	}
}

// nest reads a grant of a re-entrant lock that is nested in an earlier one.
func nest(s *step) {
	last := s.hold()
	mixed := last.Mixed || last.Reader != s.lock.Reads(s.op)
	inTime := s.relies() && !mixed && last.standsAt(s.op.Ret)
	newToken := s.op.HasToken && s.op.Token != last.Token
	depth := s.depth + 1
	s.asked = true
	s.silent = false
	s.sentRelease = false
	lease, _ := s.lock.Term(s.op)
	switch {
	case newToken && !inTime:
		s.lock.end(s.last, s.op.Call, s.op.Index, ByReacquire)
		begin(s)
	case inTime && lease == 0 && last.Lease > 0:
		_, deadline := s.term()
		last.prolong(s.op.Ret, deadline) // the grant promises no longer lease, but may have got one
	case inTime && s.renew():
	default:
		resume(s)
	}
	s.depth = depth
	if mixed {
		s.hold().Reader = true
		s.hold().Mixed = true
	}
	if !inTime {
		// The lease may have ended before this acquire. In that case the service needs only one
		// release, but the client makes several. With both modes, nobody knows which of them a
		// release ends.
		s.doubtful = true
		s.pending = true
	}
}

// miss notes an acquire that was not granted.
func miss(s *step) {
	s.lock.Misses = append(s.lock.Misses, s.position)
	s.asked = true
	s.miss = s.position
	if s.op.Outcome == history.Unknown {
		doubt(s)
	}
}

// doubt notes a request of unknown outcome, which may have got the lock.
func doubt(s *step) {
	s.lock.Unanswered = append(s.lock.Unanswered, s.position)
	s.pending = true
	if s.open {
		s.hold().Unsure++
	}
}

// lose ends the holds of a client that was told of their loss. Operations are read in the order of their
// calls, so the news may precede an answer that has been read. The earliest news counts.
func lose(s *step) {
	told := s.news()
	s.lock.end(s.last, told.time, told.event, told.reason)
	s.open = false
	s.depth = min(s.depth, 1)
}

// loseAtRelease reads that the service has refused the release of a nested acquire.
func loseAtRelease(s *step) {
	s.hold().Release = s.position
	lose(s)
}

// release ends a section.
func release(s *step) {
	h := s.hold()
	h.Release = s.position
	h.Pending = s.pending || !s.asked
	if s.answered() {
		h.Freed = s.op.Ret
	}
	why := ByRelease
	if s.lock.Refused(s.op) {
		why = ByFailedRelease
	}
	s.lock.end(s.last, s.op.Call, s.op.Index, why)
	s.open = false
	s.giveUp()
}

// answered reports whether the service has answered the release of the step. Either answer shows that the lock is free.
func (s *step) answered() bool { return s.op.Outcome == history.Done || s.lock.Refused(s.op) }

// giveUp notes that the client has tried to release its last grant.
func (s *step) giveUp() {
	s.depth = 0
	s.silent = true
	s.sentRelease = s.sentRelease || s.answered() || s.op.Outcome == history.Unknown
	if s.op.Outcome == history.Done {
		s.released = true
		s.asked = true
	}
}

// stray notes a release by a client without an open hold.
func stray(s *step) {
	k := s.lock
	succeeded := s.op.Outcome == history.Done
	if succeeded && k.AnyoneReleases() {
		k.end(k.latest, s.op.Call, s.op.Index, ByRelease)
		s.silent = true
		return
	}
	if succeeded && s.miss != None {
		k.Ghosts = append(k.Ghosts, Ghost{s.miss, s.position})
		s.miss = None
	}
	k.Strays = append(k.Strays, Stray{s.position, s.pending, s.asked, s.released})
	if s.last != None && !s.sentRelease && s.answered() {
		s.hold().Freed = s.op.Ret
	}
	s.giveUp()
}

// deny notes a failed release that ends no hold.
func deny(s *step) { s.lock.Denied = append(s.lock.Denied, s.position) }

// unnest reads the release of a nested acquire.
func unnest(s *step) {
	s.depth--
	leaveInner(s)
}

// leaveInner reads a call that releases a nested acquire. If the service may count fewer acquires than
// the client, that call may already free the lock.
func leaveInner(s *step) {
	k := s.lock
	op := s.op
	// A client that renews in the background has no reason to count anew, unless a fault hit it.
	counts := s.doubtful && k.Keeps(op.Process) && !s.hold().Mixed
	countsRight := counts && !k.Exposed(op.Process, k.Begin(), op.Call)
	endsBelief := s.doubtful && !countsRight
	for n := s.last; n != None; n = k.Holds[n].previous {
		h := &k.Holds[n]
		h.Inner = true
		h.Surplus = h.Surplus || op.Outcome == history.Unknown
		if s.doubtful {
			h.Ended = min(h.Ended, op.Call)
		}
		if endsBelief && (k.Watched || k.Shared()) {
			h.close(op.Call, op.Index, ByRelease)
		}
	}
}
