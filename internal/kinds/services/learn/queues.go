package learn

import (
	"maps"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// This file learns how the companions and the timers of a service find the work that its requests have queued.

// Backlog is what the first tries have shown about queued work.
type Backlog struct {
	// WorkQuiet is how long the copies must be silent before queued work counts as finished. It is 0 if no request queues work.
	WorkQuiet time.Duration

	polls   []workPoll
	openers map[string]bool // see servicelog.Queues
	awaited bool            // a request gets its answer only after the work that it has queued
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

// HasTimer reports whether a copy polls for queued work when it is idle. If only one poll was seen in all, the idle copies
// were watched too briefly to show both timers, so HasTimer assumes that each copy has one.
func (m *Model) HasTimer(name string) bool {
	shapes := m.Queues().Polls
	polls := m.Polls.Where(func(c *servicelog.Call) bool { return shapes[c.Shape] && !servicelog.IsCompanion(c.Copy) })
	return len(polls.Of(name)) > 0 || len(polls) == 1
}

// broker returns a server whose protocol is unknown, and through which a request has reached a companion, or "".
func (m *Model) broker() string {
	for _, run := range slices.Concat(m.serial.firstTries, m.earlier) {
		if c := m.Interpret(run.Calls).Where(func(c *servicelog.Call) bool { return c.Protocol == "" }).First(); c != nil && run.Calls.Companions() != nil {
			return c.Server
		}
	}
	return ""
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

// Due returns how long the next poll may take, if a write in calls has not been followed by a poll. Otherwise it returns 0.
// calls must include the background calls.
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

// IsServed reports whether the polls have found as many items per write as in the first tries. If so, the queues count as
// empty, and a story need not wait for another poll. The list calls must include the background calls.
func (m *Model) IsServed(calls servicelog.Calls) bool {
	for _, p := range m.polls {
		rounds, feeds := p.count(calls, false)
		for _, first := range m.serial.firstTries {
			if usualRounds, usualFeeds := p.count(first.Calls, true); rounds*max(1, usualFeeds) < feeds*usualRounds {
				return false
			}
		}
	}
	return true
}

// count returns how many times a poll has found work, and how many writes of requests may have given it some.
// During a first try, Call.Polled may not be set yet. So with isFirstTry, any poll that has returned rows is considered.
func (p workPoll) count(calls servicelog.Calls, isFirstTry bool) (rounds, feeds int) {
	work := calls.Work()
	for _, c := range calls {
		if p.is(c) && (c.Polled || isFirstTry && !c.FoundNothing()) && (mayQueue(c) || ledToWork(calls, c)) { // some polls get rows without finding work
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

// HasItem reports whether a copy is still working on an item from a queue. own must be all calls of that copy, including
// the background calls. The work has ended once the copy asks for another item. A copy that polls may not ask for seconds,
// so its work has also ended once it has sent the call that came last in a first try.
func (m *Model) HasItem(own servicelog.Calls) bool {
	taken, work := m.lastItem(own)
	return taken != nil && (taken.Waited() || !slices.ContainsFunc(m.serial.firstTries, func(first Run) bool {
		_, usual := m.lastItem(first.Calls.Where(func(c *servicelog.Call) bool { return !c.Background }))
		return len(usual) > 0 && len(work.Where(usual.Last().Resembles)) >= len(usual.Where(usual.Last().Resembles))
	}))
}

// lastItem returns the last call that has asked for work, and the later calls of its copy. Both are nil if that call has got no item.
func (m *Model) lastItem(calls servicelog.Calls) (taken *servicelog.Call, work servicelog.Calls) {
	asksForWork := func(c *servicelog.Call) bool {
		return c.Waited() || slices.ContainsFunc(m.polls, func(p workPoll) bool { return p.Shape == c.Shape })
	}
	if taken = calls.Where(asksForWork).Last(); taken == nil || !taken.Polled {
		return nil, nil
	}
	return taken, calls.After(taken).Of(taken.Copy).Where(func(c *servicelog.Call) bool { return !c.Background })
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
func withoutQueued(s, queued normalize.State) normalize.State {
	s.Changes = slices.DeleteFunc(slices.Clone(s.Changes), func(c contents.Change) bool {
		return slices.ContainsFunc(queued.Changes, func(q contents.Change) bool { return q.Server == c.Server && q.Table == c.Table })
	})
	return s
}
