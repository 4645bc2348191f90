package matrix

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
)

// legend explains the verdicts in Markdown. [Row.judge] has the exact rule.
const legend = `A result such as "late write accepted 5 of 5" counts the runs that proved something. A time is their
median. The verdict follows from the results:

- **protects data in any store that checks the token**, or **in the same database**: no run accepted a late write, whether the holder was
  frozen, the network was cut, or servers failed or lost power;
- **only avoids duplicate work**: at least one run accepted a late write, or a token was repeated;
- **breaks without a fault**: a run without any fault broke a promise;
- **not shown**: the runs do not decide.

"Two holders" means that two clients believed at the same time that they held the lock. This does not count against a lock if the data
is safe. "One holder" means that the old holder stopped in time, by its own clock. A write that it had already sent can still arrive late.

Some scenarios are named after the lock that they were written for. They test other locks, too.
`

// Markdown writes the table in Markdown, with a section for each lock.
func (t *Table) Markdown(w io.Writer) error {
	b := new(strings.Builder)
	fmt.Fprintf(b, "# What each lock does under faults\n\nMeasured by `lockcheck matrix` on %s: %s.\n\n%s", t.Made.UTC().Format("2 January 2006"), t.foot(), legend)
	for _, r := range t.Rows {
		fmt.Fprintf(b, "\n## %s\n\nVerdict: **%s**. Measured on %s.\n\n| test | result | scenario |\n|---|---|---|\n", escape(r.Name), r.Words, r.Software())
		for _, c := range Columns() {
			title := c.Title
			for _, a := range r.Cell(c.Name).Answers() {
				fmt.Fprintf(b, "| %s | %s | `%s` |\n", title, strong(a), a.Scenario)
				title = ""
			}
		}
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// Software returns the servers that the row was measured on.
func (r *Row) Software() string {
	var all []string
	for _, name := range slices.Sorted(maps.Keys(r.Versions)) {
		if !strings.Contains(name, " ") { // a space marks clients and images
			all = append(all, name+" "+r.Versions[name])
		}
	}
	return strings.Join(all, ", ")
}

func strong(a Answer) string {
	if a.Sense == Bad {
		return "**" + escape(a.Text) + "**"
	}
	return escape(a.Text)
}

// escape escapes text that Markdown would interpret.
func escape(s string) string {
	return strings.NewReplacer("|", `\|`, "*", `\*`, "<", "&lt;", "\n", " ", "[", `\[`, "://", "&#58;//").Replace(s)
}
