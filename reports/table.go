package reports

import (
	"fmt"
	"io"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
)

var statusStyles = map[Status]style{Pass: good, Violation: bad, Inconclusive: cold, Error: bad}

// Table writes a line for each group of equal runs: those with the same scenario,
// backend and resource. Groups keep the order of their first runs. A line has the most
// severe status, how many of the runs had it, and the broken promises.
func Table(w io.Writer, runs []*Run, o Options) error {
	lines := [][]string{{"scenario", "backend", "resource", "status", "runs", "broken promises"}}
	styles := [][]style{make([]style, len(lines[0]))}
	for _, group := range Groups(runs) {
		worst := group[0].Status
		for _, r := range group {
			if r.Status.severity() > worst.severity() {
				worst = r.Status
			}
		}
		k := 0
		for _, r := range group {
			if r.Status == worst {
				k++
			}
		}
		lines = append(lines, []string{group[0].Scenario, group[0].Backend, group[0].Resource, string(worst), fmt.Sprintf("%d/%d", k, len(group)), brokenPromises(group)})
		styles = append(styles, []style{plain, plain, plain, statusStyles[worst], plain, statusStyles[worst]})
	}
	widths := make([]int, len(lines[0]))
	for _, line := range lines {
		for i := range line {
			line[i] = o.sanitize(line[i])
			widths[i] = max(widths[i], textWidth(line[i]))
		}
	}
	var b strings.Builder
	for n, line := range lines {
		var row strings.Builder
		for i, cell := range line {
			row.WriteString(o.paint(styles[n][i], cell) + strings.Repeat(" ", widths[i]-textWidth(cell)+2))
		}
		b.WriteString(strings.TrimRight(row.String(), " ") + "\n")
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// Groups divides the runs by scenario, backend, resource and variant, in the order of their
// first occurrence.
func Groups(runs []*Run) [][]*Run {
	type id struct{ scenario, backend, resource, variant string }
	positions := map[id]int{}
	var all [][]*Run
	for _, r := range runs {
		k := id{r.Scenario, r.Backend, r.Resource, r.Variant}
		i, ok := positions[k]
		if !ok {
			i = len(all)
			positions[k] = i
			all = append(all, nil)
		}
		all[i] = append(all[i], r)
	}
	return all
}

// brokenPromises lists the violated properties of equal runs. If only some of the runs
// violated a property, it adds their number. A property whose violation does not count is
// in brackets.
func brokenPromises(group []*Run) string {
	var all []string
	for _, name := range checker.PropertyNames() {
		n, counts := 0, false
		for _, r := range group {
			if r.Verdict(name) == checker.Violated {
				n++
				counts = counts || r.counts(name)
			}
		}
		switch {
		case n == 0:
			continue
		case n < len(group):
			name += fmt.Sprintf(" %d/%d", n, len(group))
		}
		if !counts {
			name = "(" + name + ")"
		}
		all = append(all, name)
	}
	return strings.Join(all, ", ")
}
