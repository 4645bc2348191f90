package learn

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// MostRuns is the largest number of runs of a job in one story.
const MostRuns = 4

// FirstRun observes the first run of a job. The keys that the job locks and leaves to expire count as leases.
// Otherwise the time between two runs would decide what the second run does.
type FirstRun struct{ Run }

func (o FirstRun) teach(m *Model) error {
	m.learnLeases(o.Run)
	m.Serials.add(m.Answers.Read(o.Run))
	return nil
}

// RunsInTurn observes two series of serial runs of a job. Each list has the state after each run.
type RunsInTurn struct {
	Many []Run // a series of MostRuns runs
	Two  []Run // a series of two runs, which begins with the first copy
}

func (o RunsInTurn) teach(m *Model) error {
	all := m.Answers.readAll(slices.Concat(o.Many, o.Two))
	alone := o.Two[0]
	from := alone.Requests[0].Sent
	if first := alone.Calls.First(); first != nil { // the start-up of the process does not count as a pause
		from = first.Sent
	}
	m.learnProfile(alone.Requests[0], alone.Calls, from)
	traced := all[0]
	traced.State = m.Traces.byRequest[0].State
	m.Serials.add(all...)
	m.Serials.add(traced)
	m.learnTokens(0)
	return m.confirm(all...)
}

// Advanced observes a job after lockcheck has advanced all sequences, and once more for each shifted counter.
// The values that change count as generated, because a refused or rolled-back run may use up numbers too.
type Advanced struct {
	Run
	Shifted []Shifted
}

func (o Advanced) teach(m *Model) error {
	m.Filter.Learn(m.Serial(0).State, o.State, true)
	m.learnCounters(m.Serial(0), o.Shifted)
	return nil
}

// finishJob returns an error if a run has no visible effect. It adds a note if a second run repeats the work.
func finishJob(m *Model) error {
	if !m.Serials.isCheckedByData(0) {
		return Inconclusive("a run changes nothing that lockcheck compares. " +
			"Give it work with --setup; for data in other stores, add --invariant")
	}
	if servicelog.Compare(m.Serials.Rows(0), m.Serials.Rows(0, 0)) != nil {
		m.note("a second run in turn repeats the work, so that counts as right. " +
			"If the job must work once when two machines start it, check that with --invariant")
	}
	return nil
}
