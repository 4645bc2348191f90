package learn

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// ErrGlobalLock means that a program with a load and evidence of work has not shown that it locks each item.
var ErrGlobalLock = errors.New("only one copy works at a time")

// Worker is what the model of a worker knows about its items.
type Worker struct {
	Queue *normalize.Queue // nil for other kinds, and before the first item
	item  normalize.Item   // the first one
	idle  normalize.State
	// effectsStay means that nothing restores the effects, which only the invariant sees.
	effectsStay bool
}

// NoItems is one worker from its start until it has been idle for seconds. The changes are those since Began.
type NoItems struct {
	Run
	Started, Began, Ended int64 // when it was ready, and the time in which it had nothing to do
}

// IsPoll reports whether the worker sent a call, or waited for its reply, while it had nothing to do.
func (o NoItems) IsPoll(c *servicelog.Call) bool {
	return c.Sent >= o.Began || c.Role == servicelog.Waits && c.Answered == 0
}

func (o NoItems) teach(m *Model) error {
	for _, c := range o.Calls.Where(o.IsPoll) {
		m.Polls = append(m.Polls, m.WithRole(*c))
	}
	atStart := m.Interpret(o.Calls).Where(func(c *servicelog.Call) bool { return c.Sent <= o.Started })
	leads := slices.ContainsFunc(slices.Concat(atStart, m.Polls).With(servicelog.Locks), func(c *servicelog.Call) bool { return !c.UntilCommit && atStart.Release(c) == nil })
	if leads && m.config.ByWork() {
		return ErrGlobalLock
	}
	if last := o.Began; len(m.Polls.With(servicelog.Waits)) == 0 {
		for _, c := range append(slices.Clone(m.Polls), &servicelog.Call{Sent: o.Ended}) {
			m.Chance, last = max(m.Chance, time.Duration(c.Sent-last)), c.Sent
		}
	}
	m.Worker.idle = o.State
	m.Filter.LearnTimers(o.State)
	return nil
}

// FirstItem is the trace of the first item. It shows what is the queue, and what is the effect.
type FirstItem struct {
	Trace
	Loaded normalize.Changes   // after the load
	During []normalize.Changes // while each call was held back
}

func (m *Model) itemOf(o FirstItem) normalize.Item {
	item := normalize.Item{Loaded: o.Loaded, During: o.During, End: o.Changes, Time: o.Time}
	if first := m.Interpret(o.Calls).Where(func(c *servicelog.Call) bool { return c.Objects != nil }).First(); first != nil {
		item.Taken, item.Claims = first.Objects, first.Does.Any(fact.Writes)
	}
	for _, c := range m.Polls {
		item.Polled = append(item.Polled, c.Objects...)
	}
	return item
}

func (o FirstItem) teach(m *Model) error {
	m.traces, m.Worker.item = []Trace{o.Trace}, m.itemOf(o)
	states := []normalize.State{o.With(o.Loaded...)}
	for _, stop := range o.Stops {
		states = append(states, stop.State)
	}
	m.Filter.LearnCalls(m.Interpret(o.Calls))
	m.Filter.LearnLocks(states, o.State)
	m.Worker.Queue = m.Filter.LearnQueue(m.Worker.item)
	m.learnRoles(o.Trace)
	m.profileItem(o.Calls)
	m.learnNoise(Items(1, o.Run))
	return nil
}

// SilenceAfter returns how long a copy must be silent before the first item counts as finished. A handler may
// take seconds, so only a call that completes an item with an effect makes that time short.
func (m *Model) SilenceAfter(sofar FirstItem) time.Duration {
	item, trial := m.itemOf(sofar), normalize.NewFilter(m.config.Ignore, m.hide)
	trial.LearnTimers(m.Worker.idle)
	trial.LearnCalls(m.Interpret(sofar.Calls))
	for _, changes := range item.During {
		trial.LearnLocks([]normalize.State{sofar.With(changes...)}, sofar.State)
	}
	queue := trial.LearnQueue(item)
	switch {
	case !trial.HasEffect(item):
		return min(m.config.Timeout/4, 10*LongSecond)
	case slices.ContainsFunc(item.During, func(state normalize.Changes) bool {
		return queue.Finished(state) && trial.HasEffect(normalize.Item{Loaded: state, End: item.End})
	}):
		return 2 * LongSecond
	}
	return LateWork
}

