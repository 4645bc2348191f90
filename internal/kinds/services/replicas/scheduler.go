package replicas

import (
	"cmp"
	"fmt"
	"math"
	"time"

	"github.com/lockcheck/lockcheck/internal/judge/cause/effect"
	"github.com/lockcheck/lockcheck/internal/kinds/services/outcome"
	"github.com/lockcheck/lockcheck/internal/kinds/services/traffic"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
	"github.com/lockcheck/lockcheck/scenarios"
)

// scheduler is the driver of a program that works by the clock. Its data is never restored, because the copies
// must remember their ticks. Each story lasts from the end of a punctual tick to the end of another.
type scheduler struct {
	daemon
	ticks *outcome.Ticks
	last  time.Time // when the latest tick had its effect
	began time.Time // last, at the start of the story
}

func (s *scheduler) learn() {
	s.ticks = outcome.NewTicks(s.filter)
	s.do(func() { s.launchAlone("the next tick is due") }, s.watch, s.tried, s.profileTick)
}

// watch learns the period and the effects from one copy, and which of its calls do not belong to a tick.
func (s *scheduler) watch() {
	const shortest = 150 * time.Millisecond
	s.traffic.Begin()
	for began, limit := time.Now(), s.config.Timeout+second; !s.ticks.Observe(s.state()) && sleep.For(s.ctx, moment) && !s.failed(); {
		if s.fail(s.data.Discover(s.ctx)); s.ticks.Grows() {
			limit = outcome.FewestTicks*s.config.Timeout + second
		}
		if x := s.a.process.Load(); !s.a.runs() {
			s.fail(fmt.Errorf("the scheduler ends without a second copy: %s. If it is a job, add --once", cmp.Or(x.Said.Describe(x.Err()), succeeded)))
		} else if time.Since(began) > limit {
			s.lookForBypass(s.a)
			s.doubt("within %v, one copy did not add rows, move an amount or call {api} in %d ticks. Let a scheduler tick every second or two for this test. "+
				"A worker needs --load, a service --request, and any other daemon {payload}, --probe or --work", limit.Round(time.Second), outcome.FewestTicks)
		}
	}
	if s.lookForBypass(s.a); s.ticks.Period < shortest {
		s.doubt("one copy changes the data all the time, so lockcheck cannot tell its ticks apart: let it tick every second or two")
	}
	s.chance, s.notes = s.ticks.Period, append(s.notes, s.ticks.String())
	times := map[string][]int64{}
	for _, c := range s.traffic.Calls() {
		times[traffic.Class(c)] = append(times[traffic.Class(c)], c.Sent)
	}
	s.traffic.MarkBackground(func(c *servicelog.Call) bool { return isPoll(times[traffic.Class(c)], s.ticks.Period) })
}

// isPoll reports whether calls at some times come all through a period, and not only with its tick.
func isPoll(times []int64, period time.Duration) bool {
	var covered int64
	for i := 1; i < len(times); i++ {
		if gap := times[i] - times[i-1]; gap < int64(period)*7/10 {
			covered += gap
		}
	}
	return len(times) > outcome.FewestTicks && covered > (times[len(times)-1]-times[0])*2/5
}

