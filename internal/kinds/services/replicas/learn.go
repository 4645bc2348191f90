package replicas

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/judge/cause/effect"
	"github.com/lockcheck/lockcheck/internal/kinds/services/outcome"
	"github.com/lockcheck/lockcheck/internal/kinds/services/traffic"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Knowledge is what the serial runs have shown, for the plan of the stories.
type Knowledge struct {
	Requests []Profile
	Start    time.Duration // how long a copy takes to start
	Untested []string
	notes    []string
}

// Profile describes what a request does when it is alone.
type Profile struct {
	Title string
	Steps []Step

	took  time.Duration
	pause time.Duration // the longest one between its calls
	reads bool          // it changes nothing, so the body of its answer counts
}

// Step is a call of a request, with the leases that the request holds before it.
type Step struct {
	*servicelog.Call
	Holds outcome.Lease
}

// Lease returns the longest lease of the request, or 0.
func (p Profile) Lease() (longest time.Duration) {
	for _, step := range p.Steps {
		longest = max(longest, step.Holds.Left)
	}
	return longest
}

// Calls returns the calls of the steps.
func (p Profile) Calls() (all servicelog.Calls) {
	for _, step := range p.Steps {
		all = append(all, step.Call)
	}
	return all
}

// Notes says what a reader must know about the comparison.
func (s *session) Notes() []string { return slices.Concat(s.notes, s.filter.Notes()) }

// second is long enough to see most pollers, and to change a timestamp that has whole seconds.
const second = 1050 * time.Millisecond

// learn makes the serial runs.
func (s *session) learn() {
	var err error
	s.data, err = contents.Open(s.ctx, s.stage.Endpoints())
	s.cleanups, s.runs, s.reset, s.quiet = append(s.cleanups, s.data.Close), map[string]sample{}, s.config.Reset, moment
	s.fail(err)
	s.do(s.learnBackground, s.tryAlone, func() { s.warm(s.b) })
	for i := range s.Requests {
		s.do(func() { s.trace(i) })
	}
	s.do(s.runSerially, s.checkEffects, s.checkServers)
	if !s.lingers {
		s.quiet = 0
	}
	s.do(s.findProcessLock)
}

// learnBackground watches the idle copies. If they do anything, it looks again, because that may have
// been the end of their start.
func (s *session) learnBackground() {
	for _, watch := range []time.Duration{second, 2 * second} {
		s.fail(s.data.Mark(s.ctx))
		s.api.forget()
		s.traffic.Begin()
		if sleep.For(s.ctx, watch); len(s.changes())+len(s.traffic.Calls()) == 0 {
			break
		}
	}
	s.traffic.MarkBackground()
	s.filter.SkipBackground(s.changes())
	s.lookForBypass(s.a)
	s.fail(s.data.Mark(s.ctx))
}

// tryAlone sends each request for the first time, and learns how long the copies go on after its answer.
func (s *session) tryAlone() {
	for i, r := range s.requests {
		s.restore(everything)
		title, f := s.Requests[i].Title, s.sendWhenReady(r, s.a)
		if s.lookForBypass(s.a); f.Outcome != servicelog.Done {
			s.fail(fmt.Errorf("the request %s fails alone: %s. Correct it, or create what it needs with --setup or --prepare", title, s.describe(f)))
		}
		s.settle(second)
		last := f.Answered
		for _, c := range s.traffic.Calls() {
			if c.Sent > last {
				s.lingers, s.quiet, last = true, max(s.quiet, moment+time.Duration(c.Sent-last)*3/2), c.At()
			}
		}
		s.do(func() { s.fail(s.data.Discover(s.ctx)) })
		s.firsts = append(s.firsts, s.changes())
		if broken := s.run("invariant", s.config.Invariant); broken != "" {
			s.fail(fmt.Errorf("the invariant fails after the request %s alone, so it says nothing about the lock: %s", title, broken))
		}
		stored := slices.ContainsFunc(s.firsts[0], func(c contents.Change) bool { return c.Server != servicelog.API && !c.Expires })
		if !stored && s.config.Invariant != "" {
			s.reset = cmp.Or(s.reset, s.config.Setup)
		}
	}
}

// warm sends each request to a new copy, which fills its pools and loads its scripts.
func (s *session) warm(to *replica) {
	for _, r := range s.requests {
		s.restore(everything)
		s.sendWhenReady(r, to)
	}
}

