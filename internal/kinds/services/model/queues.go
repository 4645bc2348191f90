package model

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/outcome"
	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// This file learns how the companions and the timers of a service find the work that its requests have queued.

// Backlog is what the first tries have shown about queued work.
type Backlog struct {
	// WorkQuiet is the silence after which queued work has ended. It is 0 if no request queues any.
	WorkQuiet time.Duration

	polls   []workPoll
	openers map[string]bool // see servicelog.Queues
	awaited bool            // a request gets its answer only after the work that it has queued
}

// workPoll is a poll that has found the work of a request.
type workPoll struct {
	*servicelog.Call
	// Several loops may send polls of one shape, each for its own queue. exact means that the bytes tell this loop from
	// the others. Otherwise a poll that finds nothing tells about all of them only if it comes at least cycle after a write.
	exact           bool
	interval, cycle time.Duration    // interval is the longest time between two such polls of one copy
	prompted        bool             // news from the server leads to it, so nobody need wait for it
	feeders         servicelog.Calls // the writes that lead to work without naming its table, as through a trigger
}

// Queues returns what the traffic needs to follow queued work.
func (m *Model) Queues() servicelog.Queues {
	q := servicelog.Queues{
		Followed: m.config.IsService(), AnyPoll: len(m.serial.firstTries) < max(1, len(m.Requests)), Polls: map[string]bool{},
		Defers: m.config.IsService() && !m.awaited, Openers: maps.Clone(m.openers), Probes: map[string]bool{},
	}
	for _, p := range m.polls {
		q.Polls[p.Shape] = true
	}
	for _, poll := range m.Polls {
		q.Probes[poll.Shape] = q.AnyPoll && poll.Role == servicelog.Reads && poll.Objects != nil
	}
	return q
}

// AwaitsPolls reports whether some queued work begins only with a poll.
func (m *Model) AwaitsPolls() bool {
	return slices.ContainsFunc(m.polls, func(p workPoll) bool { return !p.prompted })
}

// HasTimer reports whether a copy polls for queued work when it is idle.
func (m *Model) HasTimer(name string) bool {
	return slices.ContainsFunc(m.Polls.Of(name), func(c *servicelog.Call) bool { return m.Queues().Polls[c.Shape] })
}

// broker returns a server whose protocol is unknown, and through which a request has reached a companion, or "".
func (m *Model) broker() string {
	for _, run := range m.serial.firstTries {
		if c := m.Interpret(run.Calls).Where(func(c *servicelog.Call) bool { return c.Protocol == "" }).First(); c != nil && run.Calls.Companions() != nil {
			return c.Server
		}
	}
	return ""
}

// SlowestPoll is the longest interval of a timer whose work is awaited.
func (m *Model) SlowestPoll() time.Duration {
	return max(10*time.Second+LongSecond, 2*m.config.Lingering())
}

func (p workPoll) is(c *servicelog.Call) bool {
	return c.Shape == p.Shape && (!p.exact || c.Digest == p.Digest)
}

// pollOf returns the loop that has sent a poll.
func (m *Model) pollOf(c *servicelog.Call) workPoll {
	p := workPoll{Call: c, exact: c.Digest != 0}
	if p.exact = p.exact && len(m.Polls.Where(p.is)) > 1; !p.exact {
		if shortest, longest := m.intervals(p); shortest < longest/2 {
			p.cycle = min(3*longest, longest+time.Second)
		}
	}
	_, p.interval = m.intervals(p)
	p.interval = min(cmp.Or(p.interval, m.SlowestPoll()), m.SlowestPoll())
	return p
}

// intervals returns the shortest and the longest time between two polls like one, from the same idle copy. Both are 0 if no copy has sent two.
func (m *Model) intervals(like workPoll) (shortest, longest time.Duration) {
	last := map[string]int64{}
	for _, poll := range m.Polls {
		if !like.is(poll) {
			continue
		}
		if gap := time.Duration(poll.Sent - last[poll.Copy]); last[poll.Copy] != 0 && gap > 0 { // each look begins at the time 0
			shortest, longest = min(cmp.Or(shortest, gap), gap), max(longest, gap)
		}
		last[poll.Copy] = poll.Sent
	}
	return shortest, longest
}

