package learn

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// This file finds the loops in what the idle copies of a service send, and says which of them look at the data of a request.

// workPoll is a poll that an idle copy sends again and again.
type workPoll struct {
	*servicelog.Call
	// Several loops may send polls of one shape, each for its own queue. If exact is set, the bytes of a poll identify its loop.
	// Otherwise an empty poll proves that all queues are empty only if it comes at least cycle after the last write.
	exact           bool
	interval, cycle time.Duration    // interval is the longest time between two such polls of one copy
	prompted        bool             // news from the server leads to it, so nobody need wait for it
	feeders         servicelog.Calls // the writes that lead to work without naming its table, as through a trigger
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

// Unpolled returns a poll that looks at the changes of a run, and has not come since the request's last write. It returns nil if there is none.
func (m *Model) Unpolled(run Run) *servicelog.Call {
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

// MayBeTimer reports whether a call may come from an unknown timer: it uses data that the requests change, and it is
// neither a known poll nor a call of a first try. A first try may contain a timer's call by chance, so the first tries
// are not checked if c is marked as background.
func (m *Model) MayBeTimer(c *servicelog.Call) bool {
	isLike := func(other *servicelog.Call) bool { return other.Shape == c.Shape }
	return c.Objects != nil && !slices.ContainsFunc(m.Polls, isLike) &&
		(c.Background || !slices.ContainsFunc(m.serial.firstTries, func(r Run) bool { return slices.ContainsFunc(r.Calls, isLike) })) &&
		!c.Does.Any(fact.Inserts) && slices.ContainsFunc(m.serial.firstTries, func(r Run) bool { return m.mayFind(c, r) })
}

// SlowTimer returns the line of Knowledge.Untested for a timer that has not run again within some time.
func SlowTimer(poll *servicelog.Call, waited time.Duration) string {
	return fmt.Sprintf("the timer that sends [%s], which did not run again within %v: shorten its interval for the test, or raise --linger", poll.Short(), waited.Round(time.Second))
}
