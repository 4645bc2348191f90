package learn

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// Timers finds the polling loops of the idle copies, and tells which loops look at the data of a request.
type Timers struct {
	Polls servicelog.Calls // the calls of the idle copies, with their roles

	config     *program.Config
	roles      roles
	firstTries *firstTries
}

// loop is a timer that sends the same poll again and again.
type loop struct {
	poll *servicelog.Call // one example of its polls
	// exact means that the bytes of a poll identify the loop. Otherwise only the shape does,
	// and the polls for several queues may look like one loop.
	exact bool
	// interval is the longest time between two polls of one copy.
	interval time.Duration
	// cycle is the time in which every queue is polled, if several queues look like one loop. Otherwise it is 0.
	// An empty poll proves that all queues are empty only if it comes at least that long after the last write.
	cycle time.Duration
	// prompted means that a notification from the server triggers the poll, so nobody has to wait for the interval.
	prompted bool
	// feeders are writes that queue work without naming the polled table, for example through a database trigger.
	feeders servicelog.Calls
}

// sends reports whether c is one of the loop's polls.
func (l loop) sends(c *servicelog.Call) bool {
	return c.Shape == l.poll.Shape && (!l.exact || c.Digest == l.poll.Digest)
}

func anySends(loops []loop, c *servicelog.Call) bool {
	return slices.ContainsFunc(loops, func(l loop) bool { return l.sends(c) })
}

func (t *Timers) add(polls servicelog.Calls) {
	for _, c := range polls {
		t.Polls = append(t.Polls, t.roles.apply(*c))
	}
}

// SlowestPoll returns the longest polling interval that a story waits for.
func (t *Timers) SlowestPoll() time.Duration {
	return max(10*time.Second+LongSecond, 2*t.config.Lingering())
}

// loopOf returns the loop that has sent poll. Uneven gaps between polls of one shape, such as 10 ms and then 990 ms,
// suggest several queues.
func (t *Timers) loopOf(poll *servicelog.Call) loop {
	l := loop{poll: poll, exact: poll.Digest != 0}
	if l.exact && len(t.Polls.Where(l.sends)) < 2 { // match by shape: the bytes vary, perhaps with the time
		l.exact = false
	}
	shortest, longest := t.intervals(l)
	if !l.exact && shortest < longest/2 {
		l.cycle = min(3*longest, longest+time.Second)
	}
	l.interval = min(cmp.Or(longest, t.SlowestPoll()), t.SlowestPoll())
	return l
}

// intervals returns the shortest and the longest gap between two polls of l from the same copy.
// Both are 0 if no copy has polled twice.
func (t *Timers) intervals(l loop) (shortest, longest time.Duration) {
	last := map[string]int64{}
	for _, poll := range t.Polls {
		if !l.sends(poll) {
			continue
		}
		gap := time.Duration(poll.Sent - last[poll.Copy])
		if last[poll.Copy] != 0 && gap > 0 { // ignore negative gaps: the clock restarts with each observation
			shortest = min(cmp.Or(shortest, gap), gap)
			longest = max(longest, gap)
		}
		last[poll.Copy] = poll.Sent
	}
	return shortest, longest
}

// mayFind reports whether poll looks at data that run has changed.
func (t *Timers) mayFind(poll *servicelog.Call, run Run) bool {
	if !looksAtData(poll) {
		return false
	}
	feeds := func(write *servicelog.Call) bool { return mayQueue(write) && write.Affects(poll) }
	return slices.ContainsFunc(t.roles.interpret(run.Calls), feeds) || slices.ContainsFunc(poll.Objects, run.changesTable)
}

// looksAtData reports whether poll may read or claim data. A blocking call such as BLPOP does not count.
func looksAtData(poll *servicelog.Call) bool {
	if poll.Waited() {
		return false
	}
	accesses := poll.Role == servicelog.Reads || poll.Role == servicelog.Writes || poll.Does.Any(fact.RowLock)
	isOpaque := poll.Protocol != "" && poll.Does.Any(fact.Unknown)
	return (poll.Objects != nil && accesses) || isOpaque
}

