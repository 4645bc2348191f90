package replicas

import (
	"errors"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/tour"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// This file makes the serial runs of recorded requests. An application has hundreds of meetings, so each gets as few as it needs.

// studyCast is service.study for the requests of a meeting, in the data that is now the mark.
func (a *application) studyCast(c found, withFaults bool) {
	isOwnData := c.data == a.points[c.Requests[0].Place()]
	tries := make([]learn.Run, len(c.Requests))
	for i, e := range slices.Backward(c.Requests) { // the second request fails more often, so trying it first saves time
		a.do(func() { tries[i] = a.tryRecorded(i, e, i > 0 || !isOwnData) })
	}
	for _, try := range tries {
		a.learn(learn.FirstTry{Run: try})
	}
	var runs []learn.Run
	inTurn := func(first *replica, order ...int) {
		a.do(func() { a.restore(everything) }, func() { runs = append(runs, a.inTurn(first, order...)...) })
	}
	isPair := len(c.Requests) > 1
	if isPair && !withFaults {
		inTurn(a.a, 0, 1)
		if inTurn(a.b, 1, 0); !a.failed() && learn.Independent(a.Config, a.idle, tries, runs) {
			a.fail(errIndependent)
		}
	}
	a.eachRequest(a.trace)
	isLarge := len(a.model.Interpret(tries[0].Calls)) > learn.ManyCalls
	switch {
	case withFaults:
		a.do(func() { runs = a.pairs().Runs })
	case isPair:
		inTurn(a.b, 0, 1)
		inTurn(a.a, 1, 0)
	case isLarge:
		inTurn(a.a, 0, 0)
		inTurn(a.b, 0, 0)
	default: // the third request is a retry
		inTurn(a.a, 0, 0, 0)
		inTurn(a.b, 0, 0, 0)
	}
	if a.checkInvariant("requests that did not overlap"); a.prove() {
		a.fail(errUnfollowed)
	}
	a.learn(learn.InTurn{Runs: runs})
	a.eachRequest(a.restartIfDrifting, a.shiftCounters, a.removeUnreleased, func(i int) {
		alone := slices.IndexFunc(runs, func(r learn.Run) bool { return slices.Equal(r.Order(), []int{i}) && r.Requests[0].Copy == First })
		a.learn(learn.Alone{Run: runs[alone]})
	})
	a.do(a.runDeferred)
	// A request that only renews a timestamp cannot race. One that uses another store may have its effect there.
	isRead := func(c *servicelog.Call) bool {
		return slices.ContainsFunc(a.rig.Stage.Endpoints(), func(e backends.Endpoint) bool { return e.Name == c.Server && contents.Known(e) })
	}
	if errors.Is(a.err, learn.ErrNoEffect) && a.seen.Unread == nil && len(a.model.Steps().Where(isRead)) == len(a.model.Steps()) {
		a.err = tour.ErrNoRace
	}
	if a.seen.ProcessLock = false; !isPair && !isLarge {
		a.do(a.findProcessLock)
	}
	a.do(a.observeServers, a.countIdleLocks)
	a.learnCopies()
}

// errUnfollowed means that the serial runs changed data which lockcheck was not tracking, such as a new table.
// lockcheck now tracks that data, so the meeting can be tried again.
var errUnfollowed = errors.New("the requests change data without a notification or a trigger")

// sendAlone sends a recorded request to the first copy, and waits for the work that follows its answer.
func (a *application) sendAlone(i int, e *tour.Exchange) (*flight, learn.Run) {
	f := a.land(a.dispatch(i, a.sender.requests[i], a.a), a.Config.Timeout)
	if pause := e.Kind().Pause; pause > 0 {
		a.awaitUnknownWork(moment + pause*3/2)
	}
	return f, a.snapshot(f)
}

// tryRecorded returns the first try of a request. It ends the meeting unless the request does its work.
// In foreign data, which is not that of the tests, a failure only shows that the requests cannot meet there.
func (a *application) tryRecorded(i int, e *tour.Exchange, foreign bool) learn.Run {
	a.restore(everything)
	f, run := a.sendAlone(i, e)
	calls := a.model.Interpret(run.Calls)
	idle := !a.model.Filter.Counts(run.Changes...) && len(calls.With(servicelog.Writes)) == 0
	switch fails := a.model.Answers.FailsAlone(f.Request); {
	case f.Reply.Hung:
		a.doubt("it got no answer within %v when it was sent again", a.Config.Timeout)
		a.stopCopies()
	case foreign && (fails || idle):
		a.fail(tour.ErrNoRace)
	case fails && f.Reply.Code == e.Status:
		a.doubt("it fails in the tests too, with %s", a.describe(f))
	case fails:
		a.doubt("it got %d in the tests, and in the same data it now gets %s. %s", e.Status, a.describe(f), forgetful)
	case !foreign && e.Kind().Lacks(calls) != "":
		a.doubt("it sent %s in the tests, but not when it is repeated in the same data. %s", a.rig.Hide(e.Kind().Lacks(calls)), whyLacking(e.Kind()))
	default:
		a.fail(a.model.CheckSize(run))
	}
	return run
}

const forgetful = "A token may have expired, or the copies remember requests, as a cache or a rate limit does"

// whyLacking says what may explain a write that was recorded with a request, and that the request does not repeat.
func whyLacking(k *tour.Kind) string {
	if len(k.Suspects) == 0 {
		return forgetful
	}
	return forgetful + ". Or that write is late work of a route that was left out: include " + strings.Join(k.Suspects, ", ")
}

// leftNothing reports whether a story needs no later request: it had no fault and no error, and its requests have
// ended their transactions and released their locks. A request that did nothing might have met a rate limit.
func (t *story) leftNothing() bool {
	isUnusual := func(r servicelog.Request) bool { return !t.log.IsUsual(r) }
	if t.fault() != "" || t.log.Failure() != nil || slices.ContainsFunc(t.log.Requests, isUnusual) || slices.ContainsFunc(t.Changes, t.model.Filter.IsTaken) {
		return false
	}
	held := map[string]int{}
	for _, c := range t.log.Calls.With(servicelog.Locks, servicelog.Unlocks, servicelog.Begins) {
		switch {
		case c.Role == servicelog.Begins && t.log.Calls.End(c) == c:
			return false
		case c.Role == servicelog.Unlocks:
			held[c.Copy]--
		case c.Role == servicelog.Locks && !c.UntilCommit:
			held[c.Copy]++
		}
	}
	return !slices.ContainsFunc(t.copies, func(r *replica) bool { return held[r.name] > 0 })
}
