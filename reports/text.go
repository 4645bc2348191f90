package reports

import (
	"bufio"
	"fmt"
	"io"
	"maps"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/sys/logquote"
)

// Text writes the report of one run for people: the sequence diagram of r.Events, what
// happened in one sentence, the page to share, and the command that repeats the run. With
// o.Verbose, it also has the versions, the properties, measurements and findings.
func Text(w io.Writer, r *Run, o Options) error {
	o.Timeless = r.Timeless
	o = r.Drawing(o)
	out := bufio.NewWriter(w)
	t := &textReport{w: out, r: r, o: o}
	t.writeRun()
	harmFirst := r.ofService() && r.Status == Violation
	if harmFirst {
		t.writeHarm()
	}
	if len(r.Events) > 0 && (r.Operations > 0 || !r.ofService()) {
		fmt.Fprintln(out)
		if err := Diagram(out, r.Events, r.Report(), o); err != nil {
			return err
		}
	}
	if o.Verbose {
		t.writeVersions()
		t.writeExplanation()
		t.writeProperties()
	}
	t.writeFigures()
	if o.Verbose {
		t.writeFindings()
	}
	if harmFirst {
		t.writeCause()
	} else {
		t.writeVerdict()
	}
	t.writeFiles()
	return out.Flush()
}

type textReport struct {
	w *bufio.Writer
	r *Run
	o Options
}

// indent is the width of the heads of paragraphs.
const indent = 10

// writeParagraph writes wrapped text, with a head before its first line.
func (t *textReport) writeParagraph(head, text string) {
	for i, line := range wrap(t.sentence(text), t.o.width()-indent) {
		if i > 0 {
			head = ""
		}
		fmt.Fprintf(t.w, "%-*s%s\n", indent, head, line)
	}
}

// sentence joins text into one line, since errors may contain line breaks.
func (t *textReport) sentence(text string) string {
	return t.o.sanitize(strings.ReplaceAll(strings.TrimSpace(text), "\n", "; "))
}

func (t *textReport) writeHeadline() {
	story, head := t.r.Story(), statusStyles[t.r.Status]
	if story.DataSafe {
		head = warning
	}
	fmt.Fprintln(t.w)
	lines := wrap(t.sentence(story.String()), t.o.width())
	if title, rest, ok := strings.Cut(lines[0], ": "); ok {
		lines[0] = t.o.paint(head, title+":") + " " + rest
	}
	fmt.Fprintln(t.w, strings.Join(lines, "\n"))
}

func (t *textReport) writeVerdict() {
	t.writeHeadline()
	t.writeQuote()
	story := t.r.Story()
	if story.Reason != "" {
		fmt.Fprintln(t.w, strings.Join(wrap(t.sentence(story.Reason), t.o.width()), "\n"))
	}
	if story.Advice != "" && story.DataSafe {
		t.writeParagraph("Advice", story.Advice)
	} else if story.Advice != "" {
		t.writeParagraph("Repair", story.Advice)
	}
	t.writeTakes()
	t.writeRemarks()
	t.writeBasis()
}

// writeQuote shows the lines of a log that explain why the run has no verdict. They are not wrapped, so that users can search for them.
func (t *textReport) writeQuote() {
	if len(t.r.Reasons) == 0 {
		return
	}
	_, quote := logquote.Split(t.r.Reasons[0])
	if quote == nil {
		return
	}
	fmt.Fprintf(t.w, "\nFrom %s:\n", t.o.sanitize(filepath.Join(t.r.Dir, quote.File)))
	for _, line := range quote.Lines {
		fmt.Fprintln(t.w, t.o.sanitize(line))
	}
}

func (t *textReport) writeTakes() {
	if t.r.Takes != "" {
		t.writeParagraph("Trigger", t.r.Takes)
	}
	if call := t.r.Call(); call != "" {
		t.writeParagraph("Call", call)
	}
	if t.r.AtLease != "" {
		t.writeParagraph("At lease", t.r.AtLease)
	}
	if t.r.Seen != nil {
		t.writeParagraph("Seen in", t.r.Seen.String())
	}
}

func (t *textReport) writeRemarks() {
	if t.r.Status == Inconclusive || t.r.Status == Error {
		for _, reason := range t.r.Reasons[min(1, len(t.r.Reasons)):] {
			t.writeParagraph("  also", reason)
		}
	}
	for _, remark := range t.r.Remarks {
		t.writeParagraph("Note", remark)
	}
}

// writeRun says what was run.
func (t *textReport) writeRun() {
	r := t.r
	what := r.Scenario + " on " + r.Backend
	if r.Scenario == "" {
		what = "A history"
		if r.Backend != "" {
			what += " of " + r.Backend
		}
	}
	if r.Resource != "" {
		what += ", resource " + r.Resource
	}
	if r.Variant != "" {
		what += ", variant " + r.Variant
	}
	if r.TTL > 0 {
		what += ", lease " + r.TTL.String()
	}
	if r.Scenario != "" {
		what += fmt.Sprintf(", seed %d", r.Seed)
	}
	if r.OfProgram() { // it has its own data and lease
		what = r.Title()
	}
	if r.Repeat > 1 {
		what += fmt.Sprintf(", repeat %d", r.Repeat)
	}
	for _, line := range wrap(t.sentence(what), t.o.width()) {
		fmt.Fprintln(t.w, line)
	}
}

