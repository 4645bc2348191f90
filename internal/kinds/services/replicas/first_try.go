package replicas

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/model"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

// This file tells what a service does for a request, perhaps seconds after its answer, from what its timers do.

// watchIdle watches the idle copies for each of some times, until they do nothing. The first look may show the end of their start.
func (s service) watchIdle(spans ...time.Duration) {
	var idle model.Run
	for _, span := range spans {
		s.fail(s.data.Mark(s.ctx))
		s.api.Forget()
		s.traffic.Begin()
		s.restored = time.Now()
		sleep.For(s.ctx, span)
		if idle = s.snapshot(); len(idle.Changes)+len(s.calls()) == 0 {
			break
		}
	}
	s.traffic.MarkBackground(func(*servicelog.Call) bool { return true })
	s.idle = model.Idle{Run: idle}
	s.learn(s.idle)
	s.site.findBypass(s.a)
	s.fail(s.data.Mark(s.ctx))
}

// tryFirst sends a request for the first time, and watches what the copies do after its answer.
func (s service) tryFirst(i int) {
	title := s.model.Requests[i].Title
	s.restore(everything)
	f := s.askWhenReady(i, s.sender.requests[i], s.a)
	if s.site.findBypass(s.a); s.model.FailsAlone(f.Request) {
		s.fail(fmt.Errorf("the request %s fails alone: %s. Correct it, or create what it needs with --setup or --prepare", title, s.describe(f)))
	}
	first := s.afterSilence(f, second)
	s.fail(s.model.CheckSize(first))
	if !s.idleSeen && slices.ContainsFunc(s.calls(), func(c *servicelog.Call) bool { return c.Copy != f.Copy || c.Sent > f.Answered || c.Sent < f.Sent }) {
		s.idleSeen = true
		state := first.State
		f, first = s.afterIdle(f, second, second, 2*second)
		first.State = state
	}
	seen := len(s.calls())
	if s.watch.Await(s.Config.Lingering()-s.watch.Since(f.Answered), func() bool { return len(s.calls()) > seen }) {
		first = s.confirmLateWork(f, first)
	}
	s.learn(model.FirstTry{Run: first})
	s.checkInvariant("the request " + title + " alone")
}

// afterSilence returns the run of a request when the copies have been silent for some time, or for a poll of what it wrote.
func (s service) afterSilence(f *flight, quiet time.Duration) model.Run {
	s.watch.Settle(max(quiet, s.model.PollInterval(s.traffic.Calls(false))*5/4))
	s.prove()
	return s.snapshot(f)
}

// afterIdle watches the idle copies for some spans, and then sends a request again. It returns what afterSilence does.
func (s service) afterIdle(f *flight, quiet time.Duration, spans ...time.Duration) (*flight, model.Run) {
	s.restore(everything)
	s.do(func() { s.watchIdle(spans...) })
	s.restore(everything)
	next := s.ask(f.Index, s.a, s.Config.Timeout)
	return next, s.afterSilence(next, quiet)
}

// confirmLateWork finds out whether the calls that came seconds after an answer belong to the request, or to a rare timer.
// Its work comes again with the next request, but not without one. It returns the first try with that work, or else early.
func (s service) confirmLateWork(f *flight, early model.Run) model.Run {
	since, long := int64(0), s.Config.Lingering()
	if last := s.model.Interpret(early.Calls).Last(); last != nil {
		since = last.Sent
	}
	late := s.afterSilence(f, long)
	next, again := s.afterIdle(f, long, 2*long)
	recurs := func(c *servicelog.Call) bool {
		return slices.ContainsFunc(late.Calls, func(first *servicelog.Call) bool { return first.Sent > max(since, f.Answered) && first.Resembles(c) })
	}
	isLate := func(c *servicelog.Call) bool { return c.Sent > next.Answered+int64(lateWork) && !c.Background }
	if len(s.calls().With(servicelog.Writes).Where(isLate).Where(recurs)) == 0 {
		return early
	}
	again.State = late.State
	return again
}
