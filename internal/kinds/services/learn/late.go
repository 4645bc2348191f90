package learn

import (
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// LateWorks is what the copies of a service do after they have answered.
type LateWorks struct {
	// Quiet is the silence after which a copy has finished. Lingers means that a copy goes on working after its answer.
	Quiet   time.Duration
	Lingers bool

	last     map[int]*servicelog.Call // by request: the call after its last long pause
	tail     time.Duration            // the silence after which a copy has finished once that call has come
	refusals bool                     // the service makes the late call even after a request that it has refused
}

// learnLateWork takes a request alone, until the copies have been silent for long.
func (m *Model) learnLateWork(run Run) {
	const long = 100 * time.Millisecond
	m.tail = max(m.tail, 2*Moment)
	r, last := run.Requests[0], run.Requests[0].Answered
	for _, c := range m.Interpret(m.learnWork(run)) {
		pause := time.Duration(c.Sent - last)
		if pause <= 0 || pause > long && isUpkeep(c) {
			continue
		}
		if slices.ContainsFunc(run.Calls, func(poll *servicelog.Call) bool { return poll.Background && last < poll.Sent && poll.Sent < c.Sent }) {
			m.Quiet = max(m.Quiet, m.PollInterval(run)*5/4) // the next time, that poll may come later
		}
		if m.Lingers, m.Quiet = true, max(m.Quiet, Moment+pause*3/2); pause > long || m.last[r.Index] == nil {
			m.last[r.Index] = c
		} else {
			m.tail = max(m.tail, Moment+pause*3/2)
		}
		last = c.At()
	}
}

// isUpkeep reports whether a call touches no data. A pool may look after its connections at any time.
func isUpkeep(c *servicelog.Call) bool {
	return c.Objects == nil && !c.Does.Any(fact.Writes|fact.Locks|fact.Unknown)
}

// lateCalls returns how many of some calls are the late work of a request, and how many it has when it is alone.
func (m *Model) lateCalls(i int, calls servicelog.Calls) (now, alone int) {
	isLate := func(c *servicelog.Call) bool { return !c.Background && c.Resembles(m.last[i]) && c.Answered != 0 }
	return len(calls.Where(isLate)), max(1, len(m.serial.firstTries[i].Calls.Where(isLate)))
}

// QuietAfter returns the silence after which some requests are finished, given the calls since the first. That
// silence is short once the late work of each has come.
func (m *Model) QuietAfter(requests []Request, calls servicelog.Calls) time.Duration {
	due := map[int]int{}
	for _, r := range requests {
		if m.last[r.Index] == nil || r.Outcome == servicelog.Refused && len(requests) == 1 {
			return m.Quiet
		} else if r.Outcome != servicelog.Refused || m.refusals {
			due[r.Index]++
		}
	}
	for i, n := range due {
		for other, more := range due {
			if other != i && m.last[other].Resembles(m.last[i]) {
				n += more
			}
		}
		if now, alone := m.lateCalls(i, calls); now < n*alone {
			return m.Quiet
		}
	}
	return min(m.Quiet, m.tail)
}

// learnLateRefusals takes a serial run.
func (m *Model) learnLateRefusals(run Run) {
	if r := run.Requests[len(run.Requests)-1]; r.Outcome == servicelog.Refused && m.last[r.Index] != nil {
		m.refusals = m.refusals || slices.ContainsFunc(m.Interpret(run.Calls), func(c *servicelog.Call) bool { return c.Sent > r.Answered })
	}
}
