package replicas

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/model"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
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

func (s service) experiment() {
	s.do(s.setUp, func() { s.launch(s.a) }, func() { s.launch(s.b) }) // in turn, because each may migrate the schema
	s.do(s.complete, s.arrange, s.prepare, func() { s.follow(contents.Open) })
	s.do(s.watchIdle, s.tryAlone, func() { s.warm(s.b) })
	for i := range s.model.Requests {
		s.do(func() { s.trace(i) })
	}
	s.do(s.runPairs)
	for i := range s.model.Requests {
		s.do(func() { s.shiftCounters(i) }, func() { s.removeUnreleased(i) }, func() { s.learn(model.Alone{Run: s.alone(i)}) })
	}
	s.do(s.observeServers, s.findProcessLock, func() {
		n, err := s.data.IdleLocks(s.ctx)
		s.idleLocks = n
		s.fail(err)
	})
}

// watchIdle watches the idle copies. If they do anything, it looks again, because that may have
// been the end of their start.
func (s service) watchIdle() {
	var idle model.Run
	for _, span := range []time.Duration{second, 2 * second} {
		s.fail(s.data.Mark(s.ctx))
		s.api.forget()
		s.traffic.Begin()
		sleep.For(s.ctx, span)
		if idle = s.snapshot(); len(idle.Changes)+len(s.calls()) == 0 {
			break
		}
	}
	s.traffic.MarkBackground(func(*servicelog.Call) bool { return true })
	s.learn(model.Idle{Run: idle})
	s.site.findBypass(s.a)
	s.fail(s.data.Mark(s.ctx))
}

// tryAlone sends each request for the first time, and watches how long the copies go on after its answer.
func (s service) tryAlone() {
	for i, r := range s.model.Requests {
		s.restore(everything)
		f := s.askWhenReady(i, s.sender.requests[i], s.a)
		if s.site.findBypass(s.a); f.Outcome != servicelog.Done {
			s.fail(fmt.Errorf("the request %s fails alone: %s. Correct it, or create what it needs with --setup or --prepare", r.Title, s.describe(f)))
		}
		s.watch.Settle(max(second, s.model.Quiet, s.model.PollInterval(s.traffic.Calls(false))*5/4))
		s.do(func() { s.fail(s.data.Discover(s.ctx)) })
		s.learn(model.FirstTry{Run: s.snapshot(f)})
		s.checkInvariant("the request " + r.Title + " alone")
	}
}

// warm sends each request to a new copy of the service, which fills its pools and loads its scripts.
func (s service) warm(to *replica) {
	for i, r := range s.sender.requests {
		if s.restore(everything); to.Config == s.Config {
			s.askWhenReady(i, r, to)
		}
	}
	to.Processes()
}

// runPairs runs each pair of requests twice, beginning with either copy.
func (s service) runPairs() {
	var o model.InTurn
	for i := range s.model.Requests {
		for j := range s.model.Requests {
			orders := [][]int{{i, j, i}, {i, j, j}} // the third request is a retry
			if i == j {
				orders = slices.Repeat([][]int{slices.Repeat([]int{i}, model.Burst)}, 2)
			}
			for n, first := range []*replica{s.a, s.b} {
				s.restore(everything)
				o.Runs = append(o.Runs, s.inTurn(first, orders[n]...)...)
			}
			s.checkInvariant(fmt.Sprint(len(orders[0]), " requests that did not overlap"))
		}
	}
	s.learn(o)
}

// shiftCounters lets each key that a request increments begin elsewhere.
func (s service) shiftCounters(i int) {
	o := model.Counters{Run: s.alone(i)}
	for _, counter := range model.CountersIn(o.Run) {
		s.restore(func(c contents.Change) bool { return c.Table != counter.Table })
		o.Shifted = append(o.Shifted, model.Shifted{Run: s.inTurn(s.a, i)[0], Counter: counter.Table})
	}
	s.learn(o)
}

// removeUnreleased tries what a request does without the keys that an earlier one has left to expire.
func (s service) removeUnreleased(i int) {
	once := s.alone(i)
	if unreleased := s.model.Unreleased(once.Calls); slices.ContainsFunc(once.Changes, unreleased) {
		s.undo(unreleased)
		s.learn(model.Unlocked{Once: once, Next: s.inTurn(s.b, i)[0]})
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
	t.request(0, s.a, model.PlaceOf(write))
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