// trace stops a request at each of its calls, and reads the stores there. That shows its locks and leases.
func (s *session) trace(i int) {
	s.restore(everything)
	s.traffic.Hold(First, func(c *traffic.Call, reply bool) bool { return !reply && !c.Background })
	f, states := s.launch(s.requests[i], s.a), map[scenarios.Message]outcome.State{}
	defer f.abandon()
	holds := func() bool { return len(s.traffic.Held(First)) > 0 }
	for began := time.Now(); time.Since(began) < s.config.Timeout && !s.failed(); {
		if s.await(s.config.Timeout, func() bool { return holds() || f.landed() }); !s.await(s.quiet, holds) {
			break
		}
		s.settle(tick)
		c := s.traffic.Held(First)[0]
		states[PlaceOf(&c.Call)], s.lingers = s.state(), s.lingers || f.landed()
		if c.Number == 1 {
			s.lookForBypass(s.a)
		}
		s.traffic.Pass(c)
	}
	s.traffic.Release(First)
	s.settle(s.quiet)
	if f.abandon(); f.Outcome != servicelog.Done {
		s.disagree(fmt.Sprintf("%s succeeded at first, and after the data was restored it gets %s", s.Requests[i].Title, s.describe(f)))
	}
	end := s.changes()
	s.traces = append(s.traces, trace{states, end})
	s.learnRoles(states, end)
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

// learnRoles finds the calls after which a lock or a change appears in the stores, or a lock is gone.
func (s *session) learnRoles(states map[scenarios.Message]outcome.State, end outcome.Changes) {
	calls := s.traffic.Calls().Of(First).Where(func(c *servicelog.Call) bool { return c.HeldUntil != 0 }).ByEffect()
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
	for _, c := range s.traffic.Calls().Of(First) {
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

// checkServers ends the test if the copies have reached a server around the proxies, and notes the
// servers that the stories cannot judge.
func (s *session) checkServers() {
	lock, data := s.stage.Split(s.stage.Endpoints())
	for _, servers := range [][]backends.Endpoint{lock, data} {
		isOne := func(name string) bool {
			return slices.ContainsFunc(servers, func(e backends.Endpoint) bool { return e.Name == name })
		}
		used, changed := false, false
		for i, r := range s.Requests {
			used = used || slices.ContainsFunc(r.Steps, func(step Step) bool { return isOne(step.Server) })
			for _, state := range append(slices.Collect(maps.Values(s.traces[i].states)), outcome.State{Changes: s.traces[i].end}) {
				changed = changed || slices.ContainsFunc(state.Changes, func(c contents.Change) bool {
					return isOne(c.Server) && (s.filter.IsLockTable(c.Table) || len(s.filter.Rows(outcome.Changes{c})) > 0)
				})
			}
		}
		switch {
		case len(servers) == 0:
		case changed && !used:
			s.doubt("the requests go around the proxies: they change data in %s, but no copy sends anything to it. Give the program only the addresses in the placeholders", servers[0].Software)
		case !used:
			s.notes = append(s.notes, fmt.Sprintf("the requests send nothing to %s", servers[0].Software))
		case !contents.Readable(servers[0]) && servers[0].Software != "pgbouncer" && servers[0].Software != "redis-sentinel":
			if s.unreadable = true; s.config.Invariant == "" {
				s.Untested = append(s.Untested, fmt.Sprintf("the data in %s, which lockcheck cannot read: check it with --invariant", servers[0].Name))
			}
			if s.config.TTL == 0 {
				s.Untested = append(s.Untested, fmt.Sprintf("the end of a lease in %s: if its lock has one, state it with --ttl", servers[0].Name))
			}
		}
	}
}

// findProcessLock tries whether a request that takes no lock in a server keeps out another in the same copy.
func (s *session) findProcessLock() {
	calls := s.Requests[0].Calls()
	write := calls.With(servicelog.Writes).First()
	if write == nil || len(calls.With(servicelog.Locks)) > 0 {
		return
	}
	t := &story{session: s}
	s.restore(everything)
	t.request(0, s.a, PlaceOf(write))
	t.request(0, s.a, scenarios.Message{})
	a := s.traffic.Activity(First, 0)
	s.processLock = !a.Queued && a.Open == 0 && len(s.traffic.Calls().With(servicelog.Writes)) == 1
	t.finish()
}