// mayFind reports whether a poll looks at data that a run has changed.
func (m *Model) mayFind(poll *servicelog.Call, run Run) bool {
	looks := !poll.Waited() && (poll.Objects != nil && (poll.Role == servicelog.Reads || poll.Role == servicelog.Writes || poll.Does.Any(fact.RowLock)) ||
		poll.Protocol != "" && poll.Does.Any(fact.Unknown))
	return looks && (slices.ContainsFunc(m.Interpret(run.Calls), func(w *servicelog.Call) bool { return mayQueue(w) && w.Affects(poll) }) ||
		slices.ContainsFunc(run.Changes, func(c contents.Change) bool {
			return slices.ContainsFunc(poll.Objects, func(name string) bool { return schema.Same(name, c.Table) })
		}))
}

func mayQueue(c *servicelog.Call) bool {
	return c.Protocol != "" && c.Server != servicelog.API && c.Does.Any(fact.Writes|fact.Unknown) && !c.Failed && !c.HadNoEffect()
}

// PollInterval returns the longest time until the idle copies have looked at the data that a run has changed, or 0.
func (m *Model) PollInterval(run Run) (longest time.Duration) {
	for _, p := range m.loopsOver(run) {
		longest = max(longest, p.interval)
	}
	return longest
}

// loopsOver returns the loops of the idle copies that look at data which a run has changed.
func (m *Model) loopsOver(run Run) (all []workPoll) {
	looks := map[string]bool{} // by shape
	for _, poll := range m.Polls {
		if _, known := looks[poll.Shape]; !known {
			looks[poll.Shape] = m.mayFind(poll, run)
		}
		if looks[poll.Shape] && !slices.ContainsFunc(all, func(p workPoll) bool { return p.is(poll) }) {
			all = append(all, m.pollOf(poll))
		}
	}
	return all
}

// Unpolled reports whether a run has changed data that a timer polls, and no such poll has come since the last write.
func (m *Model) Unpolled(run Run) bool { return m.unpolled(run) != nil }

func (m *Model) unpolled(run Run) *servicelog.Call {
	calls := m.Interpret(run.Calls)
	work := calls.Work()
	own := calls.Where(func(c *servicelog.Call) bool { return mayQueue(c) && !slices.Contains(work, c) }).Last()
	for _, p := range m.loopsOver(run) {
		if own != nil && !slices.ContainsFunc(run.Calls, func(c *servicelog.Call) bool { return p.is(c) && c.Answered != 0 && c.From() > calls.End(own).At() }) {
			return p.Call
		}
	}
	return nil
}

// MayBeTimer reports whether a call looks at data that the requests change, although no request or poll is known to send it.
func (m *Model) MayBeTimer(c *servicelog.Call) bool {
	isLike := func(other *servicelog.Call) bool { return other.Shape == c.Shape }
	return c.Objects != nil && !slices.ContainsFunc(m.Polls, isLike) && !slices.ContainsFunc(m.serial.firstTries, func(r Run) bool { return slices.ContainsFunc(r.Calls, isLike) }) &&
		!c.Does.Any(fact.Inserts) && slices.ContainsFunc(m.serial.firstTries, func(r Run) bool { return m.mayFind(c, r) })
}

// SlowTimer returns the line of Knowledge.Untested for a timer that has not run again within some time.
func SlowTimer(poll *servicelog.Call, waited time.Duration) string {
	return fmt.Sprintf("the timer that sends [%s], which did not run again within %v: shorten its interval for the test, or raise --linger", poll.Short(), waited.Round(time.Second))
}

