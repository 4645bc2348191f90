package matrix

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
)

// legend explains how to read the tables in Markdown.
const legend = `Each column stands for several scenarios, and a cell lists their distinct results. A result without a count appeared in every run. A time is a median.

- A *late write* is a write that reaches the data after its client has lost the lock.
- A *token* is a fencing token: a number that rises with each grant, so that the data can reject a late write.
- *Two holders* means that two clients believed at the same time that they held the lock. That does not count against a lock whose data stays safe.
- *One holder* means that the old holder stopped in time by its own clock. A write that it had already sent can still arrive late.

` + "`lockcheck matrix --from matrix.json`" + ` prints each result with its scenario, and all times.
`

// sections lists the verdicts in the order of the page, and says when a lock gets each.
// [Row.judge] has the exact rule.
var sections = []struct {
	verdict Verdict
	rule    string
}{
	{Fenced, "No run accepted a late write, whether the holder was paused, the network was partitioned, or servers failed or lost power."},
	{SameDatabase, "No run accepted a late write to the lock's own database."},
	{Efficiency, "At least one run accepted a late write, or a token was repeated."},
	{NotFit, "A run without any fault broke a promise."},
	{NotShown, "The runs do not decide."},
}

// Markdown writes the table in Markdown, with a section for each verdict and a line for each lock.
func (t *Table) Markdown(w io.Writer) error {
	b := new(strings.Builder)
	fmt.Fprintf(b, "# What each lock does under faults\n\nMeasured by `lockcheck matrix` on %s: %s.\n", t.Made.UTC().Format("2 January 2006"), t.foot())
	if software := t.software(); software != "" {
		fmt.Fprintf(b, "The servers were %s.\n", software)
	}
	b.WriteString("\n" + legend)
	for _, s := range sections {
		rows := slices.DeleteFunc(slices.Clone(t.Rows), func(r *Row) bool { return r.Verdict != s.verdict })
		if len(rows) == 0 {
			continue
		}
		fmt.Fprintf(b, "\n## Verdict: %s\n\n%s\n\n| lock |", rows[0].Words, s.rule)
		for _, c := range Columns() {
			fmt.Fprintf(b, " %s |", c.Title)
		}
		fmt.Fprintf(b, "\n|---|%s\n", strings.Repeat("---|", len(Columns())))
		for _, r := range rows {
			fmt.Fprintf(b, "| <a name=%q></a>%s |", anchor(r.Name), escape(r.Name))
			for _, c := range Columns() {
				fmt.Fprintf(b, " %s |", strings.Join(r.Cell(c.Name).results(t.Repeat), "; "))
			}
			b.WriteString("\n")
		}
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// results returns the cell's distinct answers in Markdown, without the count of those that all
// runs gave. Only the column on dead holders keeps its times, since they are its result.
func (c Cell) results(repeat int) []string {
	var all []string
	for _, t := range c.Trials {
		for i, a := range t.Answers() {
			if c.Column != crash && a.Sense != Open && t.Asks[i].figure() != "" {
				continue
			}
			if a.Text == fmt.Sprintf("%s %d of %d", a.Finding, repeat, repeat) {
				a.Text = a.Finding
			}
			if text := strong(a); !slices.Contains(all, text) {
				all = append(all, text)
			}
		}
	}
	return all
}

// software returns the servers that any row was measured on.
func (t *Table) software() string {
	var all []string
	for _, r := range t.Rows {
		all = append(all, r.servers()...)
	}
	slices.Sort(all)
	return strings.Join(slices.Compact(all), ", ")
}

// Software returns the servers that the row was measured on.
func (r *Row) Software() string { return strings.Join(r.servers(), ", ") }

// servers returns the name and version of each server of the row.
func (r *Row) servers() []string {
	var all []string
	for _, name := range slices.Sorted(maps.Keys(r.Versions)) {
		if !strings.Contains(name, " ") { // a space marks clients and images
			all = append(all, name+" "+r.Versions[name])
		}
	}
	return all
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