// profileItem makes the profile from the calls with which one copy has finished an item.
func (m *Model) profileItem(calls servicelog.Calls) {
	if first := m.Interpret(calls).First(); first != nil {
		m.profile(Request{Request: servicelog.Request{Sent: first.Sent, Answered: first.Sent}}, calls, first.Sent)
	}
	if m.Lease = cmp.Or(m.config.TTL, m.Requests[0].Lease()); m.Lease > m.LongestLease() {
		m.Lease = 0
	}
}

// Items returns a run as the serial run of some items.
func Items(n int, run Run) Run {
	run.Requests = slices.Repeat([]Request{{Request: servicelog.Request{Answer: servicelog.Answer{Outcome: servicelog.Done}}}}, n)
	return run
}

// Joined is the start of the other copy, which may enter itself in a list of workers.
type Joined struct{ Run }

func (o Joined) teach(m *Model) error {
	m.Filter.LearnTimers(o.State)
	return nil
}

// OneItem is an item that the other copy has finished undisturbed. So the names of the copies in the data count as noise.
type OneItem struct{ Run }

func (o OneItem) teach(m *Model) error {
	m.profileItem(o.Calls)
	m.Worker.Queue.LearnEnd(o.Changes)
	m.serial.unconfirmed = []Run{Items(1, o.Run)}
	m.learnNoise(m.serial.unconfirmed...)
	return nil
}

// SecondItem is the next item after OneItem. A load need not be able to queue one.
type SecondItem struct {
	Run
	Finished bool
	Lead     time.Duration // from the latest load until the copy had begun with its item
}

func (o SecondItem) teach(m *Model) error {
	once := m.serial.unconfirmed[0]
	if m.Repeatable = o.Finished; !o.Finished {
		m.Untested = append(m.Untested, "two items at once, and a later item after a fault, because --load cannot queue a second one: give each item its own id")
	} else {
		m.learnNoise(Items(2, o.Run))
		m.Filter.Learn(o.State, o.State, true) // it has no equal, but it shows which generated values two items share
		m.learnTokens(0)
		if p, calls := &m.Requests[0], m.Interpret(o.Calls); len(m.Filter.Rows(o.State)) >= 2*len(m.Filter.Rows(once.State)) {
			// The second item had as many effects as the first, so the steps that it did not need belong to a timer.
			p.Steps = slices.DeleteFunc(p.Steps, func(s Step) bool { return !slices.ContainsFunc(calls, s.Resembles) })
		}
	}
	m.Chance = max(m.Chance, min(o.Lead, 10*LongSecond))*5/4 + 3*Moment
	if err := m.confirm(once); err != nil {
		return err
	}
	invisible := !m.showsEffect()
	m.Worker.effectsStay = invisible && m.Reset == ""
	if invisible && m.config.Invariant == "" {
		return m.provesNothing("an item", "Let the worker write to {url} or {data.url}, or call {api}")
	}
	return nil
}

// showsEffect reports whether an item changes anything that counts.
func (m *Model) showsEffect() bool { return m.Filter.HasEffect(m.Worker.item) }

// BelongsToItems reports whether a change must be undone before the next story of a worker. What the copies
// keep for themselves stays, such as a leader's lease.
func (m *Model) BelongsToItems(c contents.Change) bool {
	item := m.Worker.item
	if m.Worker.effectsStay && m.Filter.IsQueue(c.Table) && !m.Filter.IsBackground(c.Table) && c.Old != nil { // the ids of items must not begin again
		return false
	}
	ofItem := slices.ContainsFunc(slices.Concat(item.Loaded, item.End), func(other contents.Change) bool {
		return other.Table == c.Table && !normalize.OnlyTimes(other) && !other.Expires
	})
	return ofItem || !m.Filter.IsBackground(c.Table) && !(slices.Contains(item.Polled, c.Table) && (c.Expires || c.Old != nil))
}
