package learn

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// Glimpse is one of the states, soon after one another, of a scheduler with one copy. Knowledge.Period is set
// when there have been enough.
type Glimpse struct{ normalize.State }

func (o Glimpse) teach(m *Model) error {
	const shortest = 150 * time.Millisecond
	if !m.Ticks.Observe(o.State) {
		return nil
	}
	if m.Period, m.Chance, m.notes = m.Ticks.Period, m.Ticks.Period, append(m.notes, m.Ticks.String()); m.Period < shortest {
		return doubt("one copy changes the data all the time, so lockcheck cannot tell its ticks apart: let it tick every second or two")
	}
	return nil
}

// IsPollAmong returns a function that reports whether calls like one come all through a period, and not only with its tick.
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

// Tick is one tick of a scheduler with one copy.
type Tick struct{ Run }

func (o Tick) teach(m *Model) error {
	calls, p := m.Interpret(o.Calls), &m.Requests[0]
	if len(calls) == 0 {
		return doubt("the ticks go around the proxies: give the program only the addresses in the placeholders")
	}
	for _, c := range o.Calls {
		for _, table := range c.Objects {
			m.Ticks.DropLibrary(table)
		}
	}
	for _, lock := range calls.With(servicelog.Locks) {
		if release := calls.After(lock).With(servicelog.Writes).Where(lock.Shares).Last(); release != nil && release.Does.Any(fact.Deletes) {
			m.roles.learn(o.Calls, release, servicelog.Unlocks, 0)
		}
		m.Lease = max(m.Lease, lock.Lease)
		if !lock.UntilCommit && !lock.Does.Any(fact.Inserts) {
			for _, table := range lock.Written {
				m.Ticks.DropLock(table)
			}
		}
	}
	for i, c := range m.Interpret(o.Calls) {
		c.Name = m.hide(c.Name)
		p.Steps, p.Took = append(p.Steps, Step{Call: c}), time.Duration(c.At()-calls[0].Sent)
		p.Pause = min(max(p.Pause, time.Duration(c.Sent-p.Steps[max(0, i-1)].At())), m.Period/4)
	}
	// A key that outlives many ticks records that its tick is done. No story waits that long.
	if m.Lease = cmp.Or(m.config.TTL, m.Lease); m.config.TTL == 0 && m.Lease > 5*m.Period && len(p.Calls().With(servicelog.Unlocks)) == 0 {
		m.Untested, m.Lease = append(m.Untested, fmt.Sprintf("a pause of more than %v, after which the key of a tick has expired (--ttl tries it)", m.Lease)), 0
	}
	m.Lease = min(m.Lease, m.LongestLease())
	return nil
}

// compileScheduler replaces the rows by the effects that have occurred too often for the time of the story.
func (m *Model) compileScheduler(s *Story, l *servicelog.Log) {
	// A new leader with a timer of its own may tick at once. The copies of other schedulers agree on each tick.
	spare, steps := 0, m.Steps()
	if l.Fault() != "" && len(steps.With(servicelog.Locks, servicelog.Reads)) == 0 && !steps[0].Polled {
		spare = 1
	}
	one := servicelog.Serial{Order: []int{0}, Answers: []servicelog.Answer{{Outcome: servicelog.Done}}}
	one.Rows, l.Rows = m.Ticks.Rows(s.Changes, s.Span, spare)
	l.Serial = slices.Concat(l.Serial, []servicelog.Serial{one})
}

func (m *Model) reviewScheduler(s *Story, j *Judgement) error {
	if s.Alone && j.Rows != nil {
		j.Read, j.Recovery = nil, nil
		return doubt("the ticks of one copy are not regular: %s", servicelog.Compare(j.Serial[1].Rows, j.Rows)[0])
	}
	return m.reviewDaemon(s, j)
}
