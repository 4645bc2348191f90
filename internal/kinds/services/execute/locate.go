package execute

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/processes"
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

// Locate returns the source lines that it can find for the calls. To get stack traces, it lets calls fail in runs that
// are not judged.
func (x *Executor) Locate(ctx context.Context, calls ...Blamed) []servicelog.Origin {
	n := x.engine
	known := len(n.traces)
	l := &locator{engine: n, ctx: ctx, group: x.live.group, checkout: x.live.group.Checkout(ctx)}
	var suspects []callsite.Suspect
	for _, c := range calls {
		suspects = append(suspects, callsite.Suspect{Call: c.Call, Request: failingRequest{locator: l, index: c.Request}})
	}
	origins := l.checkout.Locate(suspects...)
	if len(n.traces) > known {
		n.recoverFromFailedCalls(ctx, calls)
	}
	return origins
}

// locator makes the runs for one call of Locate.
type locator struct {
	*engine
	ctx      context.Context
	group    *processes.Group
	checkout *callsite.Checkout
	sawNode  bool // the latest failed call came from Node
}

// failingRequest is the callsite.Request for a request of the model.
type failingRequest struct {
	*locator
	index int
}

func (r failingRequest) Calls() servicelog.Calls { return r.env.model.Requests[r.index].All() }

func (r failingRequest) Fail(call *servicelog.Call) string {
	profile := r.env.model.Requests[r.index]
	if !profile.Has(call) {
		return ""
	}
	c := Blamed{Call: call, Request: r.index}
	name := profile.Title
	if !r.env.rules.recorded { // given requests may share a title, as all of GraphQL do
		name = strconv.Itoa(r.index)
	}
	return r.outputOf(name, c, func(s *story) (string, error) {
		if err := r.holdBefore(r.ctx, s, c); err != nil {
			return "", err
		}
		output, err := r.failHeldCall(s, c.sender())
		if call.Role == servicelog.Commits { // the transaction stays open, and an ORM may put its connection back into the pool
			err = errors.Join(err, r.env.copies.Stop(c.sender()))
		}
		return output, err
	})
}

// outputOf returns what the program prints when a call of the named request fails, or "". Each call is made to fail only
// once. fail does that in a story that has begun.
func (l *locator) outputOf(request string, c Blamed, fail func(*story) (string, error)) string {
	key := callOrigin{request: request, place: learn.PlaceOf(c.Call), form: c.Form}
	if output, known := l.traces[key]; known || !l.canPlay() {
		return output
	}
	output, err := l.runUnjudged(fail)
	isNodeStatement := l.sawNode && c.IsSQL()
	needsTracer := err == nil && isNodeStatement && !l.checkout.NamesCaller(output)
	if needsTracer && l.tracers[c.sender()].isWorthATry() {
		var traced string
		traced, err = l.preloadTracer(c.sender(), fail)
		output = cmp.Or(traced, output)
	}
	l.traces[key] = output
	// Do not report the error, because the finding is valid without its source line. Only mark the servers as tainted.
	l.env.tainted = err != nil && !errors.Is(err, oracle.ErrMissed)
	return output
}

// tracerState says how the tries of locator.preloadTracer have ended for one sender.
type tracerState struct {
	tries    int
	isLoaded bool
}

// isWorthATry limits the restarts for a program that does not work with the tracer. One try is too few, because the
// program may swallow the error of that one call.
func (t tracerState) isWorthATry() bool {
	const mostTries = 3
	return !t.isLoaded && t.tries < mostTries
}

// preloadTracer restarts a sender with callsite.NodeTracer, and repeats a run. The copies keep the tracer if the program
// reports the failed call, which proves that it works with the tracer. That call need not have a caller: a COMMIT has none.
func (l *locator) preloadTracer(sender string, fail func(*story) (string, error)) (output string, err error) {
	l.group.SetNodeOptions(sender, callsite.NodeTracer())
	if err = l.env.copies.Stop(sender); err == nil {
		output, err = l.runUnjudged(fail)
	}
	if output == "" {
		l.group.SetNodeOptions(sender, "")
	}
	l.tracers[sender] = tracerState{tries: l.tracers[sender].tries + 1, isLoaded: output != ""}
	return output, err
}

// runUnjudged begins a story, and lets fail play it.
func (l *locator) runUnjudged(fail func(*story) (string, error)) (string, error) {
	s := newStory(l.env, l.tools, Pace{}, nil)
	defer s.abandonAll()
	defer l.env.releaseAll()
	l.sawNode = false
	if err := l.driver.begin(l.ctx, s); err != nil {
		return "", err
	}
	return fail(s)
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

// failHeldCall makes the server reject the call at which a sender is held, and returns the program's error output.
func (l *locator) failHeldCall(s *story, sender string) (string, error) {
	e := l.env
	ctx := l.ctx
	held := e.traffic.Held(sender)
	if len(held) == 0 || !e.traffic.Spoil(held[0]) {
		return "", nil
	}
	l.sawNode = l.group.RunsNode(sender)
	output, err := e.inspector.Listen(sender, "lockcheck: to find the line of a finding, it now lets one call fail")
	if err != nil {
		return "", err
	}
	e.traffic.Admit(sender)
	e.traffic.Release(sender)
	e.watch.Await(ctx, e.model.Bound(), func() bool { return e.traffic.Read(held[0]).Answered != 0 })
	hasEnded := func() bool { return len(s.pending()) == 0 }
	if e.rules.recorded { // an application may have dozens of findings, and may never answer after the error
		e.watch.AwaitSleep(ctx, sender, second, e.model.Bound(), hasEnded)
	} else {
		e.watch.Await(ctx, e.model.Bound(), hasEnded)
	}
	return awaitStackTrace(ctx, s, sender, output), nil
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
	e := s.env
	patience := 750 * time.Millisecond
	isHandled := len(s.attempts) > 0 && s.last().hasEnded() && s.last().succeeded()
	worksAfterAnswer := e.rules.findsWork || e.model.Late.Lingers || servicelog.IsCompanion(name)
	mayLogLater := worksAfterAnswer || e.config.Contained()
	if isHandled && !mayLogLater {
		patience = 5 * moment // the handler has caught the error, and has had its turn to log it
	}
	// Only the time in which the copy sleeps counts, so a busy machine costs no line.
	e.watch.AwaitSleep(ctx, name, patience, e.model.Margin(), func() bool { return protocol.Rejection.MatchString(output()) })
	e.awaitIdle(ctx, name, e.model.Margin()/5)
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
