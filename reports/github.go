package reports

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"strings"
)

// Limits of GitHub for one step.
const (
	maxAnnotations = 10      // per kind
	maxSummary     = 900_000 // bytes; GitHub refuses summaries of more than 1 MiB
)

// GitHubAnnotations writes workflow commands, which GitHub Actions shows beside
// the workflow: an error for each failed case, a notice for each skipped one.
// GitHub's documentation describes them and their escapes under "Workflow
// commands for GitHub Actions".
func GitHubAnnotations(w io.Writer, cases []Case) error {
	out := bufio.NewWriter(w)
	for _, kind := range []struct {
		command  string
		outcomes []Outcome
	}{{"error", []Outcome{Failed, Errored}}, {"notice", []Outcome{Skipped}}} {
		var chosen []Case
		for _, o := range kind.outcomes {
			for _, c := range cases {
				if c.Outcome == o {
					chosen = append(chosen, c)
				}
			}
		}
		for i, c := range chosen {
			if left := len(chosen) - i; i == maxAnnotations-1 && left > 1 {
				fmt.Fprintf(out, "::%s title=lockcheck::%s\n", kind.command, escapeData(fmt.Sprintf("and %d more: see the summary", left)))
				break
			}
			message := c.Message
			if c.Run != nil && c.Run.Replay != "" {
				message += "\nAgain: " + Printable(c.Run.Replay)
			}
			fmt.Fprintf(out, "::%s title=%s::%s\n", kind.command, escapeProperty("lockcheck: "+c.title()), escapeData(message))
		}
	}
	return out.Flush()
}

// escapeData escapes the message of a workflow command.
func escapeData(s string) string {
	return strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A").Replace(s)
}

// escapeProperty escapes a property of a workflow command.
func escapeProperty(s string) string {
	return strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A", ":", "%3A", ",", "%2C").Replace(s)
}

// GitHubSummary writes the summary of a step in Markdown: a table of the cases,
// then reports with diagrams of cases that did not pass, as many as fit.
func GitHubSummary(w io.Writer, name string, cases []Case) error {
	var b strings.Builder
	fmt.Fprintf(&b, "## %s\n\n%s.\n\n", MarkdownText(name), summarizeOutcomes(cases))
	b.WriteString("| | scenario | backend | resource | what happened | ms |\n|---|---|---|---|---|--:|\n")
	for _, c := range cases {
		if c.Run == nil {
			fmt.Fprintf(&b, "| %s | %s | | | %s | |\n", c.Outcome, MarkdownText(c.Title), MarkdownText(c.Message))
			continue
		}
		fmt.Fprintf(&b, "| %s | %s | %s | %s | %s | %s |\n", outcomeCell(c.Outcome), MarkdownText(c.Run.Scenario), MarkdownText(c.Run.Backend),
			MarkdownText(c.Run.Resource), MarkdownText(c.Message), milliseconds(int64(c.Run.Duration)))
	}
	left, open := 0, " open"
	for _, c := range cases {
		if c.Outcome != Failed && c.Outcome != Errored {
			continue
		}
		fence := fenceFor(c.Text)
		part := fmt.Sprintf("\n<details%s><summary>%s: %s</summary>\n\n%stext\n%s\n%s\n\n</details>\n",
			open, MarkdownText(c.title()), MarkdownText(c.Message), fence, strings.TrimRight(cmp.Or(c.Text, c.Message), "\n"), fence)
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
