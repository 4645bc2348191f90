package learn

import (
	"maps"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// Backlog knows how the companions and the timers of a service find queued work, and tells when that work has ended.
type Backlog struct {
	// WorkQuiet is the silence after which queued work counts as finished. It is 0 if no request queues work.
	WorkQuiet time.Duration

	loops []loop // the loops that have found work
	// openers has the shapes of the calls that begin a timer's round. The value says whether requests send that shape too.
	openers map[string]bool
	awaited bool // a request gets its answer only after the work that it has queued

	rules      rules
	known      *Knowledge
	roles      roles
	firstTries *firstTries
	timers     *Timers
}

// Queues returns what the proxies need to know to recognize queued work and to hold it back.
func (b *Backlog) Queues() servicelog.Queues {
	q := servicelog.Queues{
		Followed: b.rules.queuesWork,
		AnyPoll:  len(b.firstTries.runs) < max(1, len(b.known.Requests)),
		Polls:    b.shapes(),
		Defers:   b.rules.queuesWork && !b.awaited,
		Openers:  maps.Clone(b.openers),
		Probes:   map[string]bool{},
	}
	for _, poll := range b.timers.Polls {
		q.Probes[poll.Shape] = q.AnyPoll && poll.Role == servicelog.Reads && poll.Objects != nil
	}
	return q
}

// shapes returns the shapes of the polls that have found work.
func (b *Backlog) shapes() map[string]bool {
	shapes := map[string]bool{}
	for _, l := range b.loops {
		shapes[l.poll.Shape] = true
	}
	return shapes
}

// AwaitsPolls reports whether any queued work has to wait for the next poll of a timer.
func (b *Backlog) AwaitsPolls() bool {
	return slices.ContainsFunc(b.loops, func(l loop) bool { return !l.prompted })
}

// HasTimer reports whether the named copy polls for queued work. If only one poll was seen in total,
// the copies were watched too briefly to tell, and each copy is assumed to poll.
func (b *Backlog) HasTimer(name string) bool {
	shapes := b.shapes()
	polls := b.timers.Polls.Where(func(c *servicelog.Call) bool { return shapes[c.Shape] && !servicelog.IsCompanion(c.Copy) })
	return len(polls.Of(name)) > 0 || len(polls) == 1
}

// broker returns a server with an unknown protocol through which a request may have reached a companion, or "".
func (b *Backlog) broker() string {
	for _, run := range slices.Concat(b.firstTries.runs, b.firstTries.earlier) {
		opaque := b.roles.interpret(run.Calls).Where(func(c *servicelog.Call) bool { return c.Protocol == "" }).First()
		if opaque != nil && run.Calls.Companions() != nil {
			return opaque.Server
		}
	}
	return ""
}

// Due returns how long to wait for a poll that may still find work, or 0 if the polls have seen every write in calls.
// For example, "INSERT" gives the polling interval, and "INSERT, empty poll" gives 0.
// The list calls must include the background calls.
func (b *Backlog) Due(calls servicelog.Calls) (within time.Duration) {
	for _, l := range b.loops {
		if !l.prompted && l.mayHaveWork(calls) {
			within = max(within, l.interval+l.cycle)
		}
	}
	return within
}

// mayHaveWork reports whether the loop's queue may still hold an item after calls.
func (l loop) mayHaveWork(calls servicelog.Calls) bool {
	var fed int64 // when the latest write that no poll has seen was committed, or 0
	for _, c := range calls {
		switch isPoll := l.sends(c); {
		case !c.Background && l.isFedBy(c),
			isPoll && c.Polled && ledToWork(calls, c): // expect more work: a poll that takes one item may leave others
			fed = max(fed, calls.End(c).At())
		case isPoll && c.Answered != 0 && c.From() >= fed+int64(l.cycle):
			fed = 0
		}
	}
	return fed != 0
}

// isFedBy reports whether write may queue work for the loop.
func (l loop) isFedBy(write *servicelog.Call) bool {
	return mayQueue(write) && (write.Affects(l.poll) || slices.ContainsFunc(l.feeders, write.Resembles))
}

// IsServed reports whether the polls have found work as often per write as in the first tries. The queues then count as
// empty. For example, if one INSERT led to one round of work, two INSERTs are served after two rounds.
// The list calls must include the background calls.
func (b *Backlog) IsServed(calls servicelog.Calls) bool {
	for _, l := range b.loops {
		rounds, feeds := l.count(calls, false)
		for _, first := range b.firstTries.runs {
			usualRounds, usualFeeds := l.count(first.Calls, true)
			if rounds*max(1, usualFeeds) < feeds*usualRounds {
				return false
			}
		}
	}
	return true
}

// count returns how often the loop has found work in calls, and how many writes of requests may have queued work.
// In a first try Call.Polled may not be set yet, so any poll that has returned rows is considered.
func (l loop) count(calls servicelog.Calls, isFirstTry bool) (rounds, feeds int) {
	work := calls.Work()
	for _, c := range calls {
		gotRows := c.Polled || (isFirstTry && !c.FoundNothing())
		isHit := gotRows && l.sends(c)
		switch {
		case isHit && (mayQueue(c) || ledToWork(calls, c)): // ignore a poll that got rows but no work
			rounds++
		case !c.Background && l.isFedBy(c) && !slices.Contains(work, c):
			feeds++
		}
	}
	return rounds, feeds
}

// ledToWork reports whether the copy that sent poll went on with a call that idle copies do not send.
func ledToWork(calls servicelog.Calls, poll *servicelog.Call) bool {
	isStatement := func(c *servicelog.Call) bool { return c.Role != servicelog.Begins && c.Role != servicelog.Commits }
	next := calls.After(poll).Of(poll.Copy).Where(isStatement).First()
	return next != nil && !next.Background && next.Shape != poll.Shape
}

// HasItem reports whether a copy is still working on a queued item. own lists the copy's calls, including background calls.
// The work has ended once the copy asks for another item. A polling copy may not ask for seconds,
// so its work has also ended once it has sent the call that ended the work in a first try.
func (b *Backlog) HasItem(own servicelog.Calls) bool {
	taken, work := b.lastItem(own)
	if taken == nil {
		return false
	}
	if taken.Waited() {
		return true
	}
	for _, first := range b.firstTries.runs {
		_, usual := b.lastItem(first.Calls.Where(isForeground))
		if last := usual.Last(); last != nil && len(work.Where(last.Resembles)) >= len(usual.Where(last.Resembles)) {
			return false
		}
	}
	return true
}

// lastItem returns the last call that has asked for work, and the later calls of the same copy.
// Both results are nil if that call got no item.
func (b *Backlog) lastItem(calls servicelog.Calls) (taken *servicelog.Call, work servicelog.Calls) {
	asksForWork := func(c *servicelog.Call) bool {
		return c.Waited() || slices.ContainsFunc(b.loops, func(l loop) bool { return l.poll.Shape == c.Shape })
	}
	taken = calls.Where(asksForWork).Last()
	if taken == nil || !taken.Polled {
		return nil, nil
	}
	return taken, calls.After(taken).Of(taken.Copy).Where(isForeground)
}

func isForeground(c *servicelog.Call) bool { return !c.Background }
