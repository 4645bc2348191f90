package replicas

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/judge/cause/effect"
	"github.com/lockcheck/lockcheck/internal/kinds/services/outcome"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// Burst is the largest number of requests in one story.
const Burst = 6

// model is what a session has learnt about one request after another.
type model struct {
	runs   map[string]sample // by their order
	serial []servicelog.Serial
	firsts []outcome.Changes // of each request's first try
	traces []trace           // by request

	polls       servicelog.Calls // of the idle copies
	reset       string           // the shell command that restores other stores, or ""
	lingers     bool             // a copy goes on working after its answer
	quiet       time.Duration    // silence after which it has finished
	processLock bool             // see servicelog.Model
	unreadable  bool             // the requests use a server whose locks cannot be read
	idleLocks   int              // the advisory locks that stay after serial runs
	ready       time.Time        // when the copies had started
	hopeless    []string         // the leftovers and hangs from which the program has not recovered, although it had its lease
}

// sample is a serial run as it happened.
type sample struct {
	flights []*flight
	changes outcome.Changes
}

func (x sample) order() (order []int) {
	for _, f := range x.flights {
		order = append(order, f.Index)
	}
	return order
}

func (s *session) sampleOf(order ...int) sample { return s.runs[fmt.Sprint(order)] }

// inTurn sends requests one after another, to both copies in turn. It returns the run after each of them.
func (s *session) inTurn(first *replica, order ...int) (all []sample) {
	var flights []*flight
	for _, i := range order {
		s.endLeases() // a lock that was not released must not make a refusal the specification
		f := s.send(s.requests[i], first, s.config.Timeout)
		if f.Index = i; s.config.Kind == servicelog.Job && (f.hung || f.Outcome == servicelog.Unknown) {
			s.fail(fmt.Errorf("run %d of the program fails without a second copy: %s", len(flights)+1, f.said))
		} else if s.config.Kind == servicelog.Service && (f.hung || !first.runs()) {
			s.fail(fmt.Errorf("the request %s fails without any overlap, as number %d of one request after another: %s", s.Requests[i].Title, len(flights)+1, s.describe(f)))
		}
		flights, first = append(flights, f), s.other(first)
		all = append(all, sample{slices.Clone(flights), s.changes()})
	}
	return all
}

// other returns the other copy, or the second one if a fault has ended the first.
func (s *session) other(r *replica) *replica {
	if r == s.a || !s.a.runs() {
		return s.b
	}
	return s.a
}

// runSerially runs each pair of requests twice, beginning with either copy, and learns the noise.
func (s *session) runSerially() {
	var samples []sample
	for i := range s.requests {
		for j := range s.requests {
			orders := [][]int{{i, j, i}, {i, j, j}} // the third request is a retry
			if i == j {
				orders = slices.Repeat([][]int{slices.Repeat([]int{i}, Burst)}, 2)
			}
			for n, first := range []*replica{s.a, s.b} {
				s.restore(everything)
				samples = append(samples, s.inTurn(first, orders[n]...)...)
			}
			s.checkInvariant(fmt.Sprint(len(orders[0]), " requests that did not overlap"))
		}
	}
	for _, x := range samples {
		s.learnNoise(x)
	}
	for i := range s.requests {
		once := s.sampleOf(i)
		s.learnNoise(sample{once.flights, s.firsts[i]})
		s.learnNoise(sample{once.flights, s.traces[i].end})
		s.filter.ChooseExpiring(once.changes, s.sampleOf(i, i).changes, s.learnCounters(i))
		s.learnUnreleased(i)
		s.restore(everything)
		s.profile(i, s.inTurn(s.a, i)[0].flights[0])
		s.Requests[i].reads = len(s.Requests[i].Calls().With(servicelog.Writes)) == 0 && len(s.filter.Rows(once.changes)) == 0 && s.config.Invariant == ""
	}
	for _, x := range samples {
		s.confirm(x)
	}
}

// learnNoise keeps the first run of each order, and compares the others with it.
func (s *session) learnNoise(x sample) {
	first, known := s.runs[fmt.Sprint(x.order())]
	if s.serial = nil; !known {
		s.runs[fmt.Sprint(x.order())] = x
		return
	}
	for _, pair := range [][2]sample{{first, x}, {x, first}} {
		if _, suspect := s.filter.Learn(pair[0].changes, pair[1].changes); suspect != "" {
			s.disagree(suspect)
		}
		for n := range x.flights {
			s.filter.Learn(outcome.OfBody(pair[0].flights[n].body), outcome.OfBody(pair[1].flights[n].body))
		}
	}
}

// confirm ends the test unless a serial run is like the first of its order. It learns further noise if need be.
func (s *session) confirm(x sample) {
	if s.failed() || s.difference(s.sampleOf(x.order()...), x) == "" {
		return
	}
	s.learnNoise(x)
	if difference := s.difference(s.sampleOf(x.order()...), x); difference != "" {
		s.disagree(difference)
	}
}

// difference describes the first difference between two runs of one order, or returns "".
func (s *session) difference(first, second sample) string {
	a, b := s.serialOf(first), s.serialOf(second)
	for n, answer := range b.Answers {
		if s.config.Kind == servicelog.Service && (answer.Outcome != a.Answers[n].Outcome || answer.Body != a.Answers[n].Body) {
			return fmt.Sprintf("%s gets %s instead of %s", s.Requests[b.Order[n]].Title, answer, a.Answers[n])
		}
	}
	if all := append(servicelog.Compare(a.Rows, b.Rows), servicelog.Compare(b.Rows, a.Rows)...); all != nil {
		return all[0].String()
	}
	return ""
}

