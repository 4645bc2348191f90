package replicas

import (
	"cmp"
	"fmt"
	"math"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
	"github.com/lockcheck/lockcheck/scenarios"
)

// scheduler is the driver of a program that works by the clock. Its data is never restored, because the copies
// must remember their ticks. Each story lasts from the end of a punctual tick to the end of another.
type scheduler struct {
	daemon
	last  time.Time // when the latest tick had its effect
	began time.Time // last, at the start of the story
}

func (s *scheduler) experiment() {
	s.do(func() { s.launchAlone("the next tick is due") }, s.watchTicks, func() { s.prove() }, s.Tried, s.watchOneTick)
}

// watchTicks shows the model the data of one copy until it knows the period and the effects.
func (s *scheduler) watchTicks() {
	s.traffic.Begin()
	for began, limit := time.Now(), s.Config.Timeout+second; s.model.Period == 0 && !s.failed(); sleep.For(s.ctx, moment) {
		s.learn(learn.Glimpse{State: s.state()})
		if s.fail(s.data.Discover(s.ctx)); s.model.Ticks.Grows() {
			limit = normalize.FewestTicks*s.Config.Timeout + second
		}
		if x := s.a.Process(); !s.a.Runs() {
			s.fail(fmt.Errorf("the scheduler ends without a second copy: %s. If it is a job, add --once", cmp.Or(x.Said.Describe(x.Err()), learn.Succeeded)))
		} else if time.Since(began) > limit && s.model.Period == 0 {
			s.site.findBypass(s.a)
			s.doubt("within %v, one copy did not add rows, move an amount or call {api} in %d ticks. Let a scheduler tick every second or two for this test. "+
				"A worker needs --load, a service --request, and any other daemon {payload}, --probe or --work", limit.Round(time.Second), normalize.FewestTicks)
		}
	}
	s.site.findBypass(s.a)
	s.traffic.MarkBackground(s.model.IsPollAmong(s.calls()))
}

// watchOneTick shows the model the calls of one tick.
func (s *scheduler) watchOneTick() {
	for range 2 {
		s.traffic.Begin()
		s.awaitTick(nil, s.limit(0))
		sleep.For(s.ctx, s.model.Period/5)
	}
	s.learn(learn.Tick{Run: s.snapshot()})
	s.checkInvariant("the ticks of one copy")
}

// awaitTick waits until each effect has occurred once more. In a story, it also starts the copies that have ended.
func (s *scheduler) awaitTick(t *story, limit time.Duration) bool {
	return s.awaitEffects(s.changes(), limit, func() bool {
		if t != nil {
			s.supervise(t, s.a)
			s.supervise(t, s.b)
		}
		return false
	})
}

// awaitEffects waits until each effect has grown beyond some changes, and reports whether it has. stop may end the wait.
func (s *scheduler) awaitEffects(before normalize.Changes, limit time.Duration, stop func() bool) bool {
	for began := time.Now(); time.Since(began) < limit && !s.failed() && !stop(); sleep.For(s.ctx, moment) {
		if s.model.Ticks.Ticked(before, s.changes()) {
			s.last = time.Now()
			return true
		}
	}
	return false
}

// awaitPunctualTick waits for two ticks that are one period apart, which shows that the scheduler has caught up.
// Copies with separate timers may never tick like that, so the wait also ends after a few ticks.
// The result is false only if the ticks have stopped.
func (s *scheduler) awaitPunctualTick(t *story) bool {
	limit := s.limit(cmp.Or(t, &story{}).Takeover)
	for range normalize.FewestTicks {
		previous := s.last
		if !s.awaitTick(t, limit) {
			return false
		}
		if t != nil && t.Interrupted {
			t.noteTakeover(cmp.Or(s.calls().With(servicelog.Writes).Last(), &servicelog.Call{Copy: Second}).Copy, s.traffic.Now())
		}
		if periods := float64(s.last.Sub(previous)) / float64(s.model.Period); math.Abs(periods-1) <= normalize.Jitter {
			break
		}
	}
	s.watch.Await(s.model.Period/3, func() bool { return !s.works(s.a) && !s.works(s.b) })
	return true
}

func (s *scheduler) begin(t *story) {
	started := !t.has(Alone) && !(s.a.Runs() && s.b.Runs())
	if s.cast(t); (started || time.Since(s.last) > s.model.Period/2) && !s.awaitPunctualTick(nil) {
		s.fail(oracle.Missed("the ticks had stopped before it began"))
		s.spent = true
	}
	s.do(func() { s.fail(s.data.Mark(s.ctx)) }, s.api.Forget, s.traffic.Begin)
	s.began, s.restored = s.last, time.Now()
}

func (s *scheduler) move(t *story, m scenarios.Move) (made bool) {
	switch m.Name {
	case Work, Alone:
		t.prepareOutage()
		s.take(t, m.At.Message(), func() { s.offered(t, s.a) })
	case Turn:
		s.turn(t, m.At.Message())
	case Gather:
		s.offered(t, s.a)
		sleep.For(s.ctx, 2*s.model.Period)
	default:
		return s.daemon.move(t, m)
	}
	return true
}

// turn gives the second copy the time for a tick. After a cut, it also waits for the end of the lease.
func (s *scheduler) turn(t *story, place scenarios.Message) {
	limit, expired := s.model.Period*5/4, time.Now().Add(s.model.Lease*5/4)
	if s.model.Lease > 0 && !s.Config.Tries(worklog.Cut) {
		limit = min(limit, s.model.Lease/2)
	}
	before := s.changes()
	if len(s.calls().Of(First).With(servicelog.Writes).Where(func(c *servicelog.Call) bool { return c.Answered != 0 })) == 0 {
		before = nil // the second copy may have been quicker
	}
	ticked := s.awaitEffects(before, s.turnLimit(t, limit), func() bool {
		s.supervise(t, s.b)
		return s.watch.Holds(Second)
	})
	if ticked && t.fault() != "" {
		t.noteTakeover(Second, s.traffic.Now())
	}
	if t.outlasts() && (ticked || s.watch.Holds(Second)) {
		s.watch.Await(time.Until(expired), func() bool { return s.watch.Holds(Second) })
		t.note(servicelog.LeaseEnded)
	}
	if s.endTurn(t, place); t.fault() == "" {
		t.Incidents = s.model.NoteExpiry(t.Incidents, s.calls(), s.traffic.Now())
	}
}

func (s *scheduler) end(t *story) {
	s.release(t)
	s.awaitRest(s.a)
	ticks := s.awaitPunctualTick(t)
	watch := s.model.Lease * 5 / 4 // the interrupted tick may return with its lease
	if t.has(EndSessions) {
		watch = max(watch, 3*s.model.Period) // two leaders show only in several ticks
	}
	for ticks && t.Interrupted && time.Duration(s.traffic.Now()-t.faultTime()) < watch {
		ticks = s.awaitPunctualTick(t)
	}
	t.Span = s.last.Sub(s.began)
	if t.observe(); ticks {
		s.checkBetweenTicks(t)
	} else {
		t.Stuck = fmt.Sprintf("no tick had its effect within %v", s.limit(t.Takeover).Round(time.Second))
	}
	s.close(t)
}

// checkBetweenTicks runs the invariant. It may meet a copy in the middle of a tick, so it must fail twice.
func (s *scheduler) checkBetweenTicks(t *story) {
	calls := len(s.calls())
	if t.runInvariant(); t.broken() && len(s.calls()) > calls && s.awaitPunctualTick(t) {
		t.runInvariant()
	}
	s.spent = s.spent || s.Config.Invariant != "" && t.log.Rows != nil // the damage stays
}
