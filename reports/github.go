package reports

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
)

// Limits of GitHub for one step.
const (
	maxAnnotations = 10      // per kind
	maxSummary     = 900_000 // bytes; GitHub refuses summaries of more than 1 MiB

	maxSummaryTable = maxSummary / 2 // leaves room for reports
)

// GitHubAnnotations writes workflow commands, which GitHub Actions shows beside
// the workflow: an error for each defect and each other failed case, a notice or a warning for a skipped one.
// GitHub's documentation describes them and their escapes under "Workflow
// commands for GitHub Actions".
func GitHubAnnotations(w io.Writer, cases []Case) error {
	out := bufio.NewWriter(w)
	_, cases = byDefect(cases)
	for _, command := range []string{"error", "warning", "notice"} {
		var chosen []Case
		for _, o := range []Outcome{Failed, Errored, Skipped} {
			for _, c := range cases {
				if c.Outcome == o && c.annotation() == command {
					chosen = append(chosen, c)
				}
			}
		}
		for i, c := range chosen {
			if left := len(chosen) - i; i == maxAnnotations-1 && left > 1 {
				fmt.Fprintf(out, "::%s title=lockcheck::%s\n", command, escapeData(fmt.Sprintf("and %d more: see the summary", left)))
				break
			}
			message := strings.Join(slices.Concat([]string{c.Message}, c.findingLines(), c.repairLines()), "\n")
			if c.Run != nil && c.Run.Replay != "" {
				message += "\nReproduce: " + Printable(c.Run.Replay)
			}
			fmt.Fprintf(out, "::%s %stitle=%s::%s\n", command, c.annotatedLine(), escapeProperty("lockcheck: "+c.title()), escapeData(message))
		}
	}
	return out.Flush()
}

// annotation returns the workflow command for a case that did not pass, or "".
func (c Case) annotation() string {
	switch {
	case c.Outcome != Skipped:
		return "error"
	case c.Warning:
		return "warning"
	case c.Group == "":
		return "notice"
	}
	return ""
}

// annotatedLine returns the properties that put an annotation on the first line to blame in the checkout, or "".
func (c Case) annotatedLine() string {
	if c.Run == nil || c.Run.Diagnosis == nil {
		return ""
	}
	for _, s := range c.Run.Diagnosis.Statements {
		if filepath.IsLocal(s.File) {
			return fmt.Sprintf("file=%s,line=%d,", escapeProperty(Printable(s.File)), s.Line)
		}
	}
	return ""
}

// escapeData escapes the message of a workflow command.
func escapeData(s string) string {
	return strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A").Replace(s)
}

// escapeProperty escapes a property of a workflow command.
func escapeProperty(s string) string {
	return strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A", ":", "%3A", ",", "%2C").Replace(s)
}

// GitHubSummary writes the summary of a step in Markdown: the defects, a table of the other cases, and then reports with
// diagrams of the defects and the other cases that did not pass. Of the last two it writes as many as fit.
func GitHubSummary(w io.Writer, name string, cases []Case) error {
	return Overview{}.GitHubSummary(w, name, cases)
}

