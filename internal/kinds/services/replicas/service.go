package replicas

import (
	"context"
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/scenarios"
)

// service is the driver of a program that answers requests.
type service struct{ *session }

func (s service) send(ctx context.Context, f *flight) error {
	if f.sent.Script != "" {
		return s.sendScript(ctx, f)
	}
	return s.sendHTTP(ctx, f)
}

func (service) traces(*servicelog.Call) bool { return true }

func (s service) checkAlone(f *flight, nth int) {
	if f.Reply.Hung || !f.to.Runs() {
		s.fail(fmt.Errorf("the request %s fails without any overlap, as number %d of one request after another: %s", s.model.Requests[f.Index].Title, nth, s.describe(f)))
	}
}

// begin starts the copies that have ended. What they write while they start belongs to the initial data.
func (s service) begin(*story) {
	for _, r := range s.copies {
		if !r.Runs() {
			s.fail(r.Stop())
			s.do(func() { s.restore(everything) }, func() { s.launch(r) }, func() { s.fail(s.data.Mark(s.ctx)) }, func() { s.warm(r) })
		}
	}
	s.do(func() { s.restore(everything) })
}

func (service) move(*story, scenarios.Move) (made bool) { return false }

// start runs the set-up, the copies and the preparation.
func (s service) start() {
	s.do(s.setUp, func() { s.launchCompanions(true) }, func() { s.launch(s.a) }, func() { s.launch(s.b) }) // in turn, because each may migrate the schema
	s.do(s.complete, s.prepare)
}

func (s service) experiment() {
	s.do(s.start, func() { s.follow(contents.Open) })
	s.learnAll()
}

// learnAll makes the experiments for the model. It repeats them if it has found a further timer, or state in the copies.
func (s service) learnAll() {
	for s.studyWithTimers(); s.findTimer(); s.studyWithTimers() {
		s.learn(s.beginning(s.fresh))
	}
	if s.mayRefresh() {
		difference := s.refresh()
		s.learn(s.beginning(true))
		s.learn(learn.Remembers{Difference: difference})
		s.restore(everything)
		s.study()
	}
	s.do(s.observeServers, s.findProcessLock, s.countIdleLocks)
}

func (s service) countIdleLocks() {
	var err error
	s.idleLocks, err = s.data.IdleLocks(s.ctx)
	s.fail(err)
}

// eachRequest makes some steps with one request after another.
func (s service) eachRequest(steps ...func(i int)) {
	for i := range s.model.Requests {
		for _, step := range steps {
			s.do(func() { step(i) })
		}
	}
}

// study makes the serial runs.
func (s service) study() {
	switch s.idleSeen = len(s.calls()) > 0 || s.fresh || len(s.copies) > 2 || s.idle.Calls != nil; {
	case s.idle.Calls != nil:
		s.learn(s.idle)
	case s.idleSeen:
		s.do(s.watchAtFirst)
	default: // the first try shows whether the copies have timers
		s.learn(learn.Idle{})
	}
	if s.eachRequest(s.tryFirst); !s.fresh {
		s.do(s.awaitTimers)
	}
	s.do(func() { s.fail(s.data.Advance(s.ctx)) }, func() { s.warm(s.b) })
	s.eachRequest(s.trace)
	s.do(s.runPairs)
	s.eachRequest(s.restartIfDrifting, s.shiftCounters, s.removeUnreleased, func(i int) { s.learn(learn.Alone{Run: s.alone(i)}) })
	if s.do(s.runDeferred); s.fresh {
		s.eachRequest(s.tryApart)
	}
}

// warm sends each request to a new copy of the service, which fills its pools and loads its scripts.
func (s service) warm(to *replica) {
	for i, r := range s.sender.requests {
		if s.restore(everything); to.Config == s.Config && !s.fresh {
			s.askWhenReady(i, r, to)
		}
	}
	to.Processes()
}

// runPairs learns from the serial runs. It repeats them if the restore between them was incomplete.
func (s service) runPairs() {
	o := s.pairs()
	if s.prove() {
		o = s.pairs()
	}
	s.learn(o)
}

// pairs runs each pair of requests twice, beginning with either copy.
func (s service) pairs() (o learn.InTurn) {
	for i := range s.model.Requests {
		for j := range s.model.Requests {
			orders := [][]int{{i, j, i}, {i, j, j}} // the third request is a retry
			if i == j {
				orders = slices.Repeat([][]int{slices.Repeat([]int{i}, learn.Burst)}, 2)
			}
			for n, first := range []*replica{s.a, s.b} {
				s.restore(everything)
				o.Runs = append(o.Runs, s.inTurn(first, orders[n]...)...)
			}
			s.checkInvariant(fmt.Sprint(len(orders[0]), " requests that did not overlap"))
		}
	}
	return o
}

// mostShifted limits the experiments with the counters of a request. A batch may raise thousands.
const mostShifted = 4

// shiftCounters lets each number that a request raises by one begin elsewhere.
func (s service) shiftCounters(i int) {
	counters := s.model.Filter.Counters(s.model.Serial(i).State)
	if len(counters) == 0 {
		return
	}
	o := learn.Counters{Run: s.alone(i)}
	for _, counter := range counters[:min(len(counters), mostShifted)] {
		s.alone(i)
		s.restore(func(c contents.Change) bool { return !normalize.SameRow(c, counter) })
		o.Shifted = append(o.Shifted, learn.Shifted{Run: s.inTurn(s.a, i)[0], Counter: counter})
	}
	s.learn(o)
}

// removeUnreleased tries what a request does without the keys that an earlier one has left to expire.
func (s service) removeUnreleased(i int) {
	if unreleased := s.model.Unreleased(s.model.Serial(i).Calls); slices.ContainsFunc(s.model.Serial(i).Changes, unreleased) {
		once := s.alone(i)
		s.undo(unreleased)
		s.learn(learn.Unlocked{Once: once, Next: s.inTurn(s.b, i)[0]})
	}
}

// findProcessLock tries whether a request that takes no lock in a server keeps out another in the same copy.
func (s service) findProcessLock() {
	calls := s.model.Requests[0].Calls()
	write := calls.With(servicelog.Writes).First()
	if write == nil || len(calls.With(servicelog.Locks)) > 0 {
		return
	}
	t := newStory(s.session, Pace{}, nil)
	s.restore(everything)
	t.request(0, s.a, learn.PlaceOf(write))
	s.site.findBypass(s.a) // the lock may be in another server, on a connection that ends with the request
	t.request(0, s.a, scenarios.Message{})
	gotIn := func() bool {
		a := s.traffic.Activity(First, 0)
		return a.Queued || a.Open > 0 || len(s.calls().With(servicelog.Writes)) > 1
	}
	s.seen.ProcessLock = !s.watch.Await(lateWork, gotIn) // silence is the only evidence, so it must last
	t.finish()
	s.do(t.noteFailures) // this overlap may crash a copy, and the first story must not be blamed for that crash
}
