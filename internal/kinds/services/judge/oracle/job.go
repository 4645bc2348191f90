package oracle

import (
	"cmp"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// WhyStuck says why s.Later, a run of a job without a rival, has not succeeded. It returns "" if the job has recovered.
func (o *Oracle) WhyStuck(s *Story) string {
	m := o.model
	later := m.Answers.Read(*s.Later)
	r := later.Requests[0]
	calls := m.Interpret(later.Calls).During(r.Request)
	twice := m.Serial(0, 0)
	second := twice.Requests[1]
	// Accept a refusal if a second serial run is refused too. The lock then records that the job is done.
	alwaysRefused := m.Interpret(twice.Calls).During(second.Request).WasDenied()
	switch {
	case r.Reply.Hung:
		return "a later run still waited after " + m.Bound().Round(time.Second).String()
	case r.Status != learn.Succeeded && second.Status == learn.Succeeded:
		return "a later run fails: " + r.Reply.Said
	case calls.WasDenied() && !alwaysRefused:
		return "a later run is refused the lock, and ends with status 0"
	case r.Outcome == servicelog.Done, len(calls.With(servicelog.Locks)) > 0:
		return ""
	}
	// The run has skipped its work. That is right only if the work is done.
	abandoned := isAbandoned(m.Filter.Rows(later.State), m.Serials.Rows(0)) && s.Interrupted && !calls.Wrote()
	if slices.ContainsFunc(later.Changes, m.Filter.IsTaken) || abandoned {
		return "a later run skips its work because the lock is still taken, and ends with status 0"
	}
	return ""
}

// isAbandoned reports whether rows show work that was claimed but not finished, or never begun.
// For example, a status says "running" and the report is missing. finished has the rows of an undisturbed run.
func isAbandoned(rows, finished []servicelog.Row) bool {
	differences := servicelog.Compare(finished, rows)
	undone := slices.ContainsFunc(differences, func(d servicelog.Difference) bool { return len(d.Now) < len(d.Serial) })
	claimed := slices.ContainsFunc(differences, func(d servicelog.Difference) bool { return d.Columns() != nil })
	return undone && (claimed || len(rows) == 0)
}

func (o *Oracle) compileJob(s *Story, l *servicelog.Log) {
	if l.Requests[0].Status != learn.Succeeded {
		o.markUnfinished(s, l)
	}
	if s.Later != nil && l.Recovery != nil {
		l.Recovery.Failure = cmp.Or(o.WhyStuck(s), l.Recovery.Failure)
	}
}

// reviewJob makes a story inconclusive if a run outlasted its lease and failed, and nothing else went wrong.
// A pass would hide a job that fails for another reason.
func (o *Oracle) reviewJob(_ *Story, j *Judgement) error {
	r := j.Overdue()
	if r == nil || j.Recovery == nil || !j.isHarmless() {
		return nil
	}
	j.withdrawChecks()
	j.Remarks = append(j.Remarks, "a run failed after a delay longer than its lease, "+
		"so its story has no verdict (a longer lease avoids that): "+r.Failure)
	return Missed("%s failed after a delay longer than its lease: %s", r.Copy, r.Failure)
}
