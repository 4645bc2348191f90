package learn

import (
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// Late knows the calls that a service sends after it has answered, and so how long to wait before reading the data.
type Late struct {
	Quiet   time.Duration // the silence after which a copy counts as finished
	Lingers bool          // a copy goes on working after its answer

	// markers has each request's marker: the late call after which no long pause follows.
	markers       map[int]*servicelog.Call
	tail          time.Duration // the shorter silence that is enough once the marker has come
	afterRefusals bool          // the service sends late calls even for a request that it has refused

	roles      roles
	firstTries *firstTries
	timers     *Timers
}

// learn measures the pauses after the answer of a first try. own has the calls of run, without the queued work.
func (l *Late) learn(run Run, own servicelog.Calls) {
	const long = 100 * time.Millisecond
	l.tail = max(l.tail, 2*Moment)
	r := run.Requests[0]
	last := r.Answered
	for _, c := range l.roles.interpret(own) {
		pause := time.Duration(c.Sent - last)
		if pause <= 0 || (pause > long && isUpkeep(c)) {
			continue
		}
		pollsInPause := func(poll *servicelog.Call) bool { return poll.Background && last < poll.Sent && poll.Sent < c.Sent }
		if slices.ContainsFunc(run.Calls, pollsInPause) { // allow a whole interval, because c may depend on that poll
			l.Quiet = max(l.Quiet, l.timers.PollInterval(run)*5/4)
		}
		l.Lingers = true
		l.Quiet = max(l.Quiet, withSlack(pause))
		if pause > long || l.markers[r.Index] == nil {
			l.markers[r.Index] = c
		} else {
			l.tail = max(l.tail, withSlack(pause))
		}
		last = c.At()
	}
}

// withSlack returns how long to wait for a call that once came after pause.
func withSlack(pause time.Duration) time.Duration { return Moment + pause*3/2 }

// isUpkeep reports whether c touches no data. A connection pool may send such a call, like a ping, at any time.
func isUpkeep(c *servicelog.Call) bool {
	return c.Objects == nil && !c.Does.Any(fact.Writes|fact.Locks|fact.Unknown)
}

// learnRefusal notes whether the serial run ends with a refused request that still sends late calls.
func (l *Late) learnRefusal(run Run) {
	r := run.Requests[len(run.Requests)-1]
	if l.afterRefusals || r.Outcome != servicelog.Refused || l.markers[r.Index] == nil {
		return
	}
	isLate := func(c *servicelog.Call) bool { return c.Sent > r.Answered }
	l.afterRefusals = slices.ContainsFunc(l.roles.interpret(run.Calls), isLate)
}

// QuietAfter returns the silence after which requests count as finished. calls has the calls since the first request.
// The silence is short once the expected late calls have come. For example, if a request writes an audit row one second
// after its answer, two such requests need no further second once both rows are written.
func (l *Late) QuietAfter(requests []Request, calls servicelog.Calls) time.Duration {
	due := map[int]int{} // by index: how many requests should send the marker
	for _, r := range requests {
		refused := r.Outcome == servicelog.Refused
		if l.markers[r.Index] == nil || (refused && len(requests) == 1) {
			return l.Quiet
		}
		if !refused || l.afterRefusals {
			due[r.Index]++
		}
	}
	for i, senders := range due {
		for other, more := range due {
			if other != i && l.markers[other].Resembles(l.markers[i]) {
				senders += more
			}
		}
		perSender := max(1, l.countMarkers(i, l.firstTries.runs[i].Calls))
		if l.countMarkers(i, calls) < senders*perSender {
			return l.Quiet
		}
	}
	return min(l.Quiet, l.tail)
}

// countMarkers returns how many answered calls resemble the marker of request.
func (l *Late) countMarkers(request int, calls servicelog.Calls) int {
	isMarker := func(c *servicelog.Call) bool {
		return !c.Background && c.Resembles(l.markers[request]) && c.Answered != 0
	}
	return len(calls.Where(isMarker))
}
