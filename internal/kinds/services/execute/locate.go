package execute

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/explain/callsite"
	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Blamed is a call whose source line is wanted. Request is the index of the request that sends the call.
type Blamed struct {
	*servicelog.Call
	Request int
}

// sender returns the copy that sends the call when A gets the request.
func (c Blamed) sender() string { return cmp.Or(c.Place().By, a) }

// callOrigin identifies a call of a request across findings and rounds.
type callOrigin struct {
	request string
	place   scenarios.Message
	form    uint32
}

// Locate returns the source lines that it can find for the calls. To get a stack trace, it lets each call fail in a run
// that is not judged.
func (x *Executor) Locate(ctx context.Context, calls ...Blamed) []servicelog.Origin {
	n := x.engine
	known := len(n.traces)
	var suspects []callsite.Suspect
	for _, c := range calls {
		suspects = append(suspects, callsite.Suspect{Call: c.Call, Output: n.traceOf(ctx, c)})
	}
	origins := x.live.group.Checkout(ctx).Locate(suspects...)
	if len(n.traces) > known {
		n.recoverFromFailedCalls(ctx, calls)
	}
	return origins
}

// traceOf returns what the program prints when a call fails, or "". Each call is made to fail only once.
func (n *engine) traceOf(ctx context.Context, c Blamed) string {
	if c.Origin != "" || !n.canPlay() || !n.env.model.Requests[c.Request].Has(c.Call) {
		return ""
	}
	key := callOrigin{request: n.env.model.Requests[c.Request].Title, place: learn.PlaceOf(c.Call), form: c.Form}
	if _, known := n.traces[key]; !known {
		output, err := n.failCall(ctx, c)
		n.traces[key] = output
		// Do not report the error, because the finding is valid without its source line. Only mark the servers as tainted.
		n.env.tainted = err != nil && !errors.Is(err, oracle.ErrMissed)
	}
	return n.traces[key]
}

// recoverFromFailedCalls stops the copies that have seen a failed call. An application that starts slowly keeps its
// copies if they still work, because it may have dozens of findings.
func (n *engine) recoverFromFailedCalls(ctx context.Context, calls []Blamed) {
	e := n.env
	isWorthKeeping := e.rules.recorded && !e.startsQuickly() && e.copies.Runs(a)
	if isWorthKeeping && n.tools.serial.repeat(ctx, a, 0) == nil {
		return
	}
	for _, c := range calls {
		if !slices.Contains(e.copies.Names(), c.sender()) { // an optional companion may be absent on new servers
			continue
		}
		// A worker may have left its item anywhere, so only new servers are safe.
		if err := e.copies.Stop(c.sender()); err != nil || e.rules.findsWork {
			e.tainted = true
		}
	}
}

// failCall makes the server reject a call of a lone request, and returns the program's error output.
func (n *engine) failCall(ctx context.Context, c Blamed) (string, error) {
	e := n.env
	s := newStory(e, n.tools, Pace{}, nil)
	defer s.abandonAll()
	defer e.releaseAll()
	if err := n.driver.begin(ctx, s); err != nil {
		return "", err
	}
	if err := n.holdBefore(ctx, s, c); err != nil {
		return "", err
	}
	held := e.traffic.Held(c.sender())
	if len(held) == 0 || !e.traffic.Spoil(held[0]) {
		return "", nil
	}
	output, err := e.inspector.Listen(c.sender(), "lockcheck: to find the line of a finding, it now lets one call fail")
	if err != nil {
		return "", err
	}
	e.traffic.Admit(c.sender())
	e.traffic.Release(c.sender())
	e.watch.Await(ctx, e.model.Bound(), func() bool { return e.traffic.Read(held[0]).Answered != 0 })
	hasEnded := func() bool { return len(s.pending()) == 0 }
	if e.rules.recorded { // an application may have dozens of findings, and may never answer after the error
		e.watch.AwaitSleep(ctx, c.sender(), second, e.model.Bound(), hasEnded)
	} else {
		e.watch.Await(ctx, e.model.Bound(), hasEnded)
	}
	return awaitStackTrace(ctx, s, c.sender(), output), nil
}

// holdBefore starts the work, and holds it back before a call.
func (n *engine) holdBefore(ctx context.Context, s *story, c Blamed) error {
	e := n.env
	at := scenarios.At{To: c.Server, Command: c.Command, Number: c.Number}
	switch {
	case c.Polled: // any poll will do, because all come from the same line
		e.traffic.Hold(c.sender(), holdRepeatsOf(c.Call))
		e.traffic.Admit(c.sender())
		limit := max(3*e.model.Chance, e.model.Timers.PollInterval(e.model.Serial(c.Request))*5/4)
		e.watch.Await(ctx, limit, func() bool { return e.watch.Holds(c.sender()) })
		return nil
	case e.rules.findsWork:
		return makeMove(ctx, n.driver, s, scenarios.Move{Name: move.Work, Client: a, At: at})
	}
	return sendRequest(ctx, s, c.Request, c.sender(), at.Message())
}

// awaitStackTrace returns the output or the answer that mentions the server's error, or "". Any other trace may be of another call.
func awaitStackTrace(ctx context.Context, s *story, name string, output func() string) string {
	const patience = 750 * time.Millisecond
	e := s.env
	e.watch.Await(ctx, patience, func() bool { return protocol.Rejection.MatchString(output()) })
	e.awaitIdle(ctx, name, patience)
	text := ""
	for text != output() { // the rest of the trace may still be in a pipe
		text = output()
		e.watch.Settle(ctx, 2*moment)
	}
	if protocol.Rejection.MatchString(text) {
		return text
	}
	// Check the answer too, because a development server puts the stack trace there.
	if len(s.attempts) > 0 && s.last().hasEnded() && protocol.Rejection.MatchString(s.last().Reply.Body) {
		return s.last().Reply.Body
	}
	return ""
}