// writeVersions says what took part, and how long the run took.
func (t *textReport) writeVersions() {
	var versions []string
	for _, name := range slices.Sorted(maps.Keys(t.r.Versions)) {
		versions = append(versions, strings.TrimSpace(name+" "+t.r.Versions[name]))
	}
	fmt.Fprintln(t.w)
	if len(versions) > 0 {
		t.writeParagraph("With", strings.Join(versions, ", "))
	}
	if t.r.Duration > 0 {
		t.writeParagraph("Took", milliseconds(int64(t.r.Duration))+" ms")
	}
}

// writeExplanation says who held the lock, when, and why that is a violation.
func (t *textReport) writeExplanation() {
	p := t.r.Primary()
	if p == nil {
		return
	}
	if p.Witness != nil {
		for i, h := range p.Witness.Holds {
			head := "Who"
			if i > 0 {
				head = ""
			}
			t.writeParagraph(head, t.describeHold(h))
		}
	}
	if p.First > 0 || p.Overlap > 0 {
		when := "from " + t.o.formatTime(p.First) + " on"
		if p.Overlap > 0 && !t.o.Timeless {
			when += ", for " + milliseconds(int64(p.Overlap)) + " ms"
		}
		if p.Count > 1 {
			when += fmt.Sprintf(", %d times in all", p.Count)
		}
		t.writeParagraph("When", when)
	}
}

// describeHold describes one claim.
func (t *textReport) describeHold(h checker.Hold) string {
	s := h.Process
	if h.Token != nil {
		s += fmt.Sprintf(", token %d,", *h.Token)
	}
	if h.AlreadyHeld {
		s += " already held the lock at " + t.o.formatTime(h.From)
	} else {
		s += " was granted the lock at " + t.o.formatTime(h.From)
	}
	switch {
	case h.To >= history.Never:
		s += " and never gave it up"
	case h.To < h.From && h.End == checker.EndDeadline:
		s += ", after its own deadline at " + t.o.formatTime(h.To)
	case h.End != "":
		s += ", and believed that it held it until " + t.o.formatTime(h.To) + " (" + h.End + ")"
	default:
		s += ", and believed that it held it until " + t.o.formatTime(h.To)
	}
	if h.Expiry > 0 {
		s += "; its lease ended at " + t.o.formatTime(h.Expiry) + " at the earliest"
	}
	return s
}

func (t *textReport) writeProperties() {
	all := t.r.Ordered()
	if len(all) == 0 {
		return
	}
	name, verdict := len("property"), len("verdict")
	for _, p := range all {
		name = max(name, textWidth(t.o.sanitize(p.Name)))
		verdict = max(verdict, textWidth(verdictWord(p)))
	}
	indent := name + verdict + 4
	fmt.Fprintf(t.w, "\n%-*s  %-*s  %s\n", name, "property", verdict, "verdict", "why")
	for _, p := range all {
		st := map[checker.Verdict]style{checker.Held: good, checker.Violated: bad, checker.Unknown: cold, checker.NotApplicable: faint}[p.Verdict]
		why := p.Why
		if p.Second != nil && p.Second.Outcome != checker.Agrees {
			why += " Second opinion: " + p.Second.Outcome
			if p.Second.Detail != "" {
				why += ": " + p.Second.Detail
			}
			why += "."
		}
		lines := wrap(t.sentence(why), max(t.o.width()-indent, 20))
		fmt.Fprintf(t.w, "%-*s  %s%*s  %s\n", name, t.o.sanitize(p.Name),
			t.o.paint(st, verdictWord(p)), verdict-len(verdictWord(p)), "", lines[0])
		for _, line := range lines[1:] {
			fmt.Fprintf(t.w, "%*s%s\n", indent, "", line)
		}
	}
}

func verdictWord(p *checker.Property) string {
	if p.Verdict == checker.Violated {
		return "VIOLATED"
	}
	return string(p.Verdict)
}

func (t *textReport) writeFindings() {
	if len(t.r.Findings)+len(t.r.Assumptions) == 0 {
		return
	}
	fmt.Fprintln(t.w)
	for _, f := range t.r.Findings {
		t.writeParagraph("Found", formatFinding(f))
	}
	listed := map[string]bool{}
	for _, f := range t.r.Assumptions {
		if !listed[f.Code] { // the first example is enough
			listed[f.Code] = true
			t.writeParagraph("Assumed", formatFinding(f))
		}
	}
}

func formatFinding(f checker.Finding) string {
	s := f.Code + ": " + f.Why
	if f.Count > 1 {
		s += fmt.Sprintf(" (%d in all)", f.Count)
	}
	return s
}

// writeFiles says what to share and how to repeat the run. Addresses and commands are not
// wrapped, so that users can copy them.
func (t *textReport) writeFiles() {
	if t.r.Dir == "" && t.r.Replay == "" {
		return
	}
	fmt.Fprintln(t.w)
	switch {
	case t.r.Page != "":
		fmt.Fprintf(t.w, "%-10s%s\n", "Page", t.o.sanitize((&url.URL{Scheme: "file", Path: t.r.Page}).String()))
	case t.r.Dir != "":
		fmt.Fprintf(t.w, "%-10s%s\n", "Files", t.o.sanitize(t.r.Dir))
	}
	if t.r.Replay != "" {
		fmt.Fprintf(t.w, "%-10s%s\n", "Reproduce", t.o.sanitize(t.r.Replay))
	}
}