// learnPolls takes the first try of a request, and finds the polls that have led to work.
func (m *Model) learnPolls(run Run) {
	r := run.Requests[0]
	for _, poll := range run.Calls {
		known := slices.ContainsFunc(m.polls, func(p workPoll) bool { return p.is(poll) })
		leads := poll.Polled && mayQueue(poll) ||
			(poll.Polled || poll.Background && !poll.FoundNothing() && (poll.Sent > r.Answered || poll.Copy != r.Copy)) && ledToWork(run.Calls, poll)
		if known || !leads || poll.Sent < r.Sent || !m.mayFind(poll, run) {
			continue
		}
		p := m.pollOf(poll)
		p.prompted = slices.ContainsFunc(run.Calls.Before(poll).Of(poll.Copy), func(c *servicelog.Call) bool { return c.Polled && c.Waited() })
		if writes := run.Calls.Before(poll).Where(func(c *servicelog.Call) bool { return !c.Background && mayQueue(c) }); !slices.ContainsFunc(writes, p.isFedBy) {
			p.feeders = writes
		}
		opener := m.openerOf(poll)
		if m.polls = append(m.polls, p); m.openers == nil {
			m.openers = map[string]bool{}
		}
		m.openers[opener.Shape] = false
	}
	for _, c := range run.Calls.During(r.Request) {
		if _, opens := m.openers[c.Shape]; opens {
			m.openers[c.Shape] = true
		}
	}
}

func (p workPoll) isFedBy(w *servicelog.Call) bool {
	return mayQueue(w) && (w.Affects(p.Call) || slices.ContainsFunc(p.feeders, w.Resembles))
}

// openerOf returns the lock that an idle copy takes just before a poll, or else that poll. A timer that waited with its
// lock would keep out the requests.
func (m *Model) openerOf(poll *servicelog.Call) *servicelog.Call {
	idle := m.Polls.Where(func(c *servicelog.Call) bool { return c.Shape == poll.Shape }).Last()
	if idle == nil {
		return poll
	}
	for _, c := range slices.Backward(m.Polls.Before(idle).Of(idle.Copy)) {
		if c.Shape == poll.Shape || c.Sent > idle.Sent || time.Duration(idle.Sent-c.At()) > LateWork || c.Role == servicelog.Unlocks || c.Role == servicelog.Commits {
			break
		} else if c.Role == servicelog.Locks {
			return c
		}
	}
	return poll
}

// learnWork takes the first try of a request. It returns the calls that are not those of its queued work.
func (m *Model) learnWork(run Run) (own servicelog.Calls) {
	m.learnPolls(run)
	m.learnAwaited(run)
	if poll := m.unpolled(run); poll != nil && m.PollInterval(run) == m.SlowestPoll() && !slices.Contains(m.Untested, m.hide(SlowTimer(poll, m.SlowestPoll()))) {
		m.Untested = append(m.Untested, m.hide(SlowTimer(poll, m.SlowestPoll())))
	}
	r, polls, working := run.Requests[0], m.Queues().Polls, map[string]bool{}
	last := r.Answered
	for _, c := range run.Calls {
		isPoll := polls[c.Shape] && !c.FoundNothing() && c.Sent > r.Sent
		working[c.Copy] = working[c.Copy] || isPoll || c.Polled && c.Waited() || servicelog.IsCompanion(c.Copy)
		loop := workPoll{Call: c}
		if isPoll {
			loop = m.pollOf(c)
		}
		switch {
		case c.Polled && !working[c.Copy]: // it has only read what the request has written
		case !working[c.Copy]:
			own = append(own, c)
		case c.Background && !isPoll, isUpkeep(c) && time.Duration(c.Sent-last) > LateWork:
		case isPoll && !slices.ContainsFunc(run.Calls.Before(c), func(vain *servicelog.Call) bool {
			return loop.is(vain) && vain.Sent > last+int64(loop.cycle)
		}):
			m.WorkQuiet, last = max(m.WorkQuiet, 2*Moment), c.At() // Due tells how long to wait for it
		default:
			m.WorkQuiet, last = max(m.WorkQuiet, 2*Moment, Moment+time.Duration(c.Sent-last)*3/2), max(last, c.At())
			if isPoll { // the item was not due at once, and the next time its poll may come later
				m.WorkQuiet += m.PollInterval(run)
			}
		}
	}
	return own
}

