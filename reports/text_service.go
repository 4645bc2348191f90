package reports

import (
	"fmt"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// mostTables limits the tables whose rows a short report lists.
const mostTables = 2

// ofService reports whether the run is one of a service, and has its events.
func (r *Run) ofService() bool { return servicelog.In(r.Events) }

// writeHarm writes what comes before the diagram of a service: what happened to the data, and what it takes.
func (t *textReport) writeHarm() {
	t.writeHeadline()
	if d := t.r.Diagnosis; d != nil {
		for i, table := range d.Tables {
			if i == mostTables && !t.o.Verbose {
				t.writeParagraph("Data", fmt.Sprintf("and %s: see the page", Counted(len(d.Tables)-i, "more table")))
				break
			}
			t.writeParagraph("Data", table.Table)
			t.writeRows("  serial", table.Serial)
			t.writeRows("  now", table.Now)
		}
	}
	if h := t.r.Harm(); h != nil {
		t.writeParagraph("Harm", h.String())
	}
	t.writeTakes()
}

// writeRows writes the descriptions of some rows. A short report gives each only one line.
func (t *textReport) writeRows(head string, lines []string) {
	for _, line := range lines {
		if !t.o.Verbose {
			line = t.o.truncate(line, t.o.width()-indent)
		}
		t.writeParagraph(head, line)
	}
}

// writeCause writes what comes after that diagram.
func (t *textReport) writeCause() {
	story := t.r.Story()
	fmt.Fprintln(t.w)
	if story.Reason != "" {
		t.writeParagraph("Cause", story.Reason)
	}
	if d := t.r.Diagnosis; d != nil {
		for i, s := range d.Statements {
			if i > 0 && d.Between != "" {
				fmt.Fprintf(t.w, "%*s%s\n", indent, "", t.o.paint(faint, t.o.sanitize(d.Between)))
			}
			t.writeStatement(s)
		}
	}
	t.writeRepair(story.Advice)
	fmt.Fprint(t.w, ignoreParagraph(t.r.IgnoreLine(), t.o))
	t.writeRemarks()
}

// writeRepair writes the advice, and whether it was tried. Without an outcome, that takes no line of its own.
func (t *textReport) writeRepair(advice string) {
	outcome := t.r.diagnosis().Outcome
	if outcome == "" {
		advice = strings.TrimSpace(advice + " " + t.r.TrialText())
	}
	if advice != "" {
		t.writeParagraph("Repair", advice)
	}
	if outcome != "" {
		t.writeParagraph(t.r.Trial(), outcome)
	}
}

// ignoreParagraph returns the advice to paste a line, or "" for no line. The line is not wrapped, so that users can copy it.
func ignoreParagraph(line string, o Options) string {
	if line == "" {
		return ""
	}
	return fmt.Sprintf("%-*s%s\n%*s%s\n", indent, "Accept", ignoreAdvice, indent, "", o.sanitize(line))
}

// writeStatement writes a statement, and its place beside it or else below it. The place is not wrapped, so that a terminal can open it.
func (t *textReport) writeStatement(s Statement) {
	text, place := t.sentence(s.Text), noCommand(t.o.sanitize(s.Place()))
	if room := t.o.width() - indent - textWidth(text) - textWidth(place); place != "" && room >= 2 {
		fmt.Fprintf(t.w, "%-*s%s%s%s\n", indent, "  "+t.o.sanitize(s.Role), text, strings.Repeat(" ", room), place)
		return
	}
	if t.writeParagraph("  "+t.o.sanitize(s.Role), s.Text); place != "" {
		fmt.Fprintf(t.w, "%*s%s\n", indent+2, "", place)
	}
}
