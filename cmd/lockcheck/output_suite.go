package main

import (
	"fmt"
)

// summarizes reports whether the runs end with a summary and get a page together.
func (o *output) summarizes() bool { return !o.asserts && o.many() }

// summarize completes the summary and saves its page. It returns the path of the page, or "".
func (o *output) summarize() string {
	if !o.summarizes() {
		return ""
	}
	s := &o.sum
	s.Purpose, s.Untested, s.Notes = o.safeTo, o.untested(), o.remarks()
	if s.Conclude(o.result); o.answers {
		s.Program = o.runs[0].Scenario
	}
	page, err := s.Save(o.plan.flags.out)
	if err != nil {
		fmt.Fprintf(o.stderr, "the suite has no page: %v\n", err)
	}
	return page
}
