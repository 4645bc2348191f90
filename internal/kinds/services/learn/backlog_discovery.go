package learn

import (
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// learn finds the queued work in run, the first try of a request. It returns the calls that are not part of that work.
func (b *Backlog) learn(run Run) (own servicelog.Calls) {
	b.learnLoops(run)
	b.learnAwaited(run)
	r := run.Requests[0]
	shapes := b.shapes()
	working := map[string]bool{} // the copies that have begun queued work
	last := r.Answered
	for _, c := range run.Calls {
		isPoll := shapes[c.Shape] && !c.FoundNothing() && c.Sent > r.Sent
		isDelivery := c.Polled && c.Waited()
		if isPoll || isDelivery || servicelog.IsCompanion(c.Copy) {
			working[c.Copy] = true
		}
		pause := time.Duration(c.Sent - last)
		switch {
		case c.Polled && !working[c.Copy]: // ignore a poll that has only read what the request wrote
		case !working[c.Copy]:
			own = append(own, c)
		case c.Background && !isPoll, isUpkeep(c) && pause > LateWork:
		case isPoll && !b.polledInVain(run.Calls, c, last): // ignore the pause: Due accounts for this wait
			b.WorkQuiet = max(b.WorkQuiet, 2*Moment)
			last = c.At()
		default:
			b.WorkQuiet = max(b.WorkQuiet, 2*Moment, withSlack(pause))
			last = max(last, c.At())
			if isPoll { // add an interval, because the delayed item may just miss a poll next time
				b.WorkQuiet += b.timers.PollInterval(run)
			}
		}
	}
	return own
}

// polledInVain reports whether the loop that sent poll also sent an earlier poll, more than a cycle after the given time.
// If so, the queued item was not yet due at that earlier poll.
func (b *Backlog) polledInVain(calls servicelog.Calls, poll *servicelog.Call, since int64) bool {
	l := b.timers.loopOf(poll)
	return slices.ContainsFunc(calls.Before(poll), func(c *servicelog.Call) bool {
		return l.sends(c) && c.Sent > since+int64(l.cycle)
	})
}

// learnLoops adds the loops that have found work in run, the first try of a request.
func (b *Backlog) learnLoops(run Run) {
	for _, poll := range run.Calls {
		if !anySends(b.loops, poll) && foundWork(run, poll) && b.timers.mayFind(poll, run) {
			b.addLoop(poll, run.Calls.Before(poll))
		}
	}
	for _, c := range run.Calls.During(run.Requests[0].Request) {
		if _, opens := b.openers[c.Shape]; opens {
			b.openers[c.Shape] = true
		}
	}
}

// foundWork reports whether poll has claimed an item or led to work, after the request of run was sent.
func foundWork(run Run, poll *servicelog.Call) bool {
	r := run.Requests[0]
	if poll.Sent < r.Sent {
		return false
	}
	if poll.Polled {
		return mayQueue(poll) || ledToWork(run.Calls, poll)
	}
	gotRows := poll.Background && !poll.FoundNothing()
	outsideRequest := poll.Sent > r.Answered || poll.Copy != r.Copy
	return gotRows && outsideRequest && ledToWork(run.Calls, poll)
}

// addLoop adds the loop of a poll that has found work. earlier has the calls before poll.
func (b *Backlog) addLoop(poll *servicelog.Call, earlier servicelog.Calls) {
	l := b.timers.loopOf(poll)
	l.prompted = slices.ContainsFunc(earlier.Of(poll.Copy), func(c *servicelog.Call) bool { return c.Polled && c.Waited() })
	if writes := earlier.Where(isForeground).Where(mayQueue); !slices.ContainsFunc(writes, l.isFedBy) {
		l.feeders = writes
	}
	b.loops = append(b.loops, l)
	if b.openers == nil {
		b.openers = map[string]bool{}
	}
	b.openers[b.timers.openerOf(poll).Shape] = false
}

// learnAwaited notes whether the only request of run has waited for its queued work before answering.
func (b *Backlog) learnAwaited(run Run) {
	r := run.Requests[0]
	if b.awaited || time.Duration(r.Answered-r.Sent) < servicelog.LongestParking {
		return
	}
	work := b.roles.interpret(run.Calls).Work()
	b.awaited = slices.ContainsFunc(work, func(c *servicelog.Call) bool { return c.Sent < r.Answered })
}
