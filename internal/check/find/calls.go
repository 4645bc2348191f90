package find

import (
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
	"github.com/lockcheck/lockcheck/internal/check/spec"
)

// This file has the rules of liveness for a call that fails or hangs.

// hangs finds the calls that were still unanswered long after their own limit.
func (s *search) hangs() {
	limit := evidence.HangLimit(s.Requested)
	for _, call := range s.OpenCalls() {
		if call.Op.Key == s.Key && call.StillAt-call.Due >= limit {
			s.report(breach(spec.CallHangs, call.Op, call.StillAt-limit+1, call.StillAt-1).lasting(call.Due, call.StillAt))
		}
	}
}

// failedHolders judges the first call of each holder that failed, until the run has its first fault.
func (s *search) failedHolders() {
	calm := s.CalmUntil()
	var changes *evidence.Periods
	grants := map[int32]*history.Op{} // by client: its last grant, if only good checks have followed
	for _, i := range s.Calls {
		op := s.Op(i)
		grant := grants[op.Process]
		if op.Kind == history.KindCheck && s.Worked(op) {
			continue
		}
		grants[op.Process] = nil
		if evidence.Granted(op) {
			grants[op.Process] = op
		}
		failed := op.Kind != history.KindAcquire && !s.Worked(op)
		if !failed || grant == nil || s.AnsweredAt(op) >= calm {
			continue
		}
		if changes == nil {
			changes = s.changes()
		}
		s.failedHolder(grant, op, changes)
	}
}

// changes returns the times of the calls that may have taken, renewed or released the lock.
func (s *search) changes() *evidence.Periods {
	all := make([]evidence.Period, 0, len(s.Calls))
	for _, i := range s.Calls {
		if op := s.Op(i); op.Kind != history.KindCheck && op.Outcome != history.Failed {
			all = append(all, period(op.Call, op.Ret, int(i)))
		}
	}
	return new(evidence.NewPeriods(all))
}

// failedHolder judges the first call that failed after a grant.
func (s *search) failedHolder(grant, op *history.Op, changes *evidence.Periods) {
	n := s.LastBefore(op.Process, op.Call)
	h := &s.Holds[n]
	nested := grant.Kind == history.KindAcquire && grant != s.First(h)
	if nested || h.Inner || h.Mixed {
		return
	}
	used := evidence.Span{From: grant.Call, To: s.AnsweredAt(op)}
	if grant.Kind == history.KindAcquire {
		used.From = s.earliestGrant(h)
	}
	lease := s.LeaseSince(grant, used.From)

	alive := s.ExitAfter(h.Client, s.First(h).Ret).Time > used.To
	early := alive && used.To-used.From < lease/2
	if early && s.WorkedBefore(op) && !s.meddled(changes, op.Process, used) {
		s.report(breach(spec.HolderRefused, op, s.First(h).Call, used.To).by(n, none).lasting(used.From, used.To))
	}

	leaseEnd := used.From + lease
	failedInLease := op.Kind == history.KindRelease && used.To < leaseEnd
	if failedInLease && s.OvercameError(op) && s.takenOver(op, leaseEnd) {
		s.report(breach(spec.ReleaseThrows, op, op.Call, used.To).by(n, none).lasting(used.From, used.To))
	}
}

// meddled reports whether another client may have taken, renewed or released the lock during a span.
func (s *search) meddled(changes *evidence.Periods, client int32, during evidence.Span) bool {
	for p := range changes.Meeting(during) {
		if op := &s.Ops[p.Of]; op.Process != client && evidence.MayChange(op, during) {
			return true
		}
	}
	return false
}

// takenOver reports whether another client got the lock after the call of a release, and before t.
func (s *search) takenOver(release *history.Op, t int64) bool {
	for i := s.ConfirmedBefore(release.Call); i < len(s.Holds) && s.Holds[i].Confirmed < t; i++ {
		if next := &s.Holds[i]; next.Client != release.Process && !next.Resumed() {
			return true
		}
	}
	return false
}