// mayQueue reports whether c may have written to a store, and so may have queued work.
func mayQueue(c *servicelog.Call) bool {
	writesToStore := c.Protocol != "" && c.Server != servicelog.API && c.Does.Any(fact.Writes|fact.Unknown)
	return writesToStore && !c.Failed && !c.HadNoEffect()
}

// PollInterval returns the interval of the slowest loop that looks at the changes of run, or 0 if no loop does.
func (t *Timers) PollInterval(run Run) (longest time.Duration) {
	for _, l := range t.loopsOver(run) {
		longest = max(longest, l.interval)
	}
	return longest
}

// loopsOver returns the loops that look at the changes of run.
func (t *Timers) loopsOver(run Run) (all []loop) {
	looks := map[string]bool{} // by shape
	for _, poll := range t.Polls {
		if _, known := looks[poll.Shape]; !known {
			looks[poll.Shape] = t.mayFind(poll, run)
		}
		if looks[poll.Shape] && !anySends(all, poll) {
			all = append(all, t.loopOf(poll))
		}
	}
	return all
}

// Unpolled returns a poll that looks at the changes of run but has not come since the request's last write, or nil.
func (t *Timers) Unpolled(run Run) *servicelog.Call {
	calls := t.roles.interpret(run.Calls)
	work := calls.Work()
	write := calls.Where(func(c *servicelog.Call) bool { return mayQueue(c) && !slices.Contains(work, c) }).Last()
	if write == nil {
		return nil
	}
	committed := calls.End(write).At()
	for _, l := range t.loopsOver(run) {
		seesWrite := func(c *servicelog.Call) bool { return l.sends(c) && c.Answered != 0 && c.From() > committed }
		if !slices.ContainsFunc(run.Calls, seesWrite) {
			return l.poll
		}
	}
	return nil
}

// MayBeTimer reports whether c may come from an unknown timer: c looks at data that the requests change,
// and is neither a known poll nor a call of a request.
func (t *Timers) MayBeTimer(c *servicelog.Call) bool {
	isAlike := func(other *servicelog.Call) bool { return other.Shape == c.Shape }
	if c.Objects == nil || c.Does.Any(fact.Inserts) || slices.ContainsFunc(t.Polls, isAlike) {
		return false
	}
	// Rule out a call that a first try sent too. A background call is exempt, because it came then only by chance.
	sentAlike := func(try Run) bool { return slices.ContainsFunc(try.Calls, isAlike) }
	if !c.Background && slices.ContainsFunc(t.firstTries.runs, sentAlike) {
		return false
	}
	return slices.ContainsFunc(t.firstTries.runs, func(try Run) bool { return t.mayFind(c, try) })
}

// openerOf returns the call with which a timer begins its round: the lock just before poll, or else poll itself.
// A timer must be held back before its lock, or it would keep the requests out.
func (t *Timers) openerOf(poll *servicelog.Call) *servicelog.Call {
	idle := t.Polls.Where(func(c *servicelog.Call) bool { return c.Shape == poll.Shape }).Last()
	if idle == nil {
		return poll
	}
	for _, c := range slices.Backward(t.Polls.Before(idle).Of(idle.Copy)) {
		isRecent := c.Sent <= idle.Sent && time.Duration(idle.Sent-c.At()) <= LateWork
		endsRound := c.Shape == poll.Shape || c.Role == servicelog.Unlocks || c.Role == servicelog.Commits
		if !isRecent || endsRound {
			break
		}
		if c.Role == servicelog.Locks {
			return c
		}
	}
	return poll
}

// SlowTimer returns the line of Knowledge.Untested for a timer that did not repeat poll within the time waited.
func SlowTimer(poll *servicelog.Call, waited time.Duration) string {
	return fmt.Sprintf("the timer that sends [%s], which did not run again within %v: "+
		"shorten its interval for the test, or raise --linger", poll.Short(), waited.Round(time.Second))
}
