package replicas

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
	"github.com/lockcheck/lockcheck/scenarios"
)

// This file finds the timers that were too slow for the look at the idle copies. Such a timer shows later, by a call that
// no request has caused. The serial runs are then made again, with its work.

// timers has the calls that may be those of a timer.
type timers struct {
	started  time.Time        // the latest start of a copy
	atStart  servicelog.Calls // what the copies have sent during their starts
	suspects servicelog.Calls
	recurred bool            // the latest suspect has come again
	examined map[string]bool // by shape
	// inRuns has one call of each shape in the serial runs. It is nil unless studyWithTimers is making them.
	inRuns map[string]*servicelog.Call
}

// noteRun remembers the calls of a serial run, because a timer may have made some of them.
func (t *timers) noteRun(calls servicelog.Calls) {
	if t.inRuns == nil {
		return
	}
	for _, c := range calls {
		t.inRuns[c.Shape] = c
	}
}

// errTimer ends the serial runs early, because they may have to be made again.
var errTimer = errors.New("a timer has sent a call")

// noteStart takes the calls of a copy that has just started. Most of them never come again.
func (s *session) noteStart() {
	s.timers.started, s.timers.atStart = time.Now(), append(s.timers.atStart, s.traffic.TakeUnasked()...)
}

// forgetUnasked discards the unasked calls of every copy but the second, so that they do not count as a timer's. The others
// may be working on a request that the session does not track: one that a story has abandoned, or one from the tests.
func (s *session) forgetUnasked() { s.suspect(s.traffic.TakeUnasked().Of(Second)) }

// suspectsTimer reports whether a copy has looked at the data of the requests, without a request and for no known reason.
func (s *session) suspectsTimer() bool {
	s.suspect(s.traffic.TakeUnasked())
	return s.timers.suspects != nil
}

func (s *session) suspect(unasked servicelog.Calls) {
	for _, c := range unasked {
		if !s.timers.examined[c.Shape] && s.model.Timers.MayBeTimer(c) {
			s.timers.examined[c.Shape], s.timers.suspects = true, append(s.timers.suspects, c)
		}
	}
}

// awaitTimers runs after the first tries, and ends the serial runs if it suspects a timer. Many timers first run when their
// copy starts. So if a copy read the requests' data at its start, awaitTimers waits a while for that read to come again.
func (s service) awaitTimers() {
	if slices.ContainsFunc(s.timers.atStart.With(servicelog.Reads, servicelog.Locks).Where(func(c *servicelog.Call) bool { return c.Copy != Second }), s.model.Timers.MayBeTimer) {
		s.restore(everything)
		s.watch.Await(2*s.Config.Lingering()+second-time.Since(s.timers.started), s.suspectsTimer)
	}
	if s.suspectsTimer() {
		s.fail(errTimer)
	}
}

// studyWithTimers makes the serial runs, and looks for a timer that may have spoilt them. A timer that runs while its copy
// serves a request seems to be part of that request. So if the runs prove nothing, and one of them has a call that
// the first tries lack, the copies are left idle until such a timer would have run again.
// The session keeps its error, which findTimer clears if a timer explains it.
func (s service) studyWithTimers() {
	s.timers.inRuns = map[string]*servicelog.Call{}
	s.study()
	sent := slices.Collect(maps.Values(s.timers.inRuns))
	s.timers.inRuns = nil

	failure := s.err
	isUnexplained := record.IsInconclusive(failure) && !s.spent && !s.suspectsTimer()
	if !isUnexplained || !slices.ContainsFunc(sent, s.model.Timers.MayBeTimer) {
		return
	}
	s.err = nil
	s.restore(everything)
	s.watch.Await(s.model.Timers.SlowestPoll(), s.suspectsTimer)
	s.fail(failure)
}

// findTimer watches the idle copies if a timer is suspected, and reports whether it has. Any failure that the timer may have
// caused is taken back. If the timer has run again, the model is incomplete.
func (s service) findTimer() bool {
	if !s.suspectsTimer() || s.spent || s.ctx.Err() != nil {
		return false
	}
	suspects, earlier := s.timers.suspects, s.idle
	s.timers.suspects, s.err = nil, nil
	s.begin(nil)
	sent := func(like *servicelog.Call) bool {
		return slices.ContainsFunc(s.traffic.Calls(true), func(c *servicelog.Call) bool { return c.Shape == like.Shape })
	}
	s.lookAtIdle(func() {
		s.watch.Await(s.model.Timers.SlowestPoll(), func() bool { return sent(suspects[0]) })
		sleep.For(s.ctx, second) // for the rest of its tick, and for the other copy
	})
	s.idle.Calls = slices.Concat(earlier.Calls, s.idle.Calls)
	if s.timers.recurred = sent(suspects[0]); !s.timers.recurred {
		s.giveUpTimer(suspects[0])
	}
	s.traffic.TakeUnasked()
	return true
}

// giveUpTimer notes a timer that is too slow to wait for. Later models do not know it.
func (s *session) giveUpTimer(poll *servicelog.Call) {
	if !s.failed() {
		s.noteUntested(s.rig.Hide(learn.SlowTimer(poll, s.model.Timers.SlowestPoll())))
	}
	s.idle.Calls = s.idle.Calls.Where(func(c *servicelog.Call) bool { return c.Shape != poll.Shape })
}

// learnTimer makes the model again if a suspected timer is one that it does not know, and reports whether it has.
// The model of recorded requests is only given up, until their meeting is entered again.
func (s *session) learnTimer() bool {
	if !s.Config.IsService() || s.unlearnt != nil || !(service{s}).findTimer() {
		return false
	}
	if app, records := s.driver.(*application); records {
		app.met = ""
	} else if s.timers.recurred {
		s.learn(s.beginning(s.fresh))
		service{s}.learnAll()
		s.learnCopies()
		s.unlearnt = s.err
	} else {
		s.learnCopies()
	}
	return true
}

// awaitTimerOf waits for a timer if the first move of a story holds back a call that the model does not know. The story is then
// from an earlier test, which ran long enough to find that timer. It returns what learnTimer does.
func (s *session) awaitTimerOf(moves []scenarios.Move) bool {
	if len(moves) == 0 || moves[0].At.Command == "" || s.failed() || !s.Config.IsService() ||
		slices.ContainsFunc(s.model.Steps(), func(c *servicelog.Call) bool {
			return c.Command == moves[0].At.Command && c.Number == moves[0].At.Number
		}) {
		return false
	}
	s.watch.Await(s.model.Timers.SlowestPoll()-time.Since(s.timers.started), s.suspectsTimer)
	return s.learnTimer()
}