// profileTick makes the profile from the calls of one tick.
func (s *scheduler) profileTick() {
	s.awaitTick(nil, s.limit())
	sleep.For(s.ctx, s.ticks.Period/5)
	s.traffic.Begin()
	s.awaitTick(nil, s.limit())
	sleep.For(s.ctx, s.ticks.Period/5)
	calls, p := s.traffic.Calls(), &s.Requests[0]
	if len(calls) == 0 {
		s.doubt("the ticks go around the proxies: give the program only the addresses in the placeholders")
		return
	}
	for _, lock := range calls.With(servicelog.Locks) {
		if release := calls.After(lock).With(servicelog.Writes).Where(lock.Shares).Last(); release != nil && effect.Of(release.Protocol, release.Text, "").Deleted != nil {
			s.traffic.Learn(release, servicelog.Unlocks, 0)
		}
		s.Lease = max(s.Lease, lock.Lease)
	}
	for i, c := range s.traffic.Calls() {
		c.Name = s.hide(c.Name)
		p.Steps, p.took = append(p.Steps, Step{Call: c}), time.Duration(c.At()-calls[0].Sent)
		p.pause = min(max(p.pause, time.Duration(c.Sent-p.Steps[max(0, i-1)].At())), s.ticks.Period/4)
	}
	// A key that outlives many ticks records that its tick is done. No story waits that long.
	if s.Lease = cmp.Or(s.config.TTL, s.Lease); s.config.TTL == 0 && s.Lease > 5*s.ticks.Period && len(p.Calls().With(servicelog.Unlocks)) == 0 {
		s.Untested, s.Lease = append(s.Untested, fmt.Sprintf("a pause of more than %v, after which the key of a tick has expired (--ttl tries it)", s.Lease)), 0
	}
	s.Lease, s.Period = min(s.Lease, s.longestLease()), s.ticks.Period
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
func (s *scheduler) awaitEffects(before outcome.Changes, limit time.Duration, stop func() bool) bool {
	for began := time.Now(); time.Since(began) < limit && !s.failed() && !stop(); sleep.For(s.ctx, moment) {
		if s.ticks.Ticked(before, s.changes()) {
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
	for range outcome.FewestTicks {
		previous := s.last
		if !s.awaitTick(t, s.limit()) {
			return false
		}
		if t != nil && t.interrupted {
			t.noteTakeover(cmp.Or(s.traffic.Calls().With(servicelog.Writes).Last(), &servicelog.Call{Copy: Second}).Copy, s.traffic.Now())
		}
		if periods := float64(s.last.Sub(previous)) / float64(s.ticks.Period); math.Abs(periods-1) <= outcome.Jitter {
			break
		}
	}
	s.await(s.ticks.Period/3, func() bool { return !s.works(s.a) && !s.works(s.b) })
	return true
}

func (s *scheduler) begin(t *story) {
	started := !t.has(Alone) && !(s.a.runs() && s.b.runs())
	if s.cast(t); (started || time.Since(s.last) > s.ticks.Period/2) && !s.awaitPunctualTick(nil) {
		s.doubt("%s: the ticks had stopped before it began", Missed)
		s.spent = true
	}
	s.do(func() { s.fail(s.data.Mark(s.ctx)) }, s.api.forget, s.traffic.Begin)
	s.began = s.last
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
		sleep.For(s.ctx, 2*s.ticks.Period)
	default:
		return s.daemon.move(t, m)
	}
	return true
}

// turn gives the second copy the time for a tick. After a cut, it also waits for the end of the lease.
func (s *scheduler) turn(t *story, place scenarios.Message) {
	limit, expired := s.ticks.Period*5/4, time.Now().Add(s.Lease*5/4)
	if s.Lease > 0 && !s.config.Tries(worklog.Cut) {
		limit = min(limit, s.Lease/2)
	}
	before := s.changes()
	if len(s.traffic.Calls().Of(First).With(servicelog.Writes).Where(func(c *servicelog.Call) bool { return c.Answered != 0 })) == 0 {
		before = nil // the second copy may have been quicker
	}
	ticked := s.awaitEffects(before, s.turnLimit(t, limit), func() bool {
		s.supervise(t, s.b)
		return s.holds(Second)
	})
	if ticked && t.log.Fault() != "" {
		t.noteTakeover(Second, s.traffic.Now())
	}
	if t.outlasts() && (ticked || s.holds(Second)) {
		s.await(time.Until(expired), func() bool { return s.holds(Second) })
		t.note(servicelog.LeaseEnded)
	}
	if s.endTurn(t, place); t.log.Fault() == "" {
		s.noteExpiry(t, s.traffic.Now())
	}
}

func (s *scheduler) end(t *story) {
	s.release(t)
	s.awaitRest(s.a)
	ticks := s.awaitPunctualTick(t)
	watch := s.Lease * 5 / 4 // the interrupted tick may return with its lease
	if t.has(EndSessions) {
		watch = max(watch, 3*s.ticks.Period) // two leaders show only in several ticks
	}
	for ticks && t.interrupted && time.Duration(s.traffic.Now()-t.log.FaultTime()) < watch {
		ticks = s.awaitPunctualTick(t)
	}
	if t.calls = s.traffic.Calls(); !ticks {
		t.stuck = fmt.Sprintf("no tick had its effect within %v", s.limit().Round(time.Second))
	}
	// A new leader with a timer of its own may tick at once. The copies of other schedulers agree on each tick.
	spare, steps := 0, s.Requests[0].Calls()
	if t.log.Fault() != "" && len(steps.With(servicelog.Locks, servicelog.Reads)) == 0 && !steps[0].Polled {
		spare = 1
	}
	serial, now := s.ticks.Rows(s.changes(), s.last.Sub(s.began), spare)
	s.serial = []servicelog.Serial{{}, {Order: []int{0}, Answers: []servicelog.Answer{{Outcome: servicelog.Done}}, Rows: serial}}
	if t.rows = now; now != nil && t.has(Alone) {
		s.doubt("the ticks of one copy are not regular: %s", servicelog.Compare(serial, now)[0])
	}
	if ticks {
		s.checkBetweenTicks(t)
	}
	s.conclude(t)
}

// checkBetweenTicks runs the invariant. It may meet a copy in the middle of a tick, so it must fail twice.
func (s *scheduler) checkBetweenTicks(t *story) {
	calls := len(s.traffic.Calls())
	if t.runInvariant(); t.log.Broken() && len(s.traffic.Calls()) > calls && s.awaitPunctualTick(t) {
		t.runInvariant()
	}
	s.spent = s.spent || s.config.Invariant != "" && t.rows != nil // the damage stays
}
