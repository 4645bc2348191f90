package learn

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// ErrGlobalLock means that a supposed worker seems to have one lock for all its work, instead of one for each item.
var ErrGlobalLock = errors.New("only one replica works at a time")

// NoItems observes one copy of a worker from its start until it has been idle for seconds.
// Run has the changes of the idle time only.
type NoItems struct {
	Run
	Started      int64 // when the copy was ready
	Began, Ended int64 // the bounds of the idle time
}

// IsPoll reports whether the worker sent c, or waited for the reply to c, while it was idle.
func (o NoItems) IsPoll(c *servicelog.Call) bool {
	return c.Sent >= o.Began || (c.Role == servicelog.Waits && c.Answered == 0)
}

func (o NoItems) teach(m *Model) error {
	m.Timers.add(o.Calls.Where(o.IsPoll))
	polls := m.Timers.Polls
	atStart := m.Interpret(o.Calls).Where(func(c *servicelog.Call) bool { return c.Sent <= o.Started })
	isKept := func(lock *servicelog.Call) bool { return !lock.UntilCommit && atStart.Release(lock) == nil }
	isLeader := slices.ContainsFunc(slices.Concat(atStart, polls).With(servicelog.Locks), isKept)
	if isLeader && m.config.ByWork() {
		return ErrGlobalLock
	}
	if len(polls.With(servicelog.Waits)) == 0 {
		m.Chance = max(m.Chance, o.longestGap(polls))
	}
	m.Worker.idle = o.State
	m.Filter.LearnTimers(o.State)
	return nil
}

// longestGap returns the longest part of the idle time without a poll.
func (o NoItems) longestGap(polls servicelog.Calls) time.Duration {
	var longest int64
	last := o.Began
	for _, c := range polls {
		longest = max(longest, c.Sent-last)
		last = c.Sent
	}
	return time.Duration(max(longest, o.Ended-last))
}

// FirstItem is the trace of the first item. The model learns from it which tables are the queue, and which hold the effect.
type FirstItem struct {
	Trace
	Loaded normalize.Changes   // the changes just after the item was queued
	During []normalize.Changes // the changes while each call was held back
}

func (o FirstItem) teach(m *Model) error {
	m.Traces.byRequest = []Trace{o.Trace}
	m.Worker.item = m.Worker.itemOf(o)
	states := []normalize.State{o.With(o.Loaded...)}
	for _, stop := range o.Stops {
		states = append(states, stop.State)
	}
	m.Filter.LearnCalls(m.Interpret(o.Calls))
	m.Filter.LearnLocks(states, o.State)
	m.Worker.Queue = m.Filter.LearnQueue(m.Worker.item)
	m.Traces.learnRoles(o.Trace, m.Worker.Queue != nil)
	m.learnItemProfile(o.Calls)
	m.Serials.add(Items(1, o.Run))
	return nil
}

// learnItemProfile sets the profile and the lease from the calls with which one copy has finished an item.
func (m *Model) learnItemProfile(calls servicelog.Calls) {
	if first := m.Interpret(calls).First(); first != nil {
		item := Request{Request: servicelog.Request{Sent: first.Sent, Answered: first.Sent}}
		m.learnProfile(item, calls, first.Sent)
	}
	m.Lease = cmp.Or(m.config.TTL, m.Requests[0].Lease())
	if m.Lease > m.LongestLease() {
		m.Lease = 0
	}
}

// Items returns run with its requests replaced by n finished items.
func Items(n int, run Run) Run {
	var finished Request
	finished.Outcome = servicelog.Done
	run.Requests = slices.Repeat([]Request{finished}, n)
	return run
}

// Joined observes the start of the other copy, which may register itself in a list of workers.
type Joined struct{ Run }

func (o Joined) teach(m *Model) error {
	m.Filter.LearnTimers(o.State)
	return nil
}

// OneItem observes an undisturbed item on the other copy. Values that name the copy then differ, and count as noise.
type OneItem struct{ Run }

func (o OneItem) teach(m *Model) error {
	m.learnItemProfile(o.Calls)
	m.Worker.Queue.LearnEnd(o.Changes)
	once := Items(1, o.Run)
	m.Serials.unconfirmed = []Run{once}
	m.Serials.add(once)
	return nil
}

// SecondItem observes a further item after [OneItem], without a restore in between.
type SecondItem struct {
	Run
	Finished bool          // false if --load cannot queue a second item
	Lead     time.Duration // the time from the latest load until the copy began to work
}

func (o SecondItem) teach(m *Model) error {
	once := m.Serials.unconfirmed[0]
	m.Repeatable = o.Finished
	if o.Finished {
		o.teachRepetition(m, once)
	} else {
		m.Untested = append(m.Untested, "two items at once, and a later item after a fault, "+
			"because --load cannot queue a second one: give each item its own id")
	}
	m.Chance = max(m.Chance, min(o.Lead, 10*LongSecond))*5/4 + 3*Moment
	if err := m.confirm(once); err != nil {
		return err
	}
	invisible := !m.Worker.ShowsEffect()
	m.Worker.effectsStay = invisible && m.Reset == ""
	if invisible && m.config.Invariant == "" {
		return m.provesNothing("an item", "Let the worker write to {url} or {data.url}, or call {api}")
	}
	return nil
}

// teachRepetition adds the serial run of two items. once is the serial run of one item.
func (o SecondItem) teachRepetition(m *Model, once Run) {
	m.Serials.add(Items(2, o.Run))
	m.Filter.Learn(o.State, o.State, true) // compare the run with itself to find the generated values that two items share
	m.learnTokens(0)
	calls := m.Interpret(o.Calls)
	// Ask the profile, and not the trace's calls. Those include a call that came just after the last stop.
	m.Worker.Untraced = m.Interpret(once.Calls).Where(func(c *servicelog.Call) bool {
		isOfItem := c.Objects != nil && !c.Waited() && slices.ContainsFunc(calls, c.Resembles)
		return isOfItem && !m.Requests[0].Has(c)
	}).First()
	if len(m.Filter.Rows(o.State)) < 2*len(m.Filter.Rows(once.State)) {
		return
	}
	// Drop the steps that the second item did not send. It changed as many rows as the first, so they belong to a timer.
	p := &m.Requests[0]
	p.Steps = slices.DeleteFunc(p.Steps, func(s Step) bool { return !slices.ContainsFunc(calls, s.Resembles) })
}
