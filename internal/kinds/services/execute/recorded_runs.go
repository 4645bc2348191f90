package execute

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/candidate"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// This file makes the serial runs of recorded requests. An application has hundreds of rounds, so each gets as few runs as possible.

var (
	errIndependent = fmt.Errorf("%w, because neither changes what the other does", candidate.ErrNoRace)

	// errUntracked means that the serial runs changed data which was not tracked, such as a new table.
	// That data is tracked now, so another try can succeed.
	errUntracked = errors.New("the requests change data without a notification or a trigger")
)

// makeModel makes the model of a fixture. An obstacle counts only if it also shows without the runs of earlier rounds,
// because those runs may be out of date.
func (r *recordedRequests) makeModel(ctx context.Context, f fixture, withFaults bool) error {
	hadRuns := r.shared.hasAny(f)
	err := r.makeSerialRuns(ctx, f, withFaults)
	if err == nil || errors.Is(err, candidate.ErrNoRace) {
		return err
	}
	r.shared.drop(f)
	if hadRuns && ctx.Err() == nil {
		return r.makeModel(ctx, f, withFaults)
	}
	return err
}

func (r *recordedRequests) makeSerialRuns(ctx context.Context, f fixture, withFaults bool) error {
	e := r.env
	if err := r.enter(ctx, f); err != nil {
		return err
	}
	tries, err := r.tryEach(ctx, f)
	if err != nil {
		return err
	}
	isLarge := len(e.model.Interpret(tries[0].Calls)) > learn.ManyCalls
	runs, err := r.runInTurn(ctx, f, tries, isLarge, withFaults)
	if err != nil {
		return err
	}
	if err := r.learnFromRuns(ctx, runs); err != nil {
		return err
	}
	e.facts.ProcessLock = false
	if len(f.requests) == 1 && !isLarge {
		if err := r.experiments.findProcessLock(ctx); err != nil {
			return err
		}
	}
	if err := inOrder(ctx, e.learnServers, r.experiments.countIdleLocks); err != nil {
		return err
	}
	if err := e.completeModel(ctx, r.busy...); err != nil {
		return err
	}
	if len(f.requests) == 1 {
		r.shared.of(f, 0).isUnlimited = !e.model.MayUseUp()
	}
	return nil
}

// tryEach gives the model the first try of each request, and returns those tries.
func (r *recordedRequests) tryEach(ctx context.Context, f fixture) (tries []learn.Run, err error) {
	tries = make([]learn.Run, len(f.requests))
	for i := range slices.Backward(f.requests) { // the second request fails more often, so trying it first saves time
		if tries[i], err = r.tryOnce(ctx, f, i); err != nil {
			return nil, err
		}
	}
	for _, try := range tries {
		if err := r.env.learn(ctx, learn.FirstTry{Run: try}); err != nil {
			return nil, err
		}
	}
	return tries, nil
}

// tryOnce returns the try of request i from an earlier round with the same data, or else makes that try.
func (r *recordedRequests) tryOnce(ctx context.Context, f fixture, i int) (learn.Run, error) {
	known := r.shared.of(f, i)
	if known.try != nil {
		return known.try.As(i), nil
	}
	recorded := f.requests[i]
	inOwnData := i == 0 && f.data == r.points[recorded.Index]
	run, err := r.try(ctx, i, recorded, inOwnData)
	if err == nil && r.shared.hasRoomFor(run.State) {
		known.try = &run
	}
	return run, err
}

// traceOnce gives the model the trace of each request. It takes a trace from an earlier round with the same data if it can.
func (r *recordedRequests) traceOnce(ctx context.Context, f fixture) error {
	for i := range f.requests {
		known := r.shared.of(f, i)
		trace := known.trace
		if trace == nil {
			made, err := r.tools.serial.makeTrace(ctx, i)
			if err != nil {
				return err
			}
			trace = &made
			if r.shared.hasRoomFor(made.States()...) {
				known.trace = trace
			}
		}
		if err := r.env.learn(ctx, trace.As(i)); err != nil {
			return err
		}
	}
	return nil
}

