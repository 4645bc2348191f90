package reports

import (
	"bufio"
	"fmt"
	"io"
	"strings"
)

// TAP writes cases in the Test Anything Protocol, version 13, the latest that prove reads.
// The report of a case that did not pass follows it in comments.
func TAP(w io.Writer, cases []Case) error {
	return Overview{}.TAP(w, cases)
}

// TAP is like the function [TAP], with the overview in comments at the end.
func (o Overview) TAP(w io.Writer, cases []Case) error {
	out := bufio.NewWriter(w)
	fmt.Fprintf(out, "TAP version 13\n1..%d\n", len(cases))
	for i, c := range cases {
		result, directive := "ok", ""
		switch c.Outcome {
		case Failed, Errored:
			result = "not ok"
		case Skipped:
			directive = " # SKIP " + Printable(c.Message)
		}
		fmt.Fprintf(out, "%s %d - %s%s\n", result, i+1, tapEscape(c.title()), directive)
		if c.Outcome == Passed && c.Group != "" {
			fmt.Fprintln(out, "#", Printable(c.Message))
		}
		if result == "ok" {
			continue
		}
		fmt.Fprintf(out, "  ---\n  outcome: %s\n  message: %q\n", c.Outcome, c.Message)
		if c.Run != nil && c.Run.Dir != "" {
			fmt.Fprintf(out, "  folder: %q\n", c.Run.Dir)
		}
		if c.Run != nil && c.Run.Replay != "" {
			fmt.Fprintf(out, "  again: %q\n", c.Run.Replay)
		}
		fmt.Fprintln(out, "  ...")
		for line := range strings.Lines(c.Text) {
			fmt.Fprintln(out, strings.TrimRight("# "+line, " \n"))
		}
	}
	for _, line := range o.Lines() {
		fmt.Fprintln(out, "#", line)
	}
	return out.Flush()
}

// tapEscape escapes characters that would begin a directive.
func tapEscape(s string) string {
	return strings.NewReplacer(`\`, `\\`, "#", `\#`, "\n", " ").Replace(s)
}
