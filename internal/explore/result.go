package explore

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/judge/baseline"
	"github.com/lockcheck/lockcheck/reports"
)

// Result is what a test has shown.
type Result struct {
	Findings []*Finding // of generated cases
	Totals   []*Total   // of the searches whose kind concludes
	Answers  []Answer

	// Generated cases that were not reported by themselves.
	Passed int // those that passed, and that no total has
	Alike  int // those that failed like a finding
	// AlikeAs splits Alike by status.
	AlikeAs map[reports.Status]int

	Covered  []string // what searches without a total have tried, a line each
	Untested []string
	Absent   []string // the services of a compose file that should have taken part, and have not started
	Unseen   []string // the hosts that a program has called without a proxy; Untested describes those calls
	Notes    []string
	Doubts   []string // why a pass would prove nothing, although no run says so
	Cut      bool     // a failure ended the test early

	// Only the test of an application sets these.
	TestsFailed bool                              // its own tests have failed, and the user does not allow that
	Scope       *baseline.Scope                   // what a new baseline covers; it has no routes if no story had a verdict
	Rename      func(checker.Harm) []checker.Harm // for baseline.Baseline.Renamed

	Repeated []*reports.Run // runs that other runs may have disturbed; each was replaced by a run made alone
	TooSlow  []*reports.Run // runs that the machine was too slow for; each was replaced by a run with a longer lease

	tolerated []reports.Status
	cases     []*statuses
}

// Answer is the answer to a question about the subject, over all cases.
type Answer struct{ Question, Answer string }

// caseID is the same for the runs of a scenario on a lock, whatever their seeds and added faults.
type caseID struct{ scenario, backend, resource, variant string }

func caseOf(r *reports.Run) caseID { return caseID{r.Scenario, r.Backend, r.Resource, r.Variant} }

// statuses has the statuses that the runs of a case count as.
type statuses struct {
	caseID
	has map[reports.Status]bool
}

func (r *Result) add(id caseID, s reports.Status) {
	i := slices.IndexFunc(r.cases, func(c *statuses) bool { return c.caseID == id })
	if i < 0 {
		i, r.cases = len(r.cases), append(r.cases, &statuses{id, map[reports.Status]bool{}})
	}
	r.cases[i].has[s] = true
}

// Status returns the status of the test: the most severe one among its runs and totals. A tolerated status
// counts only for a case without a verdict. A test that has a doubt, or nothing to show, does not pass.
func (r *Result) Status() reports.Status {
	counts := map[reports.Status]bool{reports.Inconclusive: len(r.Doubts) > 0 || len(r.cases) == 0}
	for _, c := range r.cases {
		for s := range c.has {
			counts[s] = counts[s] || !slices.Contains(r.tolerated, s)
		}
		switch {
		case c.has[reports.Pass] || c.has[reports.Violation]:
		case c.has[reports.Inconclusive]:
			counts[reports.Inconclusive] = true
		default:
			counts[reports.Error] = true
		}
	}
	for _, s := range []reports.Status{reports.Violation, reports.Error, reports.Inconclusive} {
		if counts[s] {
			return s
		}
	}
	return reports.Pass
}

// Report makes a trial count by itself: it gets its folder, and the user gets its run.
func (t *Test) Report(trial *Trial) error {
	if err := trial.Keep(); err != nil {
		return err
	}
	// An expectation can turn the status round: it may ask for a violation.
	status := trial.Run.Status
	switch {
	case t.tolerates(status):
	case trial.OK:
		status = reports.Pass
	case status == reports.Pass:
		status = reports.Violation
	}
	t.Result.add(caseOf(trial.Run), status)
	if t.OnRun != nil {
		t.OnRun(trial)
	}
	return nil
}

// Found reports a trial from [Test.Once] as a finding, and discards what it replaces.
func (t *Test) Found(trial *Trial) error {
	err := t.Report(trial)
	if err == nil {
		t.Result.Findings = append(t.Result.Findings, &Finding{Trial: trial})
	}
	return errors.Join(err, trial.Discard())
}

// DoubtForTime says that the budget was too short for something to get a verdict.
func (t *Test) DoubtForTime(what string) {
	t.Result.Doubts = withName(t.Result.Doubts, fmt.Sprintf("the budget ended before %s had a verdict: %s", what, longerBudget))
}

// noteRetries keeps the first trial that a trial replaces for each reason.
func (t *Test) noteRetries(trial *Trial) (err error) {
	for why, list := range map[Doubt]*[]*reports.Run{Slow: &t.Result.TooSlow, Disturbed: &t.Result.Repeated} {
		if i := slices.IndexFunc(trial.replaces, func(e *Trial) bool { return e.why == why }); i >= 0 {
			first := trial.replaces[i]
			err = errors.Join(err, first.Keep())
			first.Run.History, *list = nil, append(*list, first.Run)
		}
	}
	return err
}

// addOutcome adds a search that has ended to the result.
func (t *Test) addOutcome(o *Outcome, kind Kind) {
	r := &t.Result
	r.Findings, r.Cut = append(r.Findings, o.Findings...), r.Cut || o.Cut
	concludes := kind.Conclude != nil && o.like != nil
	if concludes {
		o.end(kind.Conclude)
		r.Totals = append(r.Totals, o.Total)
	} else {
		r.Doubts = append(r.Doubts, o.Reasons...)
	}
	if !kind.EachRun {
		r.addAlike(o)
	}
	switch {
	case kind.EachRun:
	case !concludes:
		r.Passed += o.Passed()
	case o.Passed() > 0 || len(o.Findings) == 0 || kind.Sample != nil:
		r.add(caseOf(o.like), o.Status())
		if t.OnTotal != nil {
			t.OnTotal(o.Total)
		}
	}
}

// addAlike counts the trials for which a finding stands. A finding need not be a violation: its stories may
// have proved nothing, or ended in an error.
func (r *Result) addAlike(o *Outcome) {
	if r.AlikeAs == nil {
		r.AlikeAs = map[reports.Status]int{}
	}
	left := maps.Clone(o.failedAs)
	for _, f := range o.Findings {
		left[f.Run.Status]--
	}
	for status, n := range left {
		r.AlikeAs[status] += max(0, n)
		r.Alike += max(0, n)
	}
}
