package learn

import (
	"fmt"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// Glimpse is one of many snapshots of the data, taken in quick succession while one copy of a scheduler runs.
// Knowledge.Period is set once the snapshots contain enough ticks.
type Glimpse struct{ normalize.State }

func (o Glimpse) teach(m *Model) error {
	const shortest = 150 * time.Millisecond
	complete := m.Ticks.Observe(o.State)
	if !complete {
		return nil
	}
	m.Period = m.Ticks.Period
	m.Chance = m.Ticks.Period
	m.note(m.Ticks.String())
	if m.Period < shortest {
		return Inconclusive("one replica changes the data all the time, so lockcheck cannot tell its ticks apart: " +
			"let it tick every second or two")
	}
	return nil
}

// IsPollAmong returns a predicate for the polls in all, the calls of a scheduler. A poll repeats between the ticks too.
// For example, with a period of 1 s, a call every 200 ms is a poll, and a burst of calls once a second is not.
func (m *Model) IsPollAmong(all servicelog.Calls) func(*servicelog.Call) bool {
	return func(c *servicelog.Call) bool {
		like := all.Where(func(other *servicelog.Call) bool { return other.Resembles(c) && other.Gist() == c.Gist() })
		var covered int64
		for i := 1; i < len(like); i++ {
			if gap := like[i].Sent - like[i-1].Sent; gap < int64(m.Period)*7/10 {
				covered += gap
			}
		}
		return len(like) > normalize.FewestTicks && covered > (like.Last().Sent-like.First().Sent)*2/5
	}
}

// Tick observes one tick of a scheduler with one copy.
type Tick struct{ Run }

func (o Tick) teach(m *Model) error {
	calls := m.Interpret(o.Calls)
	if len(calls) == 0 {
		return Inconclusive("the ticks go around the proxies: give the program only the addresses in the placeholders")
	}
	for _, c := range o.Calls {
		for _, table := range c.Objects {
			m.Ticks.DropLibrary(table)
		}
	}
	o.teachLocks(m, calls)
	o.teachProfile(m)
	o.teachLease(m)
	return nil
}

// teachLocks finds the release and the lease of each lock in calls, and keeps the lock tables out of a tick's effects.
func (o Tick) teachLocks(m *Model, calls servicelog.Calls) {
	for _, lock := range calls.With(servicelog.Locks) {
		release := calls.After(lock).With(servicelog.Writes).Where(lock.Shares).Last()
		if release != nil && release.Does.Any(fact.Deletes) {
			m.roles.learn(o.Calls, release, servicelog.Unlocks, 0)
		}
		m.Lease = max(m.Lease, lock.Lease)
		if !lock.UntilCommit && !lock.Does.Any(fact.Inserts) {
			for _, table := range lock.Written {
				m.Ticks.DropLock(table)
			}
		}
	}
}

func (o Tick) teachProfile(m *Model) {
	p := &m.Requests[0]
	calls := m.Interpret(o.Calls)
	for i, c := range calls {
		c.Name = m.hide(c.Name)
		p.Steps = append(p.Steps, Step{Call: c})
		p.Took = time.Duration(c.At() - calls[0].Sent)
		pause := time.Duration(c.Sent - p.Steps[max(0, i-1)].At())
		p.Pause = min(max(p.Pause, pause), m.Period/4)
	}
}

// teachLease chooses the lease that the stories wait for. A key that is never released and outlives many ticks
// only records that its tick is done, so no story waits for that key.
func (Tick) teachLease(m *Model) {
	releases := m.Requests[0].Calls().With(servicelog.Unlocks)
	switch {
	case m.config.TTL != 0:
		m.Lease = m.config.TTL
	case m.Lease > 5*m.Period && len(releases) == 0:
		line := fmt.Sprintf("a pause of more than %v, after which the key of a tick has expired (--ttl tries it)", m.Lease)
		m.Untested = append(m.Untested, line)
		m.Lease = 0
	}
	m.Lease = min(m.Lease, m.LongestLease())
}
