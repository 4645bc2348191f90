// Package callsite finds the line of a program's source that sends a call. It has three kinds of evidence: a tag in the
// statement's comment, the stack traces that the program prints when calls fail, and the statement's text in the source.
// A call without such evidence gets no line.
package callsite

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// Suspect is a call to locate, with the request that sends it.
type Suspect struct {
	*servicelog.Call
	Request Request
}

// Request gets stack traces for the calls of one request, by making each call fail. Each trace costs a run.
// An output is "" if the call could not be made to fail, or if the program did not mention the failure.
type Request interface {
	// Calls returns the calls that the request sends when it runs alone.
	Calls() servicelog.Calls
	// Fail returns what the program prints when one of those calls fails.
	Fail(*servicelog.Call) (output string)
	// FailStrangers returns what the program prints when the strangers of a call fail. See [Stranger].
	FailStrangers(*servicelog.Call) (outputs []string)
}

// Locate returns the origins of one or two suspects, and skips a suspect whose line cannot be found.
// Pass two related calls together: their stack traces diverge in the code that sends both, which is the code to show.
func (c *Checkout) Locate(suspects ...Suspect) (all []servicelog.Origin) {
	traced := make([]*failure, len(suspects))
	for i, s := range suspects {
		traced[i] = c.fail(s.Request, s.Call)
	}
	for i, s := range traced {
		partner := traced[len(traced)-1-i] // a lone suspect is its own partner
		if line, ok := c.lineOf(c.frameOf(s, partner)); ok {
			all = append(all, servicelog.Origin{Copy: s.Copy, Place: s.Place(), Line: line})
		}
	}
	return all
}

// NamesCaller reports whether the stack trace in output reaches beyond the driver and the framework.
func (c *Checkout) NamesCaller(output string) bool { return c.traceIn(output).callers() != nil }

// failure is a call with the stack trace that its failure has caused.
type failure struct {
	Suspect
	trace trace
}

func (c *Checkout) fail(r Request, call *servicelog.Call) *failure {
	f := &failure{Suspect: Suspect{Call: call, Request: r}}
	if call.Origin == "" { // a tag makes the run unnecessary
		f.trace = c.traceIn(r.Fail(call))
	}
	return f
}

func (c *Checkout) traceIn(output string) trace {
	t := readTrace(output)
	c.assignOwners(t)
	return t.originalsFirst()
}

// frameOf returns the place to show for s, or the zero frame.
func (c *Checkout) frameOf(s, partner *failure) frame {
	if s.Origin != "" {
		return tagged(s.Origin)
	}
	if own, other, ok := diverge(s, partner); ok {
		if f := c.choose(own, other); f.isInSource() {
			return f
		}
		return c.findStatement(s.Call)
	}
	if f := c.findStatement(s.Call); f.isInSource() {
		return f
	}
	return c.chooseAlone(s, partner)
}

// tagged parses origin, the FILE:LINE from a statement's comment.
func tagged(origin string) frame {
	path, number, _ := strings.Cut(origin, ":")
	line, _ := strconv.Atoi(number) // the decoder has validated the number
	return frame{path: path, line: line}
}

// choose returns the frame of own to show beside other, or the zero frame. That is the frame in the function which sends
// both calls, unless this function is a wrapper. Without such a function, it is the innermost frame that belongs to the call.
func (c *Checkout) choose(own, other side) frame {
	ownFork, otherFork, ok := forkOf(own.stack, other.stack)
	if !ok {
		return c.innermost(own, other)
	}
	ownBranch := own.branchAt(ownFork)
	otherBranch := other.branchAt(otherFork)
	if c.isWrapper(ownBranch, otherBranch) || c.isWrapper(otherBranch, ownBranch) {
		return c.innermost(ownBranch.side, other)
	}
	if ownFork.isAt(otherFork) { // one line sends a call, and calls the function that sends the other
		return cmp.Or(ownBranch.stack.without(other.stack).outermost(), ownFork)
	}
	return ownFork
}

// chooseAlone returns the frame to show for s if the trace of partner is missing or equal, as when one call of an ORM
// sends both statements. A neighbouring call of the request then stands in for the partner.
func (c *Checkout) chooseAlone(s, partner *failure) frame {
	own := side{failure: s, stack: s.trace.callers()}
	if own.stack == nil {
		return frame{}
	}
	if partner.Role == servicelog.Reads && own.stack.equals(partner.trace.callers()) {
		own.failure = partner // the callers are equal, so use the read: unlike a write, it is never put off until the commit
	}
	call := neighbour(own.failure, s.Call, partner.Call)
	if call == nil {
		return c.innermost(own, side{})
	}
	next := c.fail(own.Request, call)
	if own, other, ok := diverge(own.failure, next); ok {
		return c.choose(own, other)
	}
	if !call.Shares(own.Call) && own.stack.isIn(next.trace.callers()) { // the trace ends in a function that sends any statement
		return frame{}
	}
	return c.innermost(own, side{})
}
