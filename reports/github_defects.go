package reports

import (
	"fmt"
	"slices"
	"strings"
)

// byDefect returns the cases with one for each defect in place of those of its findings. The defects come first.
func byDefect(cases []Case) (defects []Defect, folded []Case) {
	var failed []*Run
	for _, c := range cases {
		if c.Outcome == Failed && c.Run != nil {
			failed = append(failed, c.Run)
		}
	}
	defects = Defects(failed)
	for _, d := range defects {
		c := cases[slices.IndexFunc(cases, func(c Case) bool { return c.Run == d[0] })]
		c.Run = d.Explanation()
		c.defect = &d
		c.Text = withIgnoreLine(c.Text, d[0].IgnoreLine(), c.Run.IgnoreLine())
		folded = append(folded, c)
	}
	findings := slices.Concat(defects...)
	for _, c := range cases {
		if !slices.Contains(findings, c.Run) {
			folded = append(folded, c)
		}
	}
	return defects, folded
}

// withIgnoreLine replaces the ignore line of a finding in its stored report with that of its defect, which may be "".
func withIgnoreLine(report, own, whole string) string {
	if own == "" {
		return report
	}
	return strings.Replace(report, ignoreParagraph(own, Options{}), ignoreParagraph(whole, Options{}), 1)
}

// findingLines returns a line for each finding of the case's defect, or nil if there are not several.
func (c Case) findingLines() (lines []string) {
	if c.defect == nil || len(*c.defect) == 1 {
		return nil
	}
	for _, r := range *c.defect {
		lines = append(lines, Printable(r.Harm().String()+", "+r.Harm().Cause))
	}
	return lines
}

// repairLines returns the repair, its trial and the ignore line, for an annotation.
// It returns nil unless the case is a defect or has a source line.
func (c Case) repairLines() (lines []string) {
	if c.defect == nil && c.annotatedLine() == "" {
		return nil
	}
	if repair := c.Run.diagnosis().Repair; repair != "" {
		lines = append(lines, Printable("Repair: "+repair))
	}
	if trial := c.Run.TrialText(); trial != "" {
		lines = append(lines, Printable(trial))
	}
	if line := c.Run.IgnoreLine(); line != "" {
		lines = append(lines, Printable(ignoreAdvice+" "+line))
	}
	return lines
}

// writeDefectTables writes a row for each defect, under its heading.
func writeDefectTables(b *strings.Builder, defects []Defect) {
	for i, d := range defects {
		if i == 0 || d.Heading() != defects[i-1].Heading() {
			fmt.Fprintf(b, "\n### %s\n\n| | harm | trigger | request | place |\n|--:|---|---|---|---|\n", d.Heading())
		}
		fmt.Fprintf(b, "| %d | %s | %s | %s | %s |\n", i+1, MarkdownText(d.Harm()), MarkdownText(d.Takes()), MarkdownText(d.Where()), MarkdownText(d.Place()))
	}
}
