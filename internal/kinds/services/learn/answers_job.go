package learn

import (
	"cmp"
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// setForJob sets the answer of a run of a job. Exit status 0 does not prove that the work is done,
// because most jobs also exit with 0 when they skip their work.
func (a *Answers) setForJob(r *Request, all servicelog.Calls) {
	r.Answer = servicelog.Answer{Outcome: servicelog.Refused, Status: cmp.Or(r.Reply.Exit, Succeeded)}
	r.Failure = ""
	switch {
	case r.Reply.Exit == "":
		if a.known.Requests[0].IsCompletedBy(all.During(r.Request)) {
			r.Outcome = servicelog.Done
		}
	case a.wasRefused(r, all):
		r.Status += " (refused)"
	case r.Lonely:
		r.Outcome = servicelog.Unknown
	default:
		r.Outcome = servicelog.Unknown
		r.Failure = r.Reply.Said
	}
}

// wasRefused reports whether the run r has failed because it did not get the lock.
func (a *Answers) wasRefused(r *Request, all servicelog.Calls) bool {
	calls := all.During(r.Request)
	if a.isNamedRefusal(r.Reply.Said) || calls.WasDenied() {
		return true
	}
	if lock, _ := a.config.Servers(); len(lock) == 0 && len(calls) == 0 { // assume a file lock, which needs no call
		return true
	}
	if failed := calls.Where(a.isUnexpectedError).First(); failed != nil {
		return failed.ServerError() == servicelog.LockNotAvailable
	}
	if lastWrite := calls.With(servicelog.Writes).Last(); lastWrite != nil && lastWrite.HadNoEffect() {
		return true
	}
	rivalHolds := slices.ContainsFunc(all.Holds(), func(h servicelog.Hold) bool {
		return h.Copy != r.Copy && h.From <= r.Answered
	})
	return rivalHolds && !calls.Wrote() && len(calls.With(servicelog.Unlocks)) == 0
}

// isUnexpectedError reports whether c has failed, although its command does not fail in an undisturbed run.
// NOSCRIPT from Redis is always expected, because the client then sends the script.
func (a *Answers) isUnexpectedError(c *servicelog.Call) bool {
	failsToo := func(step Step) bool { return step.Failed && step.Command == c.Command }
	return c.Failed && !c.LacksScript() && !slices.ContainsFunc(a.known.Requests[0].Steps, failsToo)
}
