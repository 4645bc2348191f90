package main

import (
	"fmt"
	"strings"

	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/present/summary"
	"github.com/lockcheck/lockcheck/reports"
)

// summarizes reports whether the runs end with a summary and get a page together.
func (o *output) summarizes() bool { return !o.asserts && (o.many() || o.testsProgram()) }

// summarize completes the summary and saves its page. It returns the path of the page, or "".
func (o *output) summarize() string {
	if !o.summarizes() {
		return ""
	}
	s := &o.sum
	s.Status, s.Purpose, s.Untested = verdict.Suite(o.runs, o.gate.allowInconclusive), o.safeTo, o.untested()
	s.Count(reports.Pass, o.suite.Passed)
	s.Count(reports.Violation, o.suite.Alike)
	if o.hasSingleFaults() && !o.Cut {
		s.Notes = strings.Split(o.suite.Covered(), "\n")
	}
	s.Coverage = o.suite.Coverage
	for _, c := range s.Coverage {
		s.Notes = append(s.Notes, strings.Split(c.String(), "\n")...)
	}
	s.Notes = append(s.Notes, o.remarks()...)
	if o.testsProgram() {
		s.Program = o.runs[0].Scenario
		for _, a := range o.suite.Program.Answers {
			s.Answers = append(s.Answers, summary.Answer(a))
		}
	}
	page, err := s.Save(o.plan.flags.out)
	if err != nil {
		fmt.Fprintf(o.stderr, "the suite has no page: %v\n", err)
	}
	return page
}