func (s *session) disagree(difference string) {
	s.doubt("serial runs disagree: %s. A cache or a rate limit in the copies may survive the restore of the data: turn it off, or clear it with --reset. "+
		"If the program decides at random, name that data with --ignore", difference)
}

func (s *session) failsAfterRestore(i int, f *flight) {
	s.disagree(fmt.Sprintf("%s succeeded at first, and after the data was restored it gets %s", s.Requests[i].Title, s.describe(f)))
}

func (s *session) answerOf(f *flight) servicelog.Answer {
	a := f.Answer
	if s.Requests[f.Index].reads && a.Outcome == servicelog.Done {
		a.Body = s.filter.Body(f.body)
	}
	return a
}

func (s *session) serialOf(x sample) servicelog.Serial {
	run := servicelog.Serial{Order: x.order(), Rows: s.filter.Rows(x.changes)}
	for _, f := range x.flights {
		run.Answers = append(run.Answers, s.answerOf(f))
	}
	return run
}

// modelFor returns the model with the serial runs that a story with some requests needs.
func (s *session) modelFor(order []int) servicelog.Model {
	if s.serial == nil {
		s.serial = []servicelog.Serial{{}}
		for _, name := range slices.Sorted(maps.Keys(s.runs)) {
			s.serial = append(s.serial, s.serialOf(s.runs[name]))
		}
	}
	m := servicelog.Model{Kind: s.config.Kind, Pooled: s.config.Pooled(), Data: s.config.Data, Took: s.Requests[order[0]].took, ProcessLock: s.processLock}
	for _, r := range s.Requests {
		m.Titles = append(m.Titles, r.Title)
	}
	m.Serial = slices.DeleteFunc(slices.Clone(s.serial), func(run servicelog.Serial) bool {
		return len(run.Order) > len(order) || slices.ContainsFunc(run.Order, func(i int) bool { return !slices.Contains(order, i) })
	})
	return m
}

// learnCounters returns the keys that a request increments by one. It lets each begin elsewhere.
func (s *session) learnCounters(i int) (tables []string) {
	s.restore(everything)
	once := s.inTurn(s.a, i)[0]
	for _, counter := range countersIn(once.changes, s.traffic.Calls()) {
		tables = append(tables, counter.Table)
		s.restore(func(c contents.Change) bool { return c.Table != counter.Table })
		if shifted := s.inTurn(s.a, i)[0]; shifted.flights[0].Outcome == servicelog.Done { // else it counts toward a limit
			s.learnCounter(counter.Table, once.changes, shifted.changes)
		}
	}
	return tables
}

func counterOf(c *servicelog.Call) string {
	return contents.Pattern(effect.Of(c.Protocol, c.Text, "").Counter)
}

// countersIn returns the keys that some calls have incremented by one.
func countersIn(changes outcome.Changes, calls servicelog.Calls) outcome.Changes {
	return slices.DeleteFunc(slices.Clone(changes), func(c contents.Change) bool {
		old, _ := strconv.Atoi(c.Old[contents.ValueColumn]) // a missing key counts as 0
		return c.New[contents.ValueColumn] != strconv.Itoa(old+1) || !slices.ContainsFunc(calls, func(call *servicelog.Call) bool { return counterOf(call) == c.Table })
	})
}

// learnCounter compares a run with the latest one, in which a counter began elsewhere. If that has changed other
// values, the key hands out tokens or ids, and neither it nor those values count.
func (s *session) learnCounter(table string, once, shifted outcome.Changes) {
	if learnt, _ := s.filter.Learn(once, slices.DeleteFunc(shifted, func(c contents.Change) bool { return c.Table == table })); !learnt {
		return
	}
	s.filter.SkipCounter(table)
	for _, c := range s.traffic.Calls().With(servicelog.Writes).Where(func(c *servicelog.Call) bool { return counterOf(c) == table && len(c.Objects) == 1 }) {
		s.traffic.Learn(c, servicelog.Counts, 0)
	}
}

// learnUnreleased finds the keys that a request takes and leaves to expire. They are leases if the next
// request does no more without them. Otherwise they limit a rate, or remember the request.
func (s *session) learnUnreleased(i int) {
	s.restore(everything)
	once, calls := s.inTurn(s.a, i)[0], s.traffic.Calls()
	unreleased := func(c contents.Change) bool { return s.isUnreleased(c, calls) }
	if !slices.ContainsFunc(once.changes, unreleased) {
		return
	}
	s.undo(unreleased)
	next := s.inTurn(s.b, i)[0]
	isLease := s.difference(s.sampleOf(i, i), sample{append(once.flights, next.flights...), next.changes}) == ""
	for _, c := range once.changes {
		if isLease && unreleased(c) {
			s.filter.LearnLease(c)
		}
	}
}

// isUnreleased reports whether a change is a key that one of some calls has locked, and that will soon expire.
func (s *session) isUnreleased(c contents.Change, calls servicelog.Calls) bool {
	return c.Left > 0 && c.Left < s.longestLease() && slices.ContainsFunc(calls.With(servicelog.Locks), func(call *servicelog.Call) bool { return slices.Contains(call.Objects, c.Table) })
}

// checkEffects ends the test if nothing could show a flaw of a request.
func (s *session) checkEffects() {
	for i, r := range s.Requests {
		alone := s.serialOf(s.sampleOf(i))
		shows := len(alone.Rows) > 0 || s.config.Invariant != ""
		for j := range s.Requests {
			shows = shows || s.answerOf(s.sampleOf(j, i).flights[1]) != alone.Answers[0]
		}
		if !shows {
			s.doubt("the request %s changes nothing that lockcheck compares, so a pass would prove nothing. %s", r.Title, strings.Join(append([]string{
				"Choose a request that writes, and give the program {url} or {data.url}. For data in other stores, add --invariant"}, s.filter.Notes()...), "; "))
		}
	}
}
