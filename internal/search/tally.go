package search

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/reports"
)

// tally adds up generated stories.
type tally struct {
	reports.Coverage
	sum     *reports.Run    // of the stories that passed
	crowded bool            // see verdict.Crowded
	gate    *moves.Coverage // of the plan before it was extended; nil until then

	unexamined bool // the time was over before an unconfirmed violation had been played again
}

// begin creates the run that sums up all stories, with the settings of r. Later calls do nothing.
func (t *tally) begin(r *reports.Run) {
	if t.sum == nil {
		t.sum = &reports.Run{
			Schema: r.Schema, Scenario: r.Scenario, Backend: r.Backend, Resource: r.Resource, Runtime: r.Runtime, TTL: r.TTL, Seed: r.Seed, Repeat: r.Repeat,
			Status: reports.Pass, Gate: r.Gate, Versions: r.Versions, Properties: map[string]*checker.Property{},
		}
	}
}

// add counts a story that passed, or that has only known flaws.
func (t *tally) add(r *reports.Run) {
	t.begin(r)
	sum := t.sum
	t.crowded = t.crowded || verdict.Crowded(r.History)
	sum.Operations, sum.Grants = sum.Operations+r.Operations, sum.Grants+r.Grants
	sum.Faults, sum.GrantsUnderFault = sum.Faults+r.Faults, sum.GrantsUnderFault+r.GrantsUnderFault
	ranks := []checker.Verdict{checker.NotApplicable, checker.Held, checker.Violated}
	for name, p := range r.Properties {
		if slices.Index(ranks, p.Verdict) > slices.Index(ranks, sum.Verdict(name)) {
			sum.Properties[name] = &checker.Property{Name: name, Convention: p.Convention, Verdict: p.Verdict, Why: p.Why, Cause: p.Cause}
		}
		switch {
		case p.Verdict != checker.Violated:
		case r.Counts(name):
			sum.Known = withName(sum.Known, name)
		default:
			sum.Excused = withName(sum.Excused, name)
		}
	}
	if i := slices.IndexFunc(r.Findings, func(f checker.Finding) bool { return f.Code == checker.LateRelease }); i >= 0 && sum.Findings == nil {
		sum.Findings = []checker.Finding{{Code: checker.LateRelease, Why: r.Findings[i].Why}}
	}
	t.note(r)
}

// fail counts a story that failed.
func (t *tally) fail(r *reports.Run) {
	t.Failed++
	t.note(r)
}

// note adds the flaws of a story to the list of violations.
func (t *tally) note(r *reports.Run) {
	for _, p := range verdict.Flaws(r) {
		t.Violations = withName(t.Violations, p.Identity())
	}
}

// addUnconfirmed counts a story that failed, and did not fail again on new processes.
func (t *tally) addUnconfirmed(r *reports.Run) {
	if r.Status != reports.Violation {
		t.Unproved++
		return
	}
	t.Unconfirmed++
	t.Doubt = cmp.Or(t.Doubt, r.Primary().Why)
}

func withName(names []string, name string) []string {
	if at, found := slices.BinarySearch(names, name); !found {
		return slices.Insert(names, at, name)
	}
	return names
}

// coverage returns the coverage of the gate's plan, and what went beyond it.
func (t *tally) coverage(lock moves.Lock, plan moves.Coverage) *reports.Coverage {
	c := t.Coverage
	if t.gate != nil {
		c.Beyond, plan = plan.Covered-t.gate.Covered, *t.gate
	}
	c.Planned, c.Covered, c.Unreachable, c.Missing, c.Assumed = plan.Planned, plan.Covered, plan.Unreachable, plan.Missing, lock.Assumed
	c.Grid = plan.Grid
	return &c
}

// summary returns the run that stands for all stories that passed, or nil if none was played.
func (t *tally) summary(lock moves.Lock, c *reports.Coverage, took time.Duration) *reports.Run {
	if t.sum == nil {
		return nil
	}
	r := t.sum
	switch {
	case t.unexamined:
		r.Reasons = []string{"a story showed a violation that a slow machine may explain, and the budget left no time to find out: use a longer --budget"}
	case c.Passed() == 0:
		r.Reasons = []string{"no story proved anything"}
	case !t.crowded && (lock.Permits > 1 || slices.Contains(lock.Can, client.CanShare)):
		r.Reasons = []string{"the lock never had as many holders at once as it declares that it allows"}
	}
	if len(r.Reasons) > 0 {
		r.Status = reports.Inconclusive
	}
	r.Coverage, r.Duration, r.Summary = c, took, "Generated stories"
	r.Excused = slices.DeleteFunc(r.Excused, func(name string) bool { return slices.Contains(r.Known, name) })
	if names := undeclared(lock); len(names) > 0 {
		r.Skipped = append(r.Skipped, "the capabilities "+strings.Join(names, ", ")+" (the client does not declare them)")
	}
	if names := lock.Unavailable(); len(names) > 0 {
		r.Skipped = append(r.Skipped, "the moves "+strings.Join(names, ", ")+" (not available here)")
	}
	return r
}
