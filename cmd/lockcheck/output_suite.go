package main

import (
	"cmp"
	"fmt"

	"github.com/lockcheck/lockcheck/reports"
)

// summarizes reports whether the runs end with a summary and get a page together.
func (o *output) summarizes() bool { return !o.asserts && o.many() }

// conclude completes the summary, which then decides the headline and the exit status. There must be a run.
func (o *output) conclude() {
	s := &o.sum
	s.Strict = o.gate.strict
	s.Library = o.plan.flags.library
	s.Terminal = o.reportOptions()
	s.Purpose, s.Untested, s.Notes = o.safeTo, o.untested(), o.remarks()
	s.Conclude(o.result)
	if o.answers {
		s.Program = o.runs[0].Scenario
		o.shown = cmp.Or(s.FirstDefect(), o.shown)
	}
}

// warnOfPartialBaseline says what the test of a new baseline has missed, if anything.
func (o *output) warnOfPartialBaseline() {
	missing := append(o.sum.Missing(), skippedLines(o.plan.missing)...)
	if len(missing) == 0 {
		return
	}
	file := reports.Printable(o.gate.writeBaseline)
	fmt.Fprintf(o.stderr, "warning: the baseline %s comes from a partial test, so it may lack findings:\n", file)
	for _, line := range missing {
		fmt.Fprintln(o.stderr, "  -", reports.Printable(line))
	}
}

// savePage saves the page of the summary, and returns its path, or "".
func (o *output) savePage() string {
	if !o.summarizes() {
		return ""
	}
	page, err := o.sum.Save(o.plan.flags.out)
	if err != nil {
		fmt.Fprintf(o.stderr, "the suite has no page: %v\n", err)
	}
	return page
}
