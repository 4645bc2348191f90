package learn

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

const (
	// MostRows limits the rows that one request may change, because each story keeps the rows of up to 21 requests.
	MostRows = 20_000
	// MostCalls limits the calls of one request, because a trace reads the data at each call.
	MostCalls = 2_000
	// ManyCalls is the number of calls above which playing all stories of a recorded request costs too much.
	ManyCalls = 30
)

// CheckSize returns an error if the only request of run is too large to be tested.
func (m *Model) CheckSize(run Run) error {
	if calls := len(m.Interpret(run.Calls)); len(run.Changes) > MostRows || calls > MostCalls {
		return Inconclusive("the request %s changes %d rows with %d calls, and the limits are %d and %d: test it with less data",
			m.Requests[run.Requests[0].Index].Title, len(run.Changes), calls, MostRows, MostCalls)
	}
	return nil
}

// Idle observes the copies of a service while they get no request.
type Idle struct{ Run }

func (o Idle) teach(m *Model) error {
	m.Timers.add(o.Calls)
	m.Late.Quiet = max(m.Late.Quiet, Moment)
	m.Filter.LearnTimers(o.State)
	return nil
}

// FirstTry observes a request that runs alone for the first time, until its late and queued work has ended.
type FirstTry struct{ Run }

// firstTries holds the first try of each request. Several parts of a model use these runs as their baseline.
type firstTries struct {
	runs    []Run // by request
	earlier []Run // by request, from before the model began again with new copies
}

func (o FirstTry) teach(m *Model) error {
	own := m.Backlog.learn(o.Run)
	m.Late.learn(o.Run, own)
	stored := slices.ContainsFunc(o.Changes, func(c contents.Change) bool { return c.Server != servicelog.API && !c.Expires })
	dataIsElsewhere := o.Requests[0].Index == 0 && !stored && m.config.Invariant != ""
	if dataIsElsewhere && m.rules.setupMayReset {
		m.Reset = cmp.Or(m.Reset, m.config.Setup)
	}
	m.firstTries.runs = append(m.firstTries.runs, o.Run)
	return nil
}

// InTurn observes each pair of requests one after another, beginning with either copy. Runs has an entry after each request.
type InTurn struct{ Runs []Run }

func (o InTurn) teach(m *Model) error {
	m.Serials.unconfirmed = m.Answers.readAll(o.Runs)
	for _, run := range m.Serials.unconfirmed {
		// The filter keeps each run that it learns from, so repeats of large runs are skipped to save memory.
		// They are still confirmed later.
		isLarge := len(run.Requests) > 2 && len(run.Changes) > MostRows
		if !isLarge || !m.Serials.has(run.Order()...) {
			m.Serials.add(run)
		}
		m.Late.learnRefusal(run)
	}
	for i := range m.Requests {
		m.Serials.add(m.firstTries.runs[i], m.Traces.byRequest[i].Run)
		m.learnTokens(i)
	}
	return nil
}

// Alone observes one request at full speed. It is the last experiment with that request.
type Alone struct{ Run }

func (o Alone) teach(m *Model) error {
	r := o.Requests[0]
	m.Serials.unconfirmed = append(m.Serials.unconfirmed, o.Run)
	m.Backlog.learnAwaited(o.Run)
	m.learnProfile(r, o.Calls, r.Sent)
	if r.Index+1 < len(m.Requests) {
		return nil
	}
	if !m.Late.Lingers {
		m.Late.Quiet = 0
	}
	runs := m.Serials.unconfirmed
	m.Serials.unconfirmed = nil
	if err := m.confirm(runs...); err != nil {
		return err
	}
	for i := range m.Requests {
		m.Requests[i].Rows = m.Serials.Rows(i)
	}
	m.learnResults(runs)
	return m.checkEffects()
}

// checkEffects returns an error if a flaw of some request would be invisible in both the data and the answers.
func (m *Model) checkEffects() error {
	for i, r := range m.Requests {
		if m.Serials.isCheckedByData(i) || m.Serials.isCheckedByAnswer(i) {
			continue
		}
		answer := m.Answers.Quote(m.Serial(i).Requests[0])
		if m.rules.skipsIneffective {
			return Inconclusive("it answers %s, and %w", answer, ErrNoEffect)
		}
		advice := fmt.Sprintf("Choose a request that writes, and give the program {url} or {data.url}. "+
			"If its work comes more than %v after its response, raise --linger", m.config.Lingering())
		return m.provesNothing(fmt.Sprintf("the request %s answers %s, and", r.Title, answer), advice)
	}
	return nil
}
