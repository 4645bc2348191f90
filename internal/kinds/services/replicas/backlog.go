package replicas

import (
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// This file lets the companions and the timers of a service do the work that its requests have queued. The traffic parks
// that work at all other times.

func namesOf(copies []*replica) (names []string) {
	for _, r := range copies {
		names = append(names, r.name)
	}
	return names
}

// admitAll lets the copies work as they like, until the next request.
func (s *session) admitAll() { s.traffic.Admit(namesOf(s.copies)...) }

func (s *session) hasParkedWork() bool {
	return slices.ContainsFunc(s.copies, func(r *replica) bool { return s.traffic.Parked(r.name, true) })
}

// shift says how queued work is done.
type shift struct {
	// first is the copy whose timers get the first turn, or nil for whichever asks first.
	first *replica
	// enough reports whether the work may end, although a poll is due. If it is nil, the model's IsServed decides.
	enough func() bool
	// rest waits until the admitted work has come to rest. If it is nil, that is after the usual silence.
	rest func()
	// since is the time before which all queued work is known to be done.
	since int64
	// brief means that the poll may never come, because its worker is held back.
	brief bool
}

// workQuiet returns the silence after which queued work has ended.
func (s *session) workQuiet() time.Duration { return max(s.model.Backlog.WorkQuiet, 2*moment) }

// drain lets the queued work run until no poll finds any more. The timers of the two copies take turns.
func (s *session) drain(how shift) {
	if s.dropEnded(); s.model.Backlog.WorkQuiet == 0 && !s.hasParkedWork() {
		return
	}
	if how.rest == nil {
		how.rest = func() { s.watch.Settle(s.workQuiet()) }
	}
	if how.enough == nil {
		how.enough = func() bool { return s.isServed(how.since) }
	}
	defer s.traffic.Pin()()
	defer s.traffic.Park()
	began, companions, timers := s.traffic.Now(), namesOf(s.copies[2:]), s.copies[:2]
	if how.first != nil && s.model.Backlog.HasTimer(how.first.name) {
		timers = []*replica{how.first}
	}
	for s.traffic.Admit(companions...); !s.failed(); {
		how.rest()
		resumes := s.awaitPausedWork(how.since)
		s.traffic.Park()
		s.traffic.Admit(companions...)
		due := s.model.Backlog.Due(s.callsSince(how.since))
		if s.worksSince(began) {
			timers = s.copies[:2]
		}
		if !resumes && (!s.hasParkedWork() && due == 0 || how.enough()) {
			// A worker may have emptied the queue just now, and still be busy with its item.
			resumes = s.awaitPausedWork(how.since)
			if !resumes {
				return
			}
		}
		patience := 2*due + second
		if how.brief {
			patience = due * 5 / 4
		}
		if s.watch.Since(began) > s.Config.Timeout {
			s.doubt("the queued work has not ended within %v: if it needs longer, raise --timeout", s.Config.Timeout)
		} else if !resumes && !s.awaitPoll(timers, how.since, patience) {
			return
		}
	}
}

// awaitPausedWork waits while a copy is silent in the middle of an item, so that its next call does not count for the next run.
// It reports whether a further call has come. It does not wait while a call is held back, because the hold may cause the silence.
func (s *session) awaitPausedWork(from int64) (resumes bool) {
	since := s.traffic.Now()
	isPaused := func(r *replica) bool {
		return !s.traffic.Parked(r.name, false) && s.model.Backlog.HasItem(s.callsSince(from).Of(r.name)) && r.Runs() &&
			s.watch.Since(s.traffic.Activity(r.name, from).Last) < s.model.Timers.SlowestPoll()
	}
	s.watch.Await(s.model.Timers.SlowestPoll(), func() bool {
		resumes = s.worksSince(since)
		return resumes || slices.ContainsFunc(namesOf(s.copies), s.watch.Holds) || !slices.ContainsFunc(s.copies, isPaused)
	})
	return resumes
}

func (s *session) isServed(since int64) bool {
	return !s.hasParkedWork() && s.model.Backlog.IsServed(s.callsSince(since))
}

// callsSince returns the calls since some time, with the background.
func (s *session) callsSince(since int64) servicelog.Calls {
	return s.traffic.Calls(true).Where(func(c *servicelog.Call) bool { return c.Sent >= since })
}

// worksSince reports whether a copy has sent a call since some time that idle copies do not send.
func (s *session) worksSince(since int64) bool {
	return slices.ContainsFunc(s.traffic.Calls(false), func(c *servicelog.Call) bool { return c.Sent >= since })
}

// awaitPoll waits until one of some copies asks for work, and admits it. It also ends when a companion has found work,
// or when no poll is due any more. It reports whether any of that has happened in time.
func (s *session) awaitPoll(timers []*replica, from int64, limit time.Duration) bool {
	since := s.traffic.Now()
	return s.watch.Await(limit, func() bool {
		if i := slices.IndexFunc(timers, func(r *replica) bool { return s.traffic.Parked(r.name, false) && !s.watch.Holds(r.name) }); i >= 0 {
			s.traffic.Admit(timers[i].name)
			return true
		}
		return s.worksSince(since) || s.model.Backlog.Due(s.callsSince(from)) == 0
	})
}

// dropEnded forgets the parked calls of the copies that have ended.
func (s *session) dropEnded() {
	for _, r := range s.copies {
		if s.traffic.Parked(r.name, false) && !r.Runs() {
			s.fail(s.traffic.Drop(r.name))
		}
	}
}

// finishBacklog ends the work that has begun, so that the data can be restored. No further work begins until unpin is called.
func (s *session) finishBacklog() (unpin func()) {
	unpin = s.traffic.Pin()
	if s.dropEnded(); s.traffic.Park() || s.hasParkedWork() {
		s.admitAll()
		s.watch.Settle(s.workQuiet())
		s.traffic.Park()
	}
	return unpin
}

// runDeferred makes the serial runs in which requests come before the queued work of earlier ones. Longer runs are needed
// only if that matters for two requests.
func (s *session) runDeferred() {
	for _, order := range s.model.Deferrals.Orders() {
		switch {
		case len(order) == 2:
			if s.deferring(order, 2); s.model.Deferrals.Matters(order) {
				s.deferring(order, 2) // the repeat shows which values are generated
			}
		case !s.model.Deferrals.Matters(order):
		case len(order) == 3: // the retry after a fault may follow the work
			s.deferring(order, 2)
			fallthrough
		default:
			s.deferring(order, len(order))
		}
	}
}

// deferring sends some requests in turn, and parks their work until the first of them have their answers.
func (s *session) deferring(order []int, waiting int) {
	if s.restore(everything); s.failed() {
		return
	}
	o, since := learn.Deferred{Waiting: waiting}, int64(0)
	var flights []*flight
	for n, i := range order {
		to := s.copies[n%2]
		if s.model.Memory.Fresh {
			to = s.a
		}
		s.endLeases()
		flights = append(flights, s.await(s.dispatch(i, s.sender.requests[i], to), s.Config.Timeout))
		if s.driver.(asker).checkAlone(flights[n], n+1); n+1 == waiting {
			o.Queued = s.state()
		}
		if n+1 >= waiting {
			s.drain(shift{since: since})
			since = s.traffic.Now()
		}
	}
	o.Run = s.snapshot(flights...)
	s.learn(o)
}

// reachWork lets the queued work run until a call of a copy is held back.
func (t *story) reachWork(holder *replica) {
	t.holdsWork = true
	t.drain(shift{
		first:  t.a,
		enough: func() bool { return t.watch.Holds(holder.name) },
		rest:   func() { t.watch.SettleOrHold(t.workQuiet(), holder.name) },
	})
}

// letWork gives the queued work one turn while a call is held back. The timers of the first copy get none.
func (t *story) letWork() {
	worker := append(t.model.Steps().Companions(), Second)[0]
	t.Incidents = append(t.Incidents, servicelog.Incident{Time: t.traffic.Now(), Copy: worker, Kind: servicelog.WorkRuns})
	since := t.traffic.Now()
	t.drain(shift{first: t.b, enough: func() bool { return t.worksSince(since) }, brief: t.holder != nil})
}

// finishWork lets the queued work of a story run. A story whose data is complete need not wait for a further poll.
func (t *story) finishWork() {
	t.drain(shift{enough: func() bool {
		if !t.model.Backlog.AwaitsPolls() || !t.isServed(0) {
			return false
		}
		sofar := t.Story
		sofar.Run = t.snapshot(t.flights...)
		for i := range sofar.Requests {
			sofar.Requests[i].Ended = max(sofar.Requests[i].Ended, t.traffic.Now())
		}
		return !t.failed() && t.oracle.IsDrained(&sofar)
	}})
}