// GitHubSummary is like the function [GitHubSummary], with the overview above the table.
func (o Overview) GitHubSummary(w io.Writer, name string, cases []Case) error {
	var b strings.Builder
	fmt.Fprintf(&b, "## %s\n\n", MarkdownText(name))
	defects, cases := byDefect(cases)
	if defects == nil {
		for _, line := range o.Lines() {
			fmt.Fprintf(&b, "%s\n\n", MarkdownText(line))
		}
		fmt.Fprintf(&b, "%s.\n\n", summarizeOutcomes(cases))
		writeSummaryTable(&b, cases)
	} else {
		fmt.Fprintf(&b, "%s.\n", MarkdownText(cmp.Or(o.Headline, Counted(len(defects), "defect"))))
		writeDefectTables(&b, defects)
		writeOtherCases(&b, cases[len(defects):])
	}
	left, open := 0, " open"
	for i, c := range cases {
		if c.Outcome != Failed && c.Outcome != Errored {
			continue
		}
		title := c.title()
		text := strings.TrimRight(cmp.Or(c.Text, c.Message), "\n")
		if c.defect != nil {
			title = fmt.Sprint("Defect ", i+1)
		}
		if findings := c.findingLines(); findings != nil {
			text += "\n\nFindings  " + strings.Join(findings, "\n          ")
		}
		fence := fenceFor(text)
		part := fmt.Sprintf("\n<details%s><summary>%s: %s</summary>\n\n%stext\n%s\n%s\n\n</details>\n",
			open, htmlText(title), htmlText(c.Message), fence, text, fence)
		if b.Len()+len(part) > maxSummary {
			left++
			continue
		}
		b.WriteString(part)
		open = "" // collapse the other reports
	}
	if left > 0 {
		fmt.Fprintf(&b, "\nThe reports of %s are in the run folders.\n", Counted(left, "more run"))
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// backslashEscapes replaces the escapes of [MarkdownText] that work only in Markdown.
var backslashEscapes = strings.NewReplacer(`\|`, "&#124;", "\\`", "&#96;", `\*`, "&#42;", `\_`, "&#95;")

// htmlText is [MarkdownText] for a block of HTML, in which a backslash escapes nothing.
func htmlText(text string) string { return backslashEscapes.Replace(MarkdownText(text)) }

// writeOtherCases writes the table of the cases beside the defects. It is folded unless it shows a gap or an error.
func writeOtherCases(b *strings.Builder, cases []Case) {
	if len(cases) == 0 {
		return
	}
	open := ""
	if slices.ContainsFunc(cases, func(c Case) bool { return c.Outcome == Errored || c.Warning }) {
		open = " open"
	}
	fmt.Fprintf(b, "\n<details%s><summary>What was tested</summary>\n\n", open)
	writeSummaryTable(b, cases)
	b.WriteString("\n</details>\n")
}

// writeSummaryTable writes a row for each case, in their order. If there are too many, it leaves
// out those that passed first, and those that failed last.
func writeSummaryTable(b *strings.Builder, cases []Case) {
	rows, room, left := make([]string, len(cases)), maxSummaryTable, len(cases)
	for _, o := range []Outcome{Failed, Errored, Skipped, Passed} {
		for i, c := range cases {
			if c.Outcome != o {
				continue
			}
			if row := summaryRow(c); len(row) <= room {
				rows[i], room, left = row, room-len(row), left-1
			}
		}
	}
	b.WriteString("| | scenario | backend | resource | what happened | ms |\n|---|---|---|---|---|--:|\n")
	b.WriteString(strings.Join(rows, ""))
	if left > 0 {
		fmt.Fprintf(b, "\nThe table has no room for %s.\n", Counted(left, "more run"))
	}
}

func summaryRow(c Case) string {
	if c.Run == nil {
		cell := string(c.Outcome)
		if c.Outcome != Skipped {
			cell = outcomeCell(c.Outcome)
		}
		return fmt.Sprintf("| %s | %s | | | %s | |\n", cell, MarkdownText(c.title()), MarkdownText(c.Message))
	}
	lock := c.Run.Backend
	if c.Run.Variant != "" {
		lock += ", variant " + c.Run.Variant
	}
	return fmt.Sprintf("| %s | %s | %s | %s | %s | %s |\n", outcomeCell(c.Outcome), MarkdownText(c.Run.Scenario), MarkdownText(lock),
		MarkdownText(c.Run.Resource), MarkdownText(c.Message), milliseconds(int64(c.Run.Duration)))
}

func outcomeCell(o Outcome) string {
	if o == Passed {
		return string(o)
	}
	return "**" + string(o) + "**"
}

// fenceFor returns a fence that does not occur in the text.
func fenceFor(text string) string {
	fence := "```"
	for strings.Contains(text, fence) {
		fence += "`"
	}
	return fence
}
