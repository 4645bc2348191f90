package summary

import (
	"cmp"
	"fmt"
	"net/url"
	"path/filepath"
	"slices"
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
// A verdict with defects comes last, with their list, because the end is what a terminal still shows.
func (s *Summary) Text(page string) string {
	notes := joinLines(s.notes()...)
	if page != "" {
		page = joinLines("Page: " + reports.Printable((&url.URL{Scheme: "file", Path: page}).String()))
	}
	overview := s.Overview()
	defects := s.defects()
	if defects == nil {
		return paragraphs(notes, joinLines(overview.Lines()...)+page, s.blocks())
	}
	return paragraphs(notes+joinLines(s.scope()...), s.blocks(), joinLines(overview.Lines()[0]), reports.DefectList(defects, s.Terminal), page)
}

// scope says what the test of an application has covered, a line for each part. It is empty for any other test.
func (s *Summary) scope() []string {
	if reach := s.reach(); reach != "" {
		return slices.Insert(s.recording(), 0, reach)
	}
	return s.recording()
}

// reach says how many routes and races of an application were reached. It is "" if the headline says that.
func (s *Summary) reach() string {
	if s.defects() == nil {
		return ""
	}
	routes, _ := s.routesTested()
	return routes
}

// recording returns the counts of an application's requests, and its phases.
func (s *Summary) recording() []string {
	c, _ := s.application()
	return reports.Overview{Recorded: c.Recorded, Phases: c.Phases}.Lines()
}

func (s *Summary) blocks() string {
	var routes []string
	if !s.OnlyLists() {
		routes = s.routeLines()
	}
	return Departures(s.Library) +
		block(routesHeading, routes) +
		block(variantsHeading, s.variantLines()) +
		block(fixHeading, s.fixLines()) +
		block(unreachedHeading, s.unreachedLines()) +
		block(acceptedHeading, harmLines(s.accepted)) +
		block(limitsHeading, s.limitSentences()) +
		block(untestedHeading, s.untested())
}

func (s *Summary) fixLines() (all []string) {
	entries := s.entries()
	if s.OnlyLists() {
		entries = entries[len(s.defects()):]
	}
	for i, e := range entries {
		switch {
		case e.defect == nil && i >= mostFindings:
			return append(all, fmt.Sprintf("and %d more", len(entries)-i))
		case e.defect == nil:
			all = append(all, e.lines()...)
			all = append(all, s.catalogueLines(e.finding)...)
		case e.run.Dir == s.Printed && s.Printed != "" && e.further() == nil:
			all = append(all, fmt.Sprintf("%d. %s: see above.", i+1, e.run.Story().Title))
			all = append(all, e.harmLines()...)
		default:
			explained := e.lines()
			explained[0] = fmt.Sprintf("%d. %s", i+1, explained[0])
			all = append(all, explained...)
		}
	}
	return all
}

// joinLines ends each text with a line break, and joins them.
func joinLines(texts ...string) string {
	var b strings.Builder
	for _, text := range texts {
		fmt.Fprintln(&b, text)
	}
	return b.String()
}

// paragraphs puts one empty line between the texts that are not empty.
func paragraphs(texts ...string) string {
	var all []string
	for _, text := range texts {
		if text != "" {
			all = append(all, strings.TrimPrefix(text, "\n"))
		}
	}
	return strings.Join(all, "\n")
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

// harmLines returns a line for each finding of a defect.
func (e entry) harmLines() (all []string) {
	for _, r := range e.defect {
		line := "  harm: " + r.Harm().String()
		if r.Harm().Cause != e.run.Harm().Cause {
			line += ", " + r.Harm().Cause
		}
		all = append(all, line)
	}
	return all
}

func (e entry) lines() []string {
	r := e.explanation()
	head := r.Story().String()
	if r.Status == reports.Violation {
		head = strings.Join(append([]string{head}, e.further()...), " Also, ")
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
		for _, reason := range e.more {
			add("also:", reason)
		}
	}
	lines = append(lines, e.harmLines()...)
	if r.OfProgram() {
		add("cause:", r.Story().Reason)
	}
	for _, s := range cmp.Or(r.Diagnosis, &reports.Diagnosis{}).Statements {
		if s.File != "" {
			add(s.Role+":", s.Place())
		}
	}
	add("repair:", r.Story().Advice)
	add(" ", r.TrialText())
	add("if the difference does no harm, add this to lockcheck.yaml:", r.IgnoreLine())
	add("trigger:", r.Takes)
	add("call:", r.Call())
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
	add("also in:", e.others())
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
