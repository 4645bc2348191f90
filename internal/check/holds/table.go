package holds

import (
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
)

// state is how a client stands to a lock, as far as the client knows.
type state uint8

const (
	stranger state = iota // the record has no hold of the client
	holder                // it holds the lock once
	nested                // it holds a re-entrant lock several times
	former                // it has released the lock, or has heard of its loss
	states
)

// event is what an operation or a notice means.
type event uint8

const (
	nothing        event = iota
	granted              // an acquire succeeded
	reentered            // the same, and the grant is nested in an earlier one
	notGranted           // an acquire failed, or got no answer
	renewed              // a renewal succeeded
	maybeRenewed         // a renewal got no answer
	lost                 // a loss notice, a refused renewal, or a check that says no
	released             // a release succeeded, or got no answer
	releaseRefused       // the service refused a release
	releaseUnsent        // a release failed before it was sent
	releaseIgnored       // a release failed, and the convention is strict
	events
)

// table says what each event does in each state. An empty place means that the event changes nothing.
var table = [events][states]func(*step){
	granted:        {stranger: begin, holder: replace, nested: replace, former: begin},
	reentered:      {holder: nest, nested: nest, former: nest},
	notGranted:     {stranger: miss, holder: miss, nested: miss, former: miss},
	renewed:        {stranger: adopt, holder: extend, nested: extend, former: revive},
	maybeRenewed:   {stranger: doubt, holder: doubt, nested: doubt, former: doubt},
	lost:           {holder: lose, nested: lose, former: lose},
	released:       {stranger: stray, holder: release, nested: unnest, former: stray},
	releaseRefused: {stranger: stray, holder: release, nested: loseAtRelease, former: stray},
	releaseUnsent:  {stranger: stray, holder: release, nested: leaveInner, former: stray},
	releaseIgnored: {stranger: stray, holder: deny, nested: deny, former: stray},
}

// apply looks an event up in the table.
func (s *step) apply(e event) {
	if action := table[e][s.state()]; action != nil {
		action(s)
	}
}

func (s *step) state() state {
	switch {
	case s.last == None:
		return stranger
	case !s.open:
		return former
	case s.depth > 1 && s.sameProcess(): // a new process knows nothing of the old one's count
		return nested
	}
	return holder
}

// event returns what the operation of a step means.
func (s *step) event() event {
	op := s.op
	switch {
	case op.Kind == history.KindAcquire && op.Outcome != history.Done:
		return notGranted
	case op.Kind == history.KindAcquire && s.reenters():
		return reentered
	case op.Kind == history.KindAcquire:
		return granted
	case op.Kind == history.KindRenew && op.Outcome == history.Done:
		return renewed
	case op.Kind == history.KindRenew && op.Outcome == history.Unknown:
		return maybeRenewed
	case s.lock.ReportsLoss(op):
		return lost
	case op.Kind != history.KindRelease:
		return nothing
	case op.Outcome != history.Failed:
		return released
	case s.lock.Strict:
		return releaseIgnored
	case s.lock.Refused(op):
		return releaseRefused
	}
	return releaseUnsent
}

// reenters reports whether a granted acquire is nested in an earlier grant: the client still relies on that
// grant, or the service has answered with the same token.
func (s *step) reenters() bool {
	if !s.lock.Reentrant || s.last == None || !s.sameProcess() {
		return false
	}
	last := s.hold()
	sameToken := s.op.HasToken && last.HasToken && last.Token == s.op.Token
	return s.relies() || sameToken
}

// relies reports whether the client still believes in its last hold when it makes the call.
func (s *step) relies() bool {
	last := s.hold()
	// Unrecorded renewals in the background move the client's own deadline.
	deadlineMoves := last.Early == ByDeadline && s.lock.Keeps(s.op.Process)
	return s.open && (last.Believed > s.op.Call || deadlineMoves)
}

// sameProcess reports whether the process that began the section still runs when the client makes the call.
func (s *step) sameProcess() bool {
	last := s.hold()
	return s.op == nil || s.lock.ExitAfter(last.Client, s.lock.First(last).Call).Time > s.op.Call
}

// news is a report that a client has lost its lock.
type news struct {
	time   int64
	event  int32
	reason Reason
}

func newsOfNotice(n *history.Notice) news {
	told := news{evidence.Earliest(n.Time, n.Until), n.Index, ByNotice}
	if n.Inferred {
		told.reason = ByEndOfLog
	}
	return told
}

// news returns the report of a loss that a step has.
func (s *step) news() news {
	if s.op == nil {
		return newsOfNotice(s.notice)
	}
	told := news{s.lock.ToldAt(s.op), s.op.RetIndex, ByFailedRenewal}
	switch s.op.Kind {
	case history.KindCheck:
		told.reason = ByCheck
	case history.KindRelease:
		told.reason = ByFailedRelease
	}
	return told
}