// learnAwaited takes a request alone, and notes whether its answer came only after its work was admitted.
func (m *Model) learnAwaited(run Run) {
	r := run.Requests[0]
	m.awaited = m.awaited || time.Duration(r.Answered-r.Sent) >= servicelog.LongestParking &&
		slices.ContainsFunc(m.Interpret(run.Calls).Work(), func(c *servicelog.Call) bool { return c.Sent < r.Answered })
}

// Due returns the time within which a poll should come that has not yet seen all writes, or 0 if there is none.
// calls has the background too.
func (m *Model) Due(calls servicelog.Calls) (within time.Duration) {
	for _, p := range m.polls {
		fed := int64(0) // when a write has last become visible that no poll has seen
		for _, c := range calls {
			switch isPoll := p.is(c); {
			case !c.Background && p.isFedBy(c), isPoll && c.Polled && ledToWork(calls, c): // it may have left further items
				fed = max(fed, calls.End(c).At())
			case isPoll && c.Answered != 0 && c.From() >= fed+int64(p.cycle):
				fed = 0
			}
		}
		if fed != 0 && !p.prompted {
			within = max(within, p.interval+p.cycle)
		}
	}
	return within
}

// IsServed reports whether polls have found work as often for each write as in the first tries. A further poll would then
// only confirm that the queues are empty. calls has the background too.
func (m *Model) IsServed(calls servicelog.Calls) bool {
	for _, p := range m.polls {
		rounds, feeds := p.count(calls)
		for _, first := range m.serial.firstTries {
			if usualRounds, usualFeeds := p.count(first.Calls); rounds*max(1, usualFeeds) < feeds*usualRounds {
				return false
			}
		}
	}
	return true
}

// count returns how many times a poll has found work, and how many writes of requests may have given it some.
func (p workPoll) count(calls servicelog.Calls) (rounds, feeds int) {
	work := calls.Work()
	for _, c := range calls {
		if p.is(c) && (c.Polled || !c.FoundNothing() && ledToWork(calls, c)) {
			rounds++
		} else if !c.Background && p.isFedBy(c) && !slices.Contains(work, c) {
			feeds++
		}
	}
	return rounds, feeds
}

// ledToWork reports whether the next call of a poll's copy is one that idle copies do not send.
func ledToWork(calls servicelog.Calls, poll *servicelog.Call) bool {
	next := calls.After(poll).Of(poll.Copy).Where(func(c *servicelog.Call) bool { return c.Role != servicelog.Begins && c.Role != servicelog.Commits }).First()
	return next != nil && !next.Background && next.Shape != poll.Shape
}

// IsDrained reports whether a story has exactly the changes of a serial run, so that no queue can have a further item.
func (m *Model) IsDrained(s *Story) bool {
	serial, explained := m.Log(s).Explanation()
	run := m.Serial(serial.Order...)
	if serial.Deferred > 0 {
		run = m.serial.deferred[deferralOf(serial.Order, serial.Deferred)].Run
	}
	return explained && len(run.Changes) == len(s.Changes)
}

// withoutQueued returns a state in the middle of queued work, without the tables that the request itself has changed.
// An item comes and goes like a lock, but it is none.
func withoutQueued(s, queued outcome.State) outcome.State {
	s.Changes = slices.DeleteFunc(slices.Clone(s.Changes), func(c contents.Change) bool {
		return slices.ContainsFunc(queued.Changes, func(q contents.Change) bool { return q.Server == c.Server && q.Table == c.Table })
	})
	return s
}
