package replicas

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/kinds/services/outcome"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Knowledge is what the serial runs have shown, for the plan of the stories.
type Knowledge struct {
	Requests      []Profile
	Start         time.Duration // how long a copy takes to start
	Untested      []string
	Unread        []string      // the databases that the program uses, and that nothing checks
	Lease         time.Duration // of a worker or a scheduler; 0 if it is not known
	Period        time.Duration // of a scheduler
	Repeatable    bool          // the load of a worker can queue a second item
	LocksSessions bool          // a worker or a scheduler takes a lock that ends with its connection, perhaps when it starts
	HasChildren   bool          // a job has more than one process
	notes         []string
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

// isLike returns a function that reports whether a call has the command and the text of another, apart from numbers and ids.
func isLike(other *servicelog.Call) func(*servicelog.Call) bool {
	return func(c *servicelog.Call) bool {
		return other.Command == c.Command && (other.Text == c.Text || contents.Pattern(other.Text) == contents.Pattern(c.Text))
	}
}

// Has reports whether a call is like one of the steps.
func (p Profile) Has(c *servicelog.Call) bool { return slices.ContainsFunc(p.Calls(), isLike(c)) }

// Took returns how long the request takes.
func (p Profile) Took() time.Duration { return p.took }

// Calls returns the calls of the steps.
func (p Profile) Calls() (all servicelog.Calls) {
	for _, step := range p.Steps {
		all = append(all, step.Call)
	}
	return all
}

// Notes says what a reader must know about the comparison.
func (s *session) Notes() []string {
	if s.filter == nil {
		return nil
	}
	return slices.Concat(s.notes, s.filter.Notes())
}

// second is long enough to see most pollers, and to change a timestamp that has whole seconds.
const second = 1050 * time.Millisecond

// service is the driver of a program that answers requests.
type service struct{ *session }

func (s service) begin(*story) { s.do(s.revive, func() { s.restore(everything) }) }

func (service) move(*story, scenarios.Move) (made bool) { return false }

func (s service) learn() {
	s.do(s.setUp, func() { s.start(s.a) }, func() { s.start(s.b) }) // in turn, because each may migrate the schema
	s.do(s.site.complete, s.prepare, func() { s.follow(contents.Open) })
	s.quiet = moment
	s.do(s.learnBackground, s.tryAlone, func() { s.warm(s.b) })
	for i := range s.Requests {
		s.do(func() { s.trace(i) })
	}
	s.do(s.runSerially, s.checkEffects, s.checkServers)
	if !s.lingers {
		s.quiet = 0
	}
	s.do(s.findProcessLock, func() {
		n, err := s.data.IdleLocks(s.ctx)
		s.idleLocks = n
		s.fail(err)
	})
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
	s.polls = s.traffic.Calls()
	s.traffic.MarkBackground(func(*servicelog.Call) bool { return true })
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
		s.quiet = max(s.quiet, s.pollInterval()*5/4)
		s.settle(max(second, s.quiet))
		last := f.Answered
		for _, c := range s.traffic.Calls() {
			if c.Sent > last {
				s.lingers, s.quiet, last = true, max(s.quiet, moment+time.Duration(c.Sent-last)*3/2), c.At()
			}
		}
		s.do(func() { s.fail(s.data.Discover(s.ctx)) })
		s.firsts = append(s.firsts, s.changes())
		s.checkInvariant("the request " + title + " alone")
		stored := slices.ContainsFunc(s.firsts[0], func(c contents.Change) bool { return c.Server != servicelog.API && !c.Expires })
		if !stored && s.config.Invariant != "" {
			s.reset = cmp.Or(s.reset, s.config.Setup)
		}
	}
}

// pollInterval returns how often an idle copy looks at a table that the last request has written, as
// the sender of an outbox does, or 0.
func (s *session) pollInterval() (longest time.Duration) {
	written := s.traffic.Calls().With(servicelog.Writes).Where(func(c *servicelog.Call) bool { return c.Objects != nil })
	for _, poll := range s.polls {
		next := s.polls.After(poll).Of(poll.Copy).Where(func(c *servicelog.Call) bool { return c.Text == poll.Text }).First()
		if next != nil && slices.ContainsFunc(written, poll.Shares) {
			longest = max(longest, time.Duration(next.Sent-poll.Sent))
		}
	}
	return longest
}

// warm sends each request to a new copy, which fills its pools and loads its scripts.
func (s *session) warm(to *replica) {
	for _, r := range s.requests {
		s.restore(everything)
		s.sendWhenReady(r, to)
	}
	to.listProcesses()
}

// knowsServers reports whether all data in the servers can be read.
func (s *session) knowsServers() bool {
	return !slices.ContainsFunc(s.stage.Endpoints(), func(e backends.Endpoint) bool { return !contents.Known(e) })
}

// checkServers ends the test if the copies have reached a server around the proxies, and notes the
// servers that the stories cannot judge.
func (s *session) checkServers() {
	others := s.otherServices()
	for _, name := range others {
		isDatabase := s.site.isDatabase(name)
		if s.noteUnreadable(name, isDatabase); !isDatabase {
			s.notes = append(s.notes, fmt.Sprintf("the calls to %s are not compared: if it is an HTTP API, add --api %[1]s", name))
		}
	}
	for _, ofData := range []bool{false, true} {
		servers := slices.DeleteFunc(slices.Clone(s.stage.Endpoints()), func(e backends.Endpoint) bool { return stage.IsData(e.Name) != ofData })
		isOne := func(name string) bool {
			return slices.ContainsFunc(servers, func(e backends.Endpoint) bool { return e.Name == name })
		}
		used, changed := s.config.Kind == servicelog.Worker && slices.ContainsFunc(s.polls, func(c *servicelog.Call) bool { return isOne(c.Server) }), false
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
		case changed && len(others) > 0: // another service may stand in between
		case changed && !used:
			s.doubt(s.config.Kind.Reword("the requests go around the proxies: they change data in %s, but no copy sends anything to it. Give the program only the addresses in the placeholders"), servers[0].Software)
		case !used && s.config.Kind == servicelog.Job && len(s.Requests[0].Steps) == 0:
			s.doubt("a run sends nothing through its proxy to %s", servers[0].Software)
		case !used:
			s.notes = append(s.notes, s.config.Kind.Reword("the requests send nothing to ")+servers[0].Software)
		case !slices.ContainsFunc(servers, contents.Readable):
			// The built-in backends that lockcheck cannot read are lock services. A server of the user's may be anything.
			s.noteUnreadable(servers[0].Name, ofData || s.config.Server != nil)
		}
	}
}

// otherServices returns the services of a compose file that the requests call, apart from its servers.
func (s *session) otherServices() (names []string) {
	known := append(s.stage.Servers(), servicelog.API)
	for _, r := range s.Requests {
		for _, step := range r.Steps {
			if !slices.Contains(known, step.Server) && !slices.Contains(names, step.Server) {
				names = append(names, step.Server)
			}
		}
	}
	return names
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
	s.lookForBypass(s.a) // the lock may be in another server, on a connection that ends with the request
	t.request(0, s.a, scenarios.Message{})
	gotIn := func() bool {
		a := s.traffic.Activity(First, 0)
		return a.Queued || a.Open > 0 || len(s.traffic.Calls().With(servicelog.Writes)) > 1
	}
	s.processLock = !s.await(lateWork, gotIn) // silence is the only evidence, so it must last
	t.finish()
	s.do(t.noteFailures) // this overlap may crash a copy, and the first story must not be blamed for that crash
}
