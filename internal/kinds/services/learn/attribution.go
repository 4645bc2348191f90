package learn

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// This file separates the calls of a first try from the calls of timers.

// HasCallsOutside reports whether any of calls was sent by another copy than r's, or outside the time of r.
// Such a call is late work, or comes from a timer.
func HasCallsOutside(r Request, calls servicelog.Calls) bool {
	return slices.ContainsFunc(calls, func(c *servicelog.Call) bool { return c.Copy != r.Copy || c.Sent < r.Sent || c.Sent > r.Answered })
}

// LateWorkRecurs reports whether the late calls of a first try belong to the request. They do if its repeat is followed
// by one of the same writes, or by queued work. calls are the interpreted calls of the repeat.
// For example, a mail that is stored 2 s after each answer recurs, but an hourly clean-up does not.
func LateWorkRecurs(late servicelog.Calls, repeat Request, calls servicelog.Calls) bool {
	recurs := func(c *servicelog.Call) bool {
		return c.Sent > repeat.Answered+int64(LateWork) && slices.ContainsFunc(late, c.Resembles)
	}
	return slices.ContainsFunc(calls.With(servicelog.Writes), recurs) || len(calls.Work()) > 0
}
