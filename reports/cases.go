package reports

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Outcome is what a run means to the command that started it. For example, `lockcheck
// verify` expects some violations, and `lockcheck run` expects none.
type Outcome string

const (
	Passed  Outcome = "passed"
	Failed  Outcome = "failed"
	Errored Outcome = "errored" // inconclusive, or the environment failed
	Skipped Outcome = "skipped" // not run, because something is not installed
)

// Case is a run in a report for continuous integration.
type Case struct {
	Run     *Run    // nil for what was skipped or not finished, and for a search that kept no run
	Title   string  // title of a case without a run; others use the title of Run
	Outcome Outcome //
	Message string  // one line: what is violated, unexpected or missing
	Text    string  // report with diagram, for a run that did not pass
	Variant string  // what tells the run from others of its scenario, backend and resource, such as a version

	// Group is set for a case that is a part of the test and no run, such as "routes". It is the suite in JUnit.
	Group string
	// Warning gives a skipped case a warning on GitHub. Without it, the case gets a notice, or nothing if it has a Group.
	Warning bool

	defect *Defect // set if the case stands for all findings of a defect
}

// JudgedBy returns the case for a run. It takes the outcome from the run's status.
func JudgedBy(r *Run) Case {
	c := Case{Run: r, Outcome: Passed, Message: r.Outline()}
	switch r.Status {
	case Violation:
		c.Outcome = Failed
		c.Message = r.Headline()
	case Inconclusive, Error:
		c.Outcome = Errored
		c.Message = string(r.Status)
		if len(r.Reasons) > 0 {
			c.Message += ": " + strings.Join(r.Reasons, "; ")
		}
	}
	c.Message = Printable(c.Message)
	return c
}

// name returns the case's name within the list of its scenario.
func (c Case) name() string {
	if c.Run == nil {
		return c.Title
	}
	name := c.Run.Backend
	if c.Run.Resource != "" && !c.Run.OfProgram() {
		name += ", " + c.Run.Resource
	}
	if c.Run.Variant != "" {
		name += ", variant " + Printable(c.Run.Variant)
	}
	if c.Run.Coverage != nil && c.Run.Coverage.Shard != "" {
		name += ", shard " + Printable(c.Run.Coverage.Shard)
	}
	if c.Variant != "" {
		name += ", " + c.Variant
	}
	if c.Run.AtMessage != "" {
		name += ", with " + c.Run.AtMessage
	}
	if h := c.Run.Harm(); h != nil { // findings in different requests may have the same story
		name += ": " + Printable(h.String())
	}
	if call := c.Run.Call(); call != "" {
		name += ", at " + Printable(call)
	}
	if c.Run.Repeat > 1 {
		name += fmt.Sprintf(", repeat %d", c.Run.Repeat)
	}
	return name
}

// title returns the case's full title.
func (c Case) title() string {
	if c.Group != "" {
		return c.Group + ": " + c.Title
	}
	if c.Run == nil {
		return c.Title
	}
	return c.Run.Scenario + " on " + c.name()
}

func (c Case) duration() time.Duration {
	if c.Run == nil {
		return 0
	}
	return c.Run.Duration
}

// countOutcome counts the cases with an outcome.
func countOutcome(cases []Case, o Outcome) int {
	n := 0
	for _, c := range cases {
		if c.Outcome == o {
			n++
		}
	}
	return n
}

// summarizeOutcomes says how many cases had which outcome.
func summarizeOutcomes(cases []Case) string {
	noun := "run"
	if slices.ContainsFunc(cases, func(c Case) bool { return c.Group != "" }) {
		noun = "case"
	}
	parts := []string{Counted(len(cases), noun)}
	for _, o := range []Outcome{Passed, Failed, Errored, Skipped} {
		if n := countOutcome(cases, o); n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, o))
		}
	}
	return parts[0] + ": " + strings.Join(parts[1:], ", ")
}
