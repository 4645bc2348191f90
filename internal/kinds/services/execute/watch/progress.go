package watch

import (
	"context"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// Progress is a set of the reasons why a request makes no progress.
type Progress int

// A Progress may combine several of these bits.
const (
	Answered Progress = 1 << iota
	Held              // the story holds back one of the request's calls
	Blocked           // a server or the wire shows that the request waits for another
	Silent            // no reason is visible; the request may wait for a mutex or a file lock

	Waiting = Blocked | Silent
)

// Request is a request in progress.
type Request struct {
	To    string // the copy that has the request
	Via   string // the companion in which the story holds the request back, or ""
	Sent  int64
	Usual learn.Profile
	// Ended reports whether the request has its answer.
	Ended func() bool
	// Arrived reports whether the copy has received the request. It is nil for a job, which counts as started at its first call.
	Arrived func() bool
	// Backoff is how long after Sent a silent client may just be waiting to reconnect.
	Backoff time.Duration
}

// Follow waits until a request is in one of the states of until, and returns that state. After limit, it returns 0.
func (w *Watcher) Follow(ctx context.Context, r Request, until Progress, limit time.Duration) (Progress, error) {
	since := w.Traffic.Now()
	meter := w.newSleepMeter(r.To)
	var state Progress
	_, err := w.Poll(ctx, limit, func() (_ bool, err error) {
		switch {
		case until&Held != 0 && (w.Holds(r.To) || w.Holds(r.Via)):
			state = Held
		case until&Answered != 0 && r.Ended():
			state = Answered
		case until&Waiting != 0:
			state, err = w.whyWaiting(ctx, r, since, meter)
			state &= until
		}
		return state != 0, err
	})
	return state, err
}

// whyWaiting returns Blocked or Silent if a request has stopped, and 0 if it may still be working.
func (w *Watcher) whyWaiting(ctx context.Context, r Request, since int64, meter *sleepMeter) (Progress, error) {
	recent := w.Traffic.Activity(r.To, since)
	whole := w.Traffic.Activity(r.To, r.Sent)
	silence := w.Since(max(since, recent.Last))
	hasArrived := r.Arrived == nil || r.Arrived()
	if !hasArrived && whole.Last == 0 { // the copy sleeps because it has nothing to do yet
		meter.reset()
	}
	slept := meter.measure(recent)

	isConnected := whole.Queued || whole.Denied || whole.Open > 0
	if !isConnected && w.Since(r.Sent) < r.Backoff {
		return 0, nil
	}
	if r.Arrived == nil && whole.Last == 0 { // a job that has sent nothing may still be starting
		return silentIf(slept > learn.LateWork+r.Usual.Took), nil
	}
	isRefused := recent.Denied && (recent.Denials > 2 || slept >= learn.Moment)
	isPolling := recent.Repeats > len(r.Usual.Steps)+2
	if recent.Queued || isRefused || isPolling {
		return Blocked, nil
	}
	if recent.Open > 0 && silence >= Tick {
		if blocked, err := w.isBlocked(ctx, r.To); blocked || err != nil {
			return Blocked, err
		}
	}
	sleepsUnusually := hasArrived && slept >= 2*learn.Moment+r.Usual.Pause*3/2
	overdue := silence - time.Second - 3*r.Usual.Took
	if sleepsUnusually || overdue > longestStall {
		return Silent, nil
	}
	if overdue <= 0 {
		return 0, nil
	}
	isAsleep := slept >= 2*learn.Moment && !recent.SetsUp && !w.Copies.Runnable(r.To)
	return silentIf(isAsleep || recent.Open > 0), nil
}

// longestStall is the extra time for a request that has not arrived, or whose copy wants a processor. The time is limited,
// because a copy may spin on a lock, and a command may reach its copy unseen.
const longestStall = 4 * time.Second

func silentIf(silent bool) Progress {
	if silent {
		return Silent
	}
	return 0
}

// isBlocked asks the databases whether a copy waits for a lock that a copy holds. Any waiting session of a pooler or
// a companion counts too, because such a session may work for any copy.
func (w *Watcher) isBlocked(ctx context.Context, name string) (bool, error) {
	waits, err := w.Waits(ctx)
	return slices.ContainsFunc(waits, func(wait contents.Wait) bool {
		isOfCopy := func(session int) bool { return w.Traffic.Knows(wait.Server, session) }
		if !isOfCopy(wait.Session) {
			return true
		}
		isWaiter := func(other string) bool {
			return (other == name || servicelog.IsCompanion(other)) && w.Traffic.WaitsOn(other, wait.Server, wait.Session)
		}
		copyMayBlock := wait.Blockers == nil || slices.ContainsFunc(wait.Blockers, isOfCopy)
		return copyMayBlock && slices.ContainsFunc(w.Copies.Names(), isWaiter)
	}), err
}

// Works reports whether a worker or a scheduler seems to be in the middle of an item or a tick. calls are the copy's interpreted calls.
func (w *Watcher) Works(ctx context.Context, name string, calls servicelog.Calls, usual learn.Profile) (bool, error) {
	// Ignore a call that repeats much more often than the work needs, because such a call is a poll.
	isWork := func(c *servicelog.Call) bool { return c.Number <= 2*len(usual.Steps)+2 && c.Role != servicelog.Waits }
	last := calls.Where(isWork).ByEffect().Last()
	if last == nil || !w.Copies.Runs(name) || w.Holds(name) {
		return false, nil
	}
	silence := w.Since(last.At())
	isRecent := silence < learn.LongSecond+3*usual.Took
	switch {
	case last.Answered == 0 && !last.Lost:
		blocked, err := w.isBlocked(ctx, name)
		return isRecent && !blocked, err
	case endsWork(last, usual):
		return false, nil
	case silence < 3*learn.Moment+usual.Pause*3/2:
		return true, nil
	}
	return isRecent && (w.Copies.Runnable(name) || w.Traffic.Activity(name, 0).SetsUp), nil
}

// endsWork reports whether c is the call with which the work usually ends. A COMMIT never counts, because all commits look alike.
func endsWork(c *servicelog.Call, usual learn.Profile) bool {
	final := usual.Calls().Last()
	if final == nil || final.Role == servicelog.Commits {
		return false
	}
	return c.Command == final.Command && c.Repeats(final) && c.Number%final.Number == 0
}
