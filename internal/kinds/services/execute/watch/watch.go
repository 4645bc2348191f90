// Package watch waits for the copies of a program. It tells a copy that works from one that waits for another,
// by asking the wire and the servers. Silence counts only where neither of them tells.
package watch

import (
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/traffic"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// Tick is the time between two looks at something that sends no news.
const Tick = 2 * time.Millisecond

// Copy is a copy of a program.
type Copy interface {
	Name() string
	Runs() bool
	// Runnable reports whether any of its threads is running, or waits for a processor or a disk.
	Runnable() bool
}

// Watcher waits for copies. Its methods must not be called concurrently.
type Watcher struct {
	Traffic *traffic.Traffic
	Copies  []Copy
	// Waits asks the databases which sessions wait for a lock.
	Waits func() []contents.Wait
	// Over reports whether the story has ended, so that no wait may go on.
	Over func() bool
}

// Await waits until a condition holds, for at most some time. It reports whether the condition holds.
func (w *Watcher) Await(limit time.Duration, condition func() bool) bool {
	for began := time.Now(); !condition(); {
		waited := time.Since(began)
		if w.Over() || waited > limit {
			return false
		}
		select {
		case <-w.Traffic.News():
		case <-time.After(min(max(Tick, waited/50), learn.Moment)):
		}
	}
	return true
}

// Holds reports whether a call of a copy is held back.
func (w *Watcher) Holds(name string) bool { return len(w.Traffic.Held(name)) > 0 }

// Since returns how long ago a time of the story is.
func (w *Watcher) Since(at int64) time.Duration { return time.Duration(w.Traffic.Now() - at) }

// idleness measures for how long a copy has not sent anything, waited for a server or wanted a processor. So
// a busy machine does not make a copy look as if it waited for a lock.
type idleness struct {
	of     Copy
	last   int64 // traffic.Activity.Last
	looked time.Time
	total  time.Duration
}

func (i *idleness) look(a traffic.Activity) time.Duration {
	passed := min(time.Since(i.looked), 2*Tick) // in a longer time, the proxies may not have run either
	first := i.looked.IsZero()
	if i.looked = time.Now(); first || a.Last != i.last || a.Open > 0 {
		i.last, i.total = a.Last, 0
		return 0
	}
	if !a.SetsUp && !i.of.Runnable() {
		i.total += passed
	}
	return i.total
}

// AwaitIdle waits until the processes of a copy sleep, or have ended.
func (w *Watcher) AwaitIdle(c Copy, limit time.Duration) {
	w.AwaitSleep(c, learn.Moment, limit, func() bool { return false })
}

// AwaitSleep waits until the processes of a copy have slept for some time or have ended, or until a condition holds.
func (w *Watcher) AwaitSleep(c Copy, span, limit time.Duration, condition func() bool) {
	idle := idleness{of: c}
	w.Await(limit, func() bool { return !c.Runs() || condition() || idle.look(traffic.Activity{}) >= span })
}

// Settle waits until all copies have sent nothing for some time. They may go on working after an answer.
func (w *Watcher) Settle(quiet time.Duration) { w.SettleSooner(quiet, nil) }

// SettleOrHold is like Settle, but it also ends when a call of one of some copies is held back. It reports whether one is.
func (w *Watcher) SettleOrHold(quiet time.Duration, names ...string) (held bool) {
	settled := w.settling(quiet, nil)
	w.Await(settleLimit(quiet), func() bool {
		held = slices.ContainsFunc(names, w.Holds)
		return held || settled()
	})
	return held
}

// SettleSooner is like Settle, but a function may shorten a long silence as the copies go on.
func (w *Watcher) SettleSooner(longest time.Duration, sooner func() time.Duration) {
	w.Await(settleLimit(longest), w.settling(longest, sooner))
}

func settleLimit(quiet time.Duration) time.Duration { return 2*time.Second + 3*quiet }

// settling returns the condition on which SettleSooner ends.
func (w *Watcher) settling(longest time.Duration, sooner func() time.Duration) func() bool {
	const lost = time.Second // a call that is open for longer has lost its connection, or waits for news
	since, copies := w.Traffic.Now(), make([]idleness, len(w.Copies))
	return func() bool {
		settled, quiet := true, longest
		if sooner != nil && longest > 3*learn.Moment {
			quiet = sooner()
		}
		for i, c := range w.Copies {
			a := w.Traffic.Activity(c.Name(), 0)
			if copies[i].of = c; w.Since(a.Last) > lost || !c.Runs() {
				a.Open = 0
			}
			settled = copies[i].look(a) >= min(quiet, learn.Moment) && a.Open == 0 && w.Since(max(since, a.Last)) >= quiet && settled
		}
		return settled
	}
}

// Progress is a set of states of a request.
type Progress int

// The states of a request that does not work.
const (
	Answered Progress = 1 << iota
	Held              // the story holds back one of its calls
	Blocked           // a server or the wire shows that it waits for another request
	Silent            // nothing shows why it does not go on; it may wait for a lock in its process or in a file
)

// Request is a request on its way.
type Request struct {
	To    Copy
	Via   string // the companion in which a story holds it back, or ""
	Sent  int64
	Usual learn.Profile
	// Landed reports whether it has its answer. Arrived reports whether the copy has it; that is nil for the run of
	// a job, which shows only by its first call that it has started.
	Landed, Arrived func() bool
	// Backoff is how long after Sent a silent client may only be waiting to connect again.
	Backoff time.Duration
}

// Follow waits until a request is in one of some states, and returns that state. After the limit it returns 0.
func (w *Watcher) Follow(r Request, until Progress, limit time.Duration) (state Progress) {
	since, idle := w.Traffic.Now(), &idleness{of: r.To}
	w.Await(limit, func() bool {
		switch {
		case until&Held != 0 && (w.Holds(r.To.Name()) || w.Holds(r.Via)):
			state = Held
		case until&Answered != 0 && r.Landed():
			state = Answered
		case until&(Blocked|Silent) != 0:
			state = w.hindrance(r, since, idle) & until
		}
		return state != 0
	})
	return state
}

// hindrance returns Blocked or Silent for a request that has not gone on since some time, and otherwise 0.
func (w *Watcher) hindrance(r Request, since int64, idle *idleness) Progress {
	a, whole := w.Traffic.Activity(r.To.Name(), since), w.Traffic.Activity(r.To.Name(), r.Sent)
	silent, state := w.Since(max(since, a.Last)), Progress(0)
	switch sleeps := idle.look(a); {
	case r.Arrived == nil && whole.Last == 0:
		if sleeps > learn.LateWork+r.Usual.Took {
			state = Silent
		}
	case a.Queued, a.Denied && (a.Denials > 2 || sleeps >= learn.Moment), a.Repeats > len(r.Usual.Steps)+2:
		state = Blocked
	case a.Open > 0 && silent >= Tick && w.isBlocked(r.To):
		state = Blocked
	case silent > time.Second+3*r.Usual.Took, (r.Arrived == nil || r.Arrived()) && sleeps >= 2*learn.Moment+r.Usual.Pause*3/2:
		state = Silent
	}
	if w.Since(r.Sent) < r.Backoff && !whole.Queued && !whole.Denied && whole.Open == 0 {
		return 0
	}
	return state
}

// isBlocked asks the databases whether an open call of a copy waits for a lock that a copy holds. A session that
// no copy has opened, as behind a pooler, may serve any copy. So may that of a companion.
func (w *Watcher) isBlocked(c Copy) bool {
	return slices.ContainsFunc(w.Waits(), func(wait contents.Wait) bool {
		isCopy := func(session int) bool { return w.Traffic.Knows(wait.Server, session) }
		waits := slices.ContainsFunc(w.Copies, func(other Copy) bool {
			return (other.Name() == c.Name() || servicelog.IsCompanion(other.Name())) && w.Traffic.WaitsOn(other.Name(), wait.Server, wait.Session)
		})
		return !isCopy(wait.Session) || waits && (wait.Blockers == nil || slices.ContainsFunc(wait.Blockers, isCopy))
	})
}

// Works reports whether a worker or a scheduler seems to be in the middle of a piece of work, given its interpreted calls.
func (w *Watcher) Works(c Copy, calls servicelog.Calls, usual learn.Profile) bool {
	// A call that comes much more often than for a piece of work is a poll.
	last := calls.Where(func(c *servicelog.Call) bool { return c.Number <= 2*len(usual.Steps)+2 && c.Role != servicelog.Waits }).ByEffect().Last()
	if last == nil || !c.Runs() || w.Holds(c.Name()) {
		return false
	}
	silent, longest := w.Since(last.At()), learn.LongSecond+3*usual.Took
	if last.Answered == 0 && !last.Lost {
		return !w.isBlocked(c) && silent < longest
	}
	if final := usual.Calls().Last(); final != nil && last.Command == final.Command && last.Repeats(final) && last.Number%final.Number == 0 && final.Role != servicelog.Commits {
		return false
	}
	return silent < 3*learn.Moment+usual.Pause*3/2 || silent < longest && (c.Runnable() || w.Traffic.Activity(c.Name(), 0).SetsUp)
}
