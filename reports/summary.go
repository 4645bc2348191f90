package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/sys/logquote"
)

// Headline says in one sentence what happened.
func (r *Run) Headline() string { return Printable(r.Story().String()) }

// Story tells what happened in the run.
func (r *Run) Story() checker.Story {
	s := checker.Story{Title: "Inconclusive", Text: "no reason was given."}
	switch r.Status {
	case Pass:
		return r.passed()
	case Violation:
		if p := r.Primary(); p != nil && r.Diagnosis != nil && (r.OfProgram() || r.ofService()) { // the harm comes before its cause
			s = r.Report().Story(p, r.counts)
			return checker.Story{Title: cmp.Or(r.Diagnosis.Anomaly, s.Title), Text: cmp.Or(r.Diagnosis.Headline, s.Text), Reason: r.Diagnosis.Cause, Advice: r.Diagnosis.Repair}
		} else if p != nil {
			return r.Diagnosis.explain(r.Report().Story(p, r.counts))
		}
		return checker.Story{Title: "Violation", Text: "the run names no violated property."}
	case Error:
		s.Title = "The run failed"
	}
	if len(r.Reasons) > 0 {
		s.Text, _ = logquote.Split(r.Reasons[0])
	}
	return s
}

// passed says what was checked, and names the violations that do not count.
func (r *Run) passed() checker.Story {
	s := checker.Story{Title: "No violation", Text: fmt.Sprintf("%s and %s were checked.", Counted(r.Operations, "operation"), Counted(r.Grants, "grant"))}
	if r.OfProgram() {
		s.Text = r.heldOfProgram()
	}
	if len(r.Gate) > 0 {
		s.Title += " of " + strings.Join(r.Gate, ", ")
	}
	var ignored []string
	for _, p := range r.Ordered() {
		if p.Verdict == checker.Violated {
			ignored = append(ignored, p.Name)
		}
	}
	if len(ignored) > 0 {
		s.Text += " Violated, but not counted: " + strings.Join(ignored, ", ") + "."
	}
	harm := r.Report().Root(func(property string) bool { return property == checker.Fence || property == checker.State })
	if harm == nil {
		return s
	}
	data := r.Report().Story(harm, r.counts)
	if len(r.Gate) > 0 {
		s.Text += " " + data.String()
	} else {
		s.Title, s.Text = data.Title+", but not counted", data.Text+" "+s.Text
	}
	return s
}

// Primary returns the violated property to report first: the one that explains the
// others. It prefers those that count, and returns nil if no property is violated.
func (r *Run) Primary() *checker.Property {
	rep := r.Report()
	root := rep.Root(r.counts)
	if root == nil {
		root = rep.Root(func(string) bool { return true })
	}
	if root == nil {
		return nil
	}
	return r.Properties[root.Name]
}

// Call returns the deciding call of the run's primary violation, such as "release: delete". It returns "" if the run
// did not fail, or no call decides. See checker.Property.Call.
func (r *Run) Call() string {
	p := r.Primary()
	if r.Status != Violation || p == nil || p.Call == checker.NoCall {
		return ""
	}
	return p.Call
}

// counts reports whether a violation of the property counts, and is new.
func (r *Run) counts(property string) bool {
	return r.Counts(property) && !slices.Contains(r.Known, property)
}

// Report returns the checker's report, as given to SetReport.
func (r *Run) Report() *checker.Report {
	rep := &checker.Report{Findings: r.Findings, Assumptions: r.Assumptions, Operations: r.Operations, Grants: r.Grants}
	for _, p := range r.Ordered() {
		rep.Properties = append(rep.Properties, *p)
	}
	return rep
}
