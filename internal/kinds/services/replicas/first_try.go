package replicas

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

// This file tells what a service does for a request, perhaps seconds after its answer, from what its timers do.

// watchIdle watches the idle copies for each of some times, until they do nothing. The first look may show the end of their start.
func (s service) watchIdle(spans ...time.Duration) {
	s.lookAtIdle(func() {
		for i, span := range spans {
			if i > 0 {
				s.beginIdle()
			}
			if sleep.For(s.ctx, span); len(s.changes())+len(s.calls()) == 0 {
				break
			}
		}
	})
}

// lookAtIdle records what the idle copies do until wait returns, and passes that to the model.
// Afterwards, the traffic marks every call with the shape of a recorded call as background.
func (s service) lookAtIdle(wait func()) {
	s.beginIdle()
	wait()
	s.idle = learn.Idle{Run: s.snapshot()}
	s.traffic.MarkBackground(func(*servicelog.Call) bool { return true })
	s.learn(s.idle)
	s.site.findBypass(s.a)
	s.mark()
}

func (s service) beginIdle() {
	s.admitAll()
	s.mark()
	s.api.Forget()
	s.traffic.Begin()
	s.restored = time.Now()
}

// mark makes the current data the initial data. It does nothing before a recording, when no data is tracked yet.
func (s *session) mark() {
	if s.data != nil {
		s.fail(s.data.Mark(s.ctx))
	}
}

// watchAtFirst watches the idle copies for the first time. With companions it never stops early, because nearly all of them have timers.
func (s service) watchAtFirst() {
	if len(s.copies) == 2 {
		s.watchIdle(second, 2*second)
		return
	}
	s.admitAll()
	sleep.For(s.ctx, second)
	s.watchIdle(2 * max(second, s.Config.Lingering()))
}

// tryFirst sends a request for the first time, and watches what the copies do after its answer.
func (s service) tryFirst(i int) {
	title := s.model.Requests[i].Title
	s.restore(everything)
	f := s.askWhenReady(i, s.sender.requests[i], s.a)
	if s.site.findBypass(s.a); s.model.Answers.FailsAlone(f.Request) {
		s.fail(fmt.Errorf("the request %s fails alone: %s. Correct it, or create what it needs with --setup or --prepare", title, s.describe(f)))
	}
	first := s.afterSilence(f, second)
	s.fail(s.model.CheckSize(first))
	if !s.idleSeen && slices.ContainsFunc(s.calls(), func(c *servicelog.Call) bool { return c.Copy != f.Copy || c.Sent > f.Answered || c.Sent < f.Sent }) {
		s.idleSeen = true
		earlier := first
		f, first = s.afterIdle(f, second, second, 2*second)
		// The earlier try did not wait for the timers that are known now. If it lacks their work, what they change would seem random.
		if s.model.Timers.Unpolled(earlier) == nil {
			first.State = earlier.State
		}
	}
	seen := len(s.calls())
	if s.watch.Await(s.Config.Lingering()-s.watch.Since(f.Answered), func() bool { return len(s.calls()) > seen }) {
		first = s.confirmLateWork(f, first)
	}
	s.learn(learn.FirstTry{Run: first})
	s.checkInvariant("the request " + title + " alone")
}

// afterSilence returns the run of a request when the copies have been silent for some time, or for a poll of what it wrote.
func (s service) afterSilence(f *flight, quiet time.Duration) learn.Run {
	s.awaitUnknownWork(quiet)
	s.prove()
	return s.snapshot(f)
}

// awaitUnknownWork lets all copies work until they have been silent for some time, and have polled the data that has changed.
// The timers of the second copy come last.
func (s *session) awaitUnknownWork(quiet time.Duration) {
	s.traffic.Admit(append(namesOf(s.copies[2:]), First)...)
	run := s.snapshot()
	interval := s.model.Timers.PollInterval(run)
	if interval > 2*second {
		if poll := s.awaitPolls(run, interval*5/4); poll != nil && interval == s.model.Timers.SlowestPoll() {
			s.giveUpTimer(poll)
		}
		interval = 0
	}
	s.watch.Settle(max(quiet, interval*5/4)) // several loops may send the same poll, so the first one tells too little
	if s.traffic.Parked(Second, false) {
		s.admitAll()
		s.watch.Settle(min(quiet, lateWork))
	}
	s.admitAll()
}

// awaitPolls waits until each poll that looks at the changes of a run has come, for at most some time. It returns one that
// has not come, or nil.
func (s *session) awaitPolls(run learn.Run, limit time.Duration) (missing *servicelog.Call) {
	s.watch.Await(limit, func() bool {
		run.Calls = s.traffic.Calls(true)
		missing = s.model.Timers.Unpolled(run)
		return missing == nil
	})
	return missing
}

// afterIdle watches the idle copies for some spans, and then sends a request again. It returns what afterSilence does.
func (s service) afterIdle(f *flight, quiet time.Duration, spans ...time.Duration) (*flight, learn.Run) {
	s.restore(everything)
	s.do(func() { s.watchIdle(spans...) })
	s.restore(everything)
	next := s.ask(f.Index, s.a, s.Config.Timeout)
	return next, s.afterSilence(next, quiet)
}

// confirmLateWork finds out whether the calls that came seconds after an answer belong to the request, or to a rare timer.
// Its work comes again with the next request, but not without one. It returns the first try with that work, or else early.
func (s service) confirmLateWork(f *flight, early learn.Run) learn.Run {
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
	if len(s.calls().With(servicelog.Writes).Where(isLate).Where(recurs)) == 0 && len(s.calls().Work()) == 0 {
		return early
	}
	again.State = late.State
	return again
}