// try sends a recorded request alone, and returns an error unless the request does its work.
func (r *recordedRequests) try(ctx context.Context, i int, recorded *routes.Request, inOwnData bool) (learn.Run, error) {
	e := r.env
	if err := r.tools.restorer.restore(ctx); err != nil {
		return learn.Run{}, err
	}
	onNewCopy := r.hasNewCopies
	try, err := r.sendAlone(ctx, i, recorded)
	if err != nil {
		return learn.Run{}, err
	}
	x := try.attempt
	if x.Reply.Hung {
		hung := learn.Inconclusive("it got no response within %v when it was sent again", e.config.Timeout)
		return learn.Run{}, errors.Join(hung, e.copies.Stop(a, b))
	}
	calls := e.model.Interpret(try.run.Calls)
	outcome := candidate.Try{
		InOwnData:      inOwnData,
		RecordedStatus: recorded.Status,
		Status:         x.Reply.Code,
		Wrote:          e.model.Filter.Counts(try.run.Changes...) || len(calls.With(servicelog.Writes)) > 0,
		MissingWrite:   e.secrets.Hide(recorded.Operation.Lacks(calls)),
		Suspects:       recorded.Operation.Suspects,
		OnNewCopy:      onNewCopy,
		Rejection:      e.secrets.Hide(newRejection(recorded.Calls, calls)),
	}
	if e.model.Answers.FailsAlone(x.Request) {
		outcome.Failure = e.describe(x)
	}
	return try.run, cmp.Or(outcome.Check(), e.model.CheckSize(try.run))
}

// newRejection describes the first call that has failed now, and has not failed in the tests. It returns "" if there is none.
func newRejection(recorded, now servicelog.Calls) string {
	for _, c := range now {
		failedAlike := func(earlier *servicelog.Call) bool { return earlier.Failed && earlier.Command == c.Command }
		if c.Failed && !c.LacksScript() && !slices.ContainsFunc(recorded, failedAlike) {
			return c.Name + ": " + c.Answer
		}
	}
	return ""
}

// sendAlone sends a recorded request to A as request i, and waits for the work that follows its answer.
func (r *recordedRequests) sendAlone(ctx context.Context, i int, recorded *routes.Request) (firstTry, error) {
	r.hasNewCopies = false
	x, err := r.tools.client.ask(ctx, i, a)
	if pause := recorded.Operation.Pause; err == nil && pause > 0 {
		err = r.timers.awaitUnknownWork(ctx, moment+pause*3/2)
	}
	if err != nil {
		return firstTry{}, err
	}
	run, err := r.env.snapshot(ctx, x)
	return firstTry{attempt: x, run: run}, err
}

// runInTurn traces the requests, and makes the serial runs that the round's stories need.
func (r *recordedRequests) runInTurn(ctx context.Context, f fixture, tries []learn.Run, isLarge, withFaults bool) ([]learn.Run, error) {
	if len(tries) == 2 && !withFaults {
		return r.runPair(ctx, f, tries)
	}
	if err := r.traceOnce(ctx, f); err != nil {
		return nil, err
	}
	if withFaults {
		return r.experiments.runAllPairs(ctx)
	}
	order := []int{0, 0, 0} // the third request is a retry
	if isLarge {
		order = order[:2]
	}
	return r.tools.serial.run(ctx, sequence{first: a, order: order}, sequence{first: b, order: order})
}

// runPair runs two different requests in both orders. Most pairs are independent, and end before the costly trace.
func (r *recordedRequests) runPair(ctx context.Context, f fixture, tries []learn.Run) ([]learn.Run, error) {
	forward := []int{0, 1}
	backward := []int{1, 0}
	runs, err := r.tools.serial.run(ctx, sequence{first: a, order: forward}, sequence{first: b, order: backward})
	if err != nil {
		return nil, err
	}
	if learn.Independent(r.env.config, r.timers.idle, tries, runs) {
		return nil, errIndependent
	}
	if err := r.traceOnce(ctx, f); err != nil {
		return nil, err
	}
	repeats, err := r.tools.serial.run(ctx, sequence{first: b, order: forward}, sequence{first: a, order: backward})
	return append(runs, repeats...), err
}

func (r *recordedRequests) learnFromRuns(ctx context.Context, runs []learn.Run) error {
	e := r.env
	if err := e.requireInvariant(ctx, "requests that did not overlap"); err != nil {
		return err
	}
	if missed, err := e.data.Prove(ctx); missed || err != nil {
		return cmp.Or(err, errUntracked)
	}
	reuseRun := func(_ context.Context, i int) (learn.Run, error) {
		isAloneOnA := func(run learn.Run) bool { return slices.Equal(run.Order(), []int{i}) && run.Requests[0].Copy == a }
		return runs[slices.IndexFunc(runs, isAloneOnA)], nil
	}
	err := r.experiments.learnFromRuns(ctx, runs, reuseRun)
	if errors.Is(err, learn.ErrNoEffect) && !r.mayUseUnreadStore() {
		return rewordedError{text: err.Error(), cause: candidate.ErrNoRace}
	}
	return err
}

// mayUseUnreadStore reports whether the requests may have their effect where lockcheck cannot see it.
func (r *recordedRequests) mayUseUnreadStore() bool {
	e := r.env
	isRead := map[string]bool{}
	for _, server := range e.network.Endpoints() {
		isRead[server.Name] = contents.Known(server)
	}
	return e.inspector.Facts().Unread != nil || slices.ContainsFunc(e.model.Steps(), func(c *servicelog.Call) bool { return !isRead[c.Server] })
}
