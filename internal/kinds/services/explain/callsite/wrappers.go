package callsite

import (
	"cmp"
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// This file tells a handler's frames from those of wrappers: middleware, decorators, and helpers that send any statement.
// What a file or a function is called is no evidence. The main evidence is that unrelated calls have the frame too.

// Stranger returns the call among those of another request that is like call, but has nothing to do with it: it has the
// same role, but other tables, and no call in own has its form. own has the calls of the request that sends call.
// The frames that call shares with a stranger do not belong to call. The result is nil if there is no stranger.
func Stranger(call *servicelog.Call, own, others servicelog.Calls) *servicelog.Call {
	strangers := others.Where(func(other *servicelog.Call) bool {
		isAlike := canCompare(call, other) && other.Role == call.Role
		return isAlike && !other.Shares(call) && !hasForm(own, other)
	})
	return strangers.Last() // the first calls of a request may come from its authentication
}

// canCompare reports whether other is a call on data, and has the same sender and server as call.
func canCompare(call, other *servicelog.Call) bool {
	isOnData := other.Objects != nil && !other.Failed && !other.Polled
	return isOnData && other.Server == call.Server && other.Place().By == call.Place().By
}

func hasForm(calls servicelog.Calls, call *servicelog.Call) bool {
	return slices.ContainsFunc(calls, func(c *servicelog.Call) bool { return c.Form == call.Form })
}

// neighbour returns the comparable call of the same request that is nearest to s, or nil. It skips the forms of excluded.
// It prefers a call after a read, and a call before any other call, because those are most likely in the same handler.
// In a transaction it prefers an earlier read, because an ORM may send all writes from one place.
func neighbour(s *failure, excluded ...*servicelog.Call) *servicelog.Call {
	calls := s.Request.Calls()
	self := s.among(calls)
	if self == nil {
		return nil
	}
	isCandidate := func(other *servicelog.Call) bool { return canCompare(s.Call, other) && !hasForm(excluded, other) }
	before := calls.Before(self).Where(isCandidate)
	after := calls.After(self).Where(isCandidate)
	if s.Role == servicelog.Reads {
		return cmp.Or(after.First(), before.Last())
	}
	isInTransaction := func(read *servicelog.Call) bool { return calls.End(read) == calls.End(self) }
	return cmp.Or(before.With(servicelog.Reads).Where(isInTransaction).Last(), before.Last(), after.First())
}

// among returns the counterpart of the suspect's call among the calls of a serial run, or nil.
func (s Suspect) among(calls servicelog.Calls) *servicelog.Call {
	alike := calls.Where(s.Resembles)
	return cmp.Or(alike.At(s.Place()), alike.First())
}

// isWrapper reports whether the function in which two calls diverge calls the handler of own, and sends the other call
// outside that handler. An example is a decorator that commits after the handler has returned.
func (c *Checkout) isWrapper(own, other branch) bool {
	handler := own.stack.without(other.stack)
	if len(handler) == 0 {
		return false
	}
	code := c.codeAt(own.fork)
	isByName := slices.ContainsFunc(handler, func(f frame) bool { return f.isNamedIn(code) })
	callee := own.trace.calleeOf(own.fork)
	callsNamedHandler := handler.has(callee) && callee.hasName()
	isByVariable := code != "" && !isByName && callsNamedHandler
	if isByVariable { // the function is given its handler, as a decorator is
		return true
	}
	shared := c.sharedFrames(own.failure)
	if shared == nil {
		return !isByName && c.isSentByCommit(other.failure, own.failure)
	}
	if handler.isIn(shared) { // the function has called a helper, and no handler
		return false
	}
	return shared.has(own.fork) || c.sharedFrames(other.failure).has(other.fork)
}

// innermost returns the innermost frame of own that is neither in other nor in a stranger, or the zero frame.
// other may be the zero side.
func (c *Checkout) innermost(own, other side) frame {
	frames := own.stack.without(other.stack)
	if len(frames) == 0 {
		return frame{}
	}
	shared := c.sharedFrames(own.failure)
	if shared == nil && c.isSentByCommit(own.failure, other.failure) {
		return frame{}
	}
	return frames.without(shared).innermost()
}

// sharedFrames returns all frames of the strangers of s. It returns nil if no stranger has a trace.
func (c *Checkout) sharedFrames(s *failure) (all stack) {
	for _, output := range s.Request.FailStrangers(s.Call) {
		if t := c.traceIn(output); t.callers() != nil {
			all = append(all, slices.Concat(t...)...)
		}
	}
	return all
}

// isSentByCommit reports whether s is a commit, or a write that an ORM has put off until the commit. Such a write has
// the same callers as its commit. A write whose transaction begins after the call earlier, as one that saves an object
// does, was not put off. earlier may be nil.
func (c *Checkout) isSentByCommit(s, earlier *failure) bool {
	if s.Role == servicelog.Commits {
		return true
	}
	calls := s.Request.Calls()
	write := s.among(calls)
	if s.Role != servicelog.Writes || write == nil || earlier == nil {
		return false
	}
	first := earlier.among(calls)
	commit := calls.End(write)
	beginsLater := first != nil && first.Server == write.Server && calls.End(first) != commit
	if commit.Role != servicelog.Commits || beginsLater {
		return false
	}
	callers := s.trace.callers()
	return callers != nil && callers.isIn(c.fail(s.Request, commit).trace.callers())
}
