package replicas

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/traffic"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/watch"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

// asker is a driver whose program works when lockcheck asks it to: a service or a job.
type asker interface {
	// checkAlone ends the test if a request without a rival has failed so that no serial run can follow. It is the nth of its run.
	checkAlone(f *flight, nth int)
	// traces reports whether to read the data before a call.
	traces(c *servicelog.Call) bool
}

// inTurn sends requests one after another, to both copies in turn. It returns the run after each of them.
func (s *session) inTurn(first *replica, order ...int) (all []learn.Run) {
	var flights []*flight
	for _, i := range order {
		s.endLeases() // a lock that was not released must not make a refusal the specification
		flights = append(flights, s.ask(i, first, s.Config.Timeout))
		s.driver.(asker).checkAlone(flights[len(flights)-1], len(flights))
		switch all = append(all, s.snapshot(flights...)); {
		case s.model.Memory.Fresh: // what one copy does is the specification
		case first == s.a || !s.a.Runs():
			first = s.b
		default:
			first = s.a
		}
	}
	return all
}

// alone restores the data, and sends a request to the first copy.
func (s *session) alone(i int) learn.Run {
	s.restore(everything)
	return s.inTurn(s.a, i)[0]
}

// trace shows the model the locks and leases of a request. On a busy machine, a short lease may need several tries.
func (s *session) trace(i int) {
	const tries = 3
	f, o := s.stepThrough(i, false)
	for try := 1; try < tries && f.Outcome != servicelog.Done; try++ {
		f, o = s.stepThrough(i, true)
	}
	if f.Outcome != servicelog.Done {
		s.failsAfterRestore(f)
	}
	o.Run = s.snapshot(f)
	s.learn(o)
}

// mostTraced limits the calls with one command at which the data of a job or a worker is read. A batch may have thousands.
const mostTraced = 50

// stepThrough sends request i, and reads the stores just before each of its calls.
// If keepsLeases is set, leases in Redis are extended by the time that each call was held back.
func (s *session) stepThrough(i int, keepsLeases bool) (f *flight, o learn.Trace) {
	s.restore(everything)
	traced := slices.DeleteFunc(namesOf(s.copies), func(name string) bool { return name == Second })
	for _, name := range traced {
		s.traffic.Hold(name, func(c *traffic.Call, reply bool) bool {
			return reply == c.Polled && !c.Background && s.driver.(asker).traces(&c.Call)
		})
	}
	f = s.dispatch(i, s.sender.requests[i], s.a)
	defer f.abandon()
	holds := func() bool { return slices.ContainsFunc(traced, s.watch.Holds) }
	began := time.Now()
	step := func() (goesOn bool) {
		sleep.For(s.ctx, watch.Tick) // so a duration that the service stores differs from that of other runs
		s.watch.Settle(0)
		c := s.traffic.Held(traced[slices.IndexFunc(traced, s.watch.Holds)])[0]
		if s.Config.Once && c.Number == 1 { // a run shows its processes and connections only now
			s.site.findBypass(s.a)
			s.seen.HasChildren = s.seen.HasChildren || len(s.a.Processes()) > 1
		}
		o.Stops = append(o.Stops, learn.Stop{Place: learn.PlaceOf(&c.Call), Queued: o.Queued != nil, State: s.state()})
		if o.Lingers = o.Lingers || f.landed() && o.Queued == nil; keepsLeases {
			s.fail(s.data.Postpone(s.ctx, s.watch.Since(c.Sent)))
		}
		s.traffic.Pass(c)
		return time.Since(began) < s.Config.Timeout && !s.failed()
	}
	for goesOn := true; goesOn; {
		s.watch.Await(s.Config.Timeout, func() bool { return holds() || f.landed() })
		goesOn = s.watch.Await(s.model.Late.Quiet, holds) && step()
	}
	if s.model.Backlog.WorkQuiet > 0 {
		o.Queued = new(s.state())
		s.drain(shift{first: s.a, rest: func() {
			for s.watch.SettleOrHold(s.workQuiet(), traced...) && step() {
			}
		}})
	}
	for _, name := range traced {
		s.traffic.Release(name)
	}
	s.watch.Settle(min(s.model.Late.Quiet, lateWork))
	return f, o
}

func (s *session) failsAfterRestore(f *flight) {
	s.fail(s.model.Disagree(fmt.Sprintf("%s succeeded at first, and after the data was restored it gets %s", s.model.Requests[f.Index].Title, s.describe(f))))
}
