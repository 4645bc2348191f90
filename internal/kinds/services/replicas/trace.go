package replicas

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/judge/cause/effect"
	"github.com/lockcheck/lockcheck/internal/kinds/services/outcome"
	"github.com/lockcheck/lockcheck/internal/kinds/services/traffic"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
	"github.com/lockcheck/lockcheck/scenarios"
)

// trace learns the locks and leases of a request. On a busy machine, a short lease may need several tries.
func (s *session) trace(i int) {
	const tries = 3
	f, states := s.stepThrough(i, false)
	for try := 1; try < tries && f.Outcome != servicelog.Done; try++ {
		f, states = s.stepThrough(i, true)
	}
	if f.Outcome != servicelog.Done {
		s.failsAfterRestore(i, f)
	}
	end := s.changes()
	s.traces = append(s.traces, trace{states, end})
	s.learnRoles(states, end)
}

// mostTraced limits the calls with one command at which the data of a job or a worker is read. A batch may have thousands.
const mostTraced = 50

// stepThrough sends request i, and returns the state of the stores just before each of its calls.
// If keepsLeases is set, leases in Redis are extended by the time that each call was held back.
func (s *session) stepThrough(i int, keepsLeases bool) (*flight, map[scenarios.Message]outcome.State) {
	s.restore(everything)
	s.traffic.Hold(First, func(c *traffic.Call, reply bool) bool {
		return !reply && !c.Background && (c.Number <= mostTraced || s.config.IsService())
	})
	f, states := s.launch(s.requests[i], s.a), map[scenarios.Message]outcome.State{}
	defer f.abandon()
	holds := func() bool { return s.holds(First) }
	for began := time.Now(); time.Since(began) < s.config.Timeout && !s.failed(); {
		if s.await(s.config.Timeout, func() bool { return holds() || f.landed() }); !s.await(s.quiet, holds) {
			break
		}
		sleep.For(s.ctx, tick) // so a duration that the service stores differs from that of other runs
		s.settle(0)
		c := s.traffic.Held(First)[0]
		if s.config.Kind == servicelog.Job && c.Number == 1 {
			s.lookForBypass(s.a)
			s.HasChildren = s.HasChildren || len(s.a.pids) > 1
		}
		states[PlaceOf(&c.Call)], s.lingers = s.state(), s.lingers || f.landed()
		if keepsLeases {
			s.fail(s.data.Postpone(s.ctx, time.Duration(s.traffic.Now()-c.Sent)))
		}
		s.traffic.Pass(c)
	}
	s.traffic.Release(First)
	s.settle(s.quiet)
	return f, states
}

// trace has the states of the stores before each call of a request, and the changes at its end.
type trace struct {
	states map[scenarios.Message]outcome.State
	end    outcome.Changes
}

// PlaceOf returns the place of a call among those of its copy.
func PlaceOf(c *servicelog.Call) scenarios.Message {
	return scenarios.Message{To: c.Server, Command: c.Command, Number: c.Number}
}

// HoldOf returns the place at which a story can hold a copy back for a call. For a poll that is its answer,
// because nothing else tells it from the polls that find no work.
func HoldOf(c *servicelog.Call) scenarios.Message {
	place := PlaceOf(c)
	if c.Polled {
		place.From, place.To = place.To, ""
	}
	return place
}

// learnRoles finds the calls after which a lock or a change appears in the stores, or a lock is gone.
func (s *session) learnRoles(states map[scenarios.Message]outcome.State, end outcome.Changes) {
	calls := s.traffic.Calls().Of(First).Where(func(c *servicelog.Call) bool { return c.HeldUntil != 0 && !states[PlaceOf(c)].Time.IsZero() }).ByEffect()
	var around []outcome.State // before each call, and at the end
	var locks []int
	for _, c := range calls {
		around, locks = append(around, states[PlaceOf(c)]), append(locks, s.filter.LearnLocks(states[PlaceOf(c)], end))
	}
	around, locks = append(around, outcome.State{Changes: end}), append(locks, 0)
	onLocks := func(c *servicelog.Call) bool { return slices.ContainsFunc(c.Objects, s.filter.IsLockTable) }
	for i, c := range calls {
		if c.Role == servicelog.Commits {
			writes := calls[:i].Beside(c).With(servicelog.Writes)
			c = cmp.Or(writes.Where(onLocks).Last(), writes.Last(), c)
		}
		lease := s.filter.Lease(around[i])
		expired := lease.Left > 0 && !lease.InRow && lease.Left < cmp.Or(around[i+1].Time, time.Now()).Sub(around[i].Time)
		writes := len(s.filter.Rows(around[i+1].Changes)) > len(s.filter.Rows(around[i].Changes))
		switch {
		case s.config.Kind == servicelog.Worker && locks[i+1] != locks[i] && strings.HasSuffix(c.Answer, " items"):
			// An answer such as "4 items" does not tell a granted claim from a refused one, so the call counts as a write.
			s.traffic.Learn(c, servicelog.Writes, 0)
		case locks[i+1] > locks[i]:
			asked := effect.Of(c.Protocol, c.Text, "").Lease
			s.traffic.Learn(c, servicelog.Locks, cmp.Or(asked, s.filter.Lease(around[i+1]).Left))
		case writes && c.Role != servicelog.Commits && c.Role != servicelog.Locks && !onLocks(c):
			s.traffic.Learn(c, servicelog.Writes, 0)
		case locks[i+1] < locks[i] && !expired:
			s.traffic.Learn(c, servicelog.Unlocks, 0)
		case c.Role != servicelog.Locks && onLocks(c) && len(c.Objects) == 1 && !writes:
			s.traffic.Learn(c, "", 0)
		}
	}
}

// profile completes the profile of a request that has just run alone on the first copy.
func (s *session) profile(i int, f *flight) {
	p, last := &s.Requests[i], f.Sent
	p.Steps, p.pause = nil, 0
	for n, c := range s.traffic.Calls().Of(First) {
		if n == 0 && s.config.Kind == servicelog.Job { // the start of a process is no pause
			last = c.Sent
		}
		p.pause, last = max(p.pause, time.Duration(c.Sent-last)), c.At()
		if state, traced := s.traces[i].states[PlaceOf(c)]; traced && c.Role != servicelog.Waits {
			c.Name = s.hide(c.Name)
			p.Steps = append(p.Steps, Step{c, s.filter.Lease(state)})
		}
	}
	p.pause, p.took = max(p.pause, time.Duration(f.Answered-last)), time.Duration(max(last, f.Answered)-f.Sent)
	if p.Lease() == 0 && s.config.TTL > 0 { // the stores do not show it
		for n := 1; n < len(p.Steps); n++ {
			p.Steps[n].Holds = outcome.Lease{Left: s.config.TTL, InRow: true}
		}
	}
}
