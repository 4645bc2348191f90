package learn

import (
	"cmp"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// MostRuns is the largest number of runs of a job in one story.
const MostRuns = 4

// FirstRun is a job alone for the first time. The keys that it locks and leaves to expire count as leases.
// Otherwise the time between two runs would decide what the second one does.
type FirstRun struct{ Run }

func (o FirstRun) teach(m *Model) error {
	m.learnLeases(o.Run)
	m.learnNoise(m.read(o.Run))
	return nil
}

// RunsInTurn is MostRuns runs of a job one after another, and then two that begin with the first copy. It has the state after each run.
type RunsInTurn struct{ Many, Two []Run }

func (o RunsInTurn) teach(m *Model) error {
	all, alone := m.readAll(slices.Concat(o.Many, o.Two)), o.Two[0]
	// The start of a process is no pause.
	m.profile(alone.Requests[0], alone.Calls, cmp.Or(alone.Calls.First(), &servicelog.Call{Sent: alone.Requests[0].Sent}).Sent)
	m.learnNoise(append(all, all[0].with(m.traces[0].State))...)
	m.learnTokens(0)
	return m.confirm(all...)
}

// Advanced is a job after all sequences have been moved, and then after each of its counters. A run that is refused or
// rolled back may use up their numbers, so the values that change then are generated.
type Advanced struct {
	Run
	Shifted []Shifted
}

func (o Advanced) teach(m *Model) error {
	m.Filter.Learn(m.Serial(0).State, o.State, true)
	m.learnCounters(m.Serial(0), o.Shifted)
	return nil
}

func (m *Model) finishJob() error {
	if len(m.rowsOf(0)) == 0 && m.config.Invariant == "" {
		return doubt("a run changes nothing that lockcheck compares. Give it work with --setup; for data in other stores, add --invariant")
	}
	if servicelog.Compare(m.rowsOf(0), m.rowsOf(0, 0)) != nil {
		m.notes = append(m.notes, "a second run in turn repeats the work, so that counts as right. If the job must work once when two machines start it, check that with --invariant")
	}
	return nil
}

func (m *Model) answerOfRun(r *Request, all servicelog.Calls) {
	r.Answer, r.Failure = servicelog.Answer{Outcome: servicelog.Refused, Status: cmp.Or(r.Reply.Exit, Succeeded)}, ""
	switch {
	case r.Reply.Exit == "" && m.didTheWork(0, all.During(r.Request)):
		r.Outcome = servicelog.Done
	case r.Reply.Exit == "":
	case m.wasRefused(r, all):
		r.Status += " (refused)"
	case r.Lonely:
		r.Outcome = servicelog.Unknown
	default:
		r.Outcome, r.Failure = servicelog.Unknown, r.Reply.Said
	}
}

// didTheWork reports whether a run has made all writes of an undisturbed one. Exit status 0 does not tell that,
// because most jobs also end with it when they skip their work.
func (m *Model) didTheWork(i int, calls servicelog.Calls) bool {
	alone := m.Requests[i].Calls()
	effective := calls.Where(func(c *servicelog.Call) bool {
		return !c.HadNoEffect() || slices.ContainsFunc(alone, func(usual *servicelog.Call) bool { return usual.Command == c.Command && usual.Gist() == c.Gist() })
	})
	return alone == nil || covers(effective, alone) && (len(alone.With(servicelog.Writes)) > 0 || len(calls.With(servicelog.Locks)) > 0)
}

// wasRefused reports whether a run has failed because it did not get the lock.
func (m *Model) wasRefused(r *Request, all servicelog.Calls) bool {
	calls := all.During(r.Request)
	if m.isNamedRefusal(r.Reply.Said) || calls.WasDenied() {
		return true
	}
	if lock, _ := m.config.Servers(); len(lock) == 0 && len(calls) == 0 { // the wire does not show a lock on a file
		return true
	}
	if failed := calls.Where(func(c *servicelog.Call) bool { return c.Failed && !m.failsAlone(c) }).First(); failed != nil {
		return failed.ServerError() == servicelog.LockNotAvailable
	}
	lastWrite := calls.With(servicelog.Writes).Last()
	rivalHolds := slices.ContainsFunc(all.Holds(), func(h servicelog.Hold) bool { return h.Copy != r.Copy && h.From <= r.Answered })
	return lastWrite != nil && lastWrite.HadNoEffect() || !calls.Wrote() && rivalHolds && len(calls.With(servicelog.Unlocks)) == 0
}

// failsAlone reports whether an undisturbed run gets an error for such a call too, or tries it in another form.
func (m *Model) failsAlone(c *servicelog.Call) bool {
	return c.LacksScript() || slices.ContainsFunc(m.Requests[0].Steps, func(step Step) bool { return step.Failed && step.Command == c.Command })
}

// FailedAfterLease reports whether a run outlasted its lease, took longer than usual, and failed.
// The result is false if the run hung or was refused the lock. calls must be interpreted.
func (m *Model) FailedAfterLease(r Request, calls servicelog.Calls) bool {
	usual := m.Requests[0]
	late := usual.Lease() > 0 && time.Duration(r.Answered-r.Sent) > max(usual.Lease(), usual.Took)
	return late && r.Status != Succeeded && !r.Reply.Hung && !calls.During(r.Request).WasDenied()
}

// WhyStuck says why the story's later run has not succeeded, although it had no rival. Otherwise it returns "".
func (m *Model) WhyStuck(s *Story) string {
	later, second := m.read(*s.Later), m.Serial(0, 0)
	r, calls := later.Requests[0], m.Interpret(later.Calls).During(later.Requests[0].Request)
	// If even a second serial run is refused the lock, the lock records that the job is done.
	alwaysRefused := m.Interpret(second.Calls).During(second.Requests[1].Request).WasDenied()
	switch {
	case r.Reply.Hung:
		return "a later run still waited after " + m.Bound().Round(time.Second).String()
	case r.Status != Succeeded && second.Requests[1].Status == Succeeded:
		return "a later run fails: " + r.Reply.Said
	case calls.WasDenied() && !alwaysRefused:
		return "a later run is refused the lock, and ends with status 0"
	case r.Outcome == servicelog.Done, len(calls.With(servicelog.Locks)) > 0:
		return ""
	}
	// The run has skipped its work. That is right only if the work is done.
	rows := m.Filter.Rows(later.State)
	differences := servicelog.Compare(m.rowsOf(0), rows)
	undone := slices.ContainsFunc(differences, func(d servicelog.Difference) bool { return len(d.Now) < len(d.Serial) })
	claimed := slices.ContainsFunc(differences, func(d servicelog.Difference) bool { return d.Columns() != nil })
	if slices.ContainsFunc(later.Changes, m.Filter.IsTaken) || undone && (claimed || len(rows) == 0) && s.Interrupted && !calls.Wrote() {
		return "a later run skips its work because the lock is still taken, and ends with status 0"
	}
	return ""
}

func (m *Model) compileJob(s *Story, l *servicelog.Log) {
	if l.Requests[0].Status != Succeeded {
		m.markUnfinished(s, l)
	}
	if s.Later != nil && l.Recovery != nil {
		l.Recovery.Failure = cmp.Or(m.WhyStuck(s), l.Recovery.Failure)
	}
}

// reviewJob makes a story inconclusive if a run outlasted its lease and failed, and nothing else went wrong.
// A pass would hide a job that fails for another reason.
func (m *Model) reviewJob(_ *Story, j *Judgement) error {
	r := j.Overdue()
	if r == nil || j.Recovery == nil || !j.isHarmless() {
		return nil
	}
	j.Read, j.Recovery = nil, nil
	j.Remarks = append(j.Remarks, "a run failed after a delay longer than its lease, so its story has no verdict (a longer lease avoids that): "+r.Failure)
	return Missed("%s failed after a delay longer than its lease: %s", r.Copy, r.Failure)
}
