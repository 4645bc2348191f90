package summary

import (
	"cmp"
	"fmt"
	"net/url"
	"path/filepath"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
)

// Headings of the blocks.
const (
	fixHeading      = "To fix"
	acceptedHeading = "Accepted"
	limitsHeading   = "No lock of this kind prevents"
	untestedHeading = "Not tested"
)

const (
	mostFindings = 20 // the terminal lists this many findings, and the page draws this many diagrams
	mostAlso     = 5
)

// Text returns the end of a suite for a terminal: the notes, the verdict, and the blocks. It
// leaves out a block that is empty. page is the absolute path of the suite's page, or "".
func (s *Summary) Text(page string) string {
	var b strings.Builder
	for _, note := range s.notes() {
		fmt.Fprintln(&b, note)
	}
	if b.Len() > 0 {
		b.WriteString("\n")
	}
	for _, line := range s.Overview().Lines() {
		fmt.Fprintln(&b, line)
	}
	if page != "" {
		fmt.Fprintln(&b, "Page:", reports.Printable((&url.URL{Scheme: "file", Path: page}).String()))
	}
	var lines []string
	for i, f := range s.worstFirst() {
		if i == mostFindings {
			lines = append(lines, fmt.Sprintf("and %d more", len(s.findings)-i))
			break
		}
		if r := f.run; r.Harm() != nil && r.Dir == s.Printed && r.Dir != "" && len(f.more) == 0 {
			lines = append(lines, r.Story().Title+": see above.", "  harm: "+r.Harm().String())
		} else {
			lines = append(lines, f.lines()...)
		}
	}
	return b.String() +
		block(routesHeading, s.routeLines()) +
		block(fixHeading, lines) +
		block(unreachedHeading, s.unreachedLines()) +
		block(acceptedHeading, harmLines(s.accepted)) +
		block(limitsHeading, s.limitSentences()) +
		block(untestedHeading, s.untested())
}

func block(heading string, lines []string) string {
	if len(lines) == 0 {
		return ""
	}
	text := "\n" + heading + "\n"
	for _, line := range lines {
		text += "  " + reports.Printable(line) + "\n"
	}
	return text
}

func (f *finding) lines() []string {
	r := f.run
	head := r.Story().String()
	if r.Status == reports.Violation {
		head = strings.Join(append([]string{head}, f.more...), " Also, ")
	}
	if !r.OfProgram() || r.Status != reports.Violation { // otherwise the headline names the fault
		head = r.Title() + ": " + head
	}
	lines := []string{head}
	add := func(label, text string) {
		if text != "" {
			lines = append(lines, "  "+label+" "+text)
		}
	}
	if r.Coverage != nil { // a total has no report that lists its other reasons
		for _, reason := range f.more {
			add("also:", reason)
		}
	}
	if h := r.Harm(); h != nil {
		add("harm:", h.String())
	}
	if r.OfProgram() {
		add("cause:", r.Story().Reason)
	}
	for _, s := range cmp.Or(r.Diagnosis, &reports.Diagnosis{}).Statements {
		if s.File != "" {
			add(s.Role+":", s.Place())
		}
	}
	add("repair:", r.Story().Advice)
	add("takes:", r.Takes)
	add("at lease:", r.AtLease)
	if r.Seen != nil {
		add("seen in", r.Seen.String())
	}
	if isStory(r) {
		add("moves:", r.Summary)
	}
	if isStory(r) && r.Dir != "" {
		add("saved as", filepath.Join(r.Dir, run.SourceFile))
	}
	add("also in:", f.others())
	add("see", cmp.Or(r.Page, r.Dir))
	return lines
}

// others names the further runs with this finding, or returns "".
func (f *finding) others() string {
	text := strings.Join(f.also[:min(len(f.also), mostAlso)], "; ")
	if len(f.also) > mostAlso {
		text += fmt.Sprintf("; and %d more", len(f.also)-mostAlso)
	}
	return text
}

// isStory reports whether a run is a single generated story, and not the sum of all stories that passed.
func isStory(r *reports.Run) bool {
	return r.Scenario == record.Stories && r.Summary != "" && r.Coverage == nil
}

// nameOf returns a short name for a run: its moves, or else its scenario.
func nameOf(r *reports.Run) string {
	switch {
	case isStory(r):
		return r.Summary
	case r.AtMessage != "":
		return r.Scenario + ", with " + r.AtMessage
	}
	return r.Scenario
}
