package reports

import (
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/history"
)

// leastFolded is the smallest number of equal operations that fold into one line.
const leastFolded = 3

// repetition is what the operations have in common that fold into one line.
type repetition struct {
	lane          int
	noun, outcome string
}

// repetitionOf returns the kind of an operation that clients repeat, or the zero value.
func repetitionOf(c *client, end history.Event) repetition {
	switch {
	case end.F == history.Acquire && end.Type == history.Fail:
		return repetition{c.lane, "acquires", "refused"}
	case end.F == history.Acquire && end.Type == history.Info:
		return repetition{c.lane, "acquires", "unknown"}
	case end.F == history.Renew && end.Type == history.OK:
		return repetition{c.lane, "renewals", "ok"}
	}
	return repetition{}
}

// fold replaces repeated attempts by one row for each client and outcome. Any other event ends a
// fold, and the operations of a witness never fold.
func (d *diagram) fold() {
	if d.dropped {
		return // the counts would be wrong
	}
	folds := func(r row) bool { return r.op != nil && r.op.repeats != repetition{} && !r.essential }
	var rows []row
	for rest := d.rows; len(rest) > 0; {
		n := slices.IndexFunc(rest, func(r row) bool {
			return !folds(r) || r.twoHolders != rest[0].twoHolders || !slices.Equal(r.lives, rest[0].lives)
		})
		if n < 0 {
			n = len(rest)
		}
		n = max(n, 1)
		rows, rest = append(rows, folded(rest[:n])...), rest[n:]
	}
	d.rows = rows
}

// folded folds the operations that begin and end among some rows, if one kind repeats often enough.
func folded(rows []row) []row {
	seen, counts := map[*operation]int{}, map[repetition]int{}
	var kinds []repetition
	for _, r := range rows {
		if r.op != nil && r.op.Error == history.Inferred {
			seen[r.op]++ // its request has no row
		}
		if seen[r.op]++; seen[r.op] == 2 {
			counts[r.op.repeats]++
			if !slices.Contains(kinds, r.op.repeats) {
				kinds = append(kinds, r.op.repeats)
			}
		}
	}
	if !slices.ContainsFunc(kinds, func(k repetition) bool { return counts[k] >= leastFolded }) {
		return rows
	}
	var ending, lines, beginning []row
	for _, r := range rows {
		switch n, k := counts[r.op.repeats], r.op.repeats; {
		case seen[r.op] == 1 && r.index != r.op.Index:
			ending = append(ending, r)
		case seen[r.op] == 1:
			beginning = append(beginning, r)
		case n > 0:
			counts[k] = 0
			labels := []string{fmt.Sprintf("%d %s, all %s", n, k.noun, k.outcome), fmt.Sprintf("%d %s", n, k.outcome)}
			if n == 1 {
				labels = []string{r.op.F + ", " + k.outcome, k.outcome}
			}
			r.marks = []mark{{from: k.lane, to: service, labels: labels, style: faint}}
			lines = append(lines, r)
		}
	}
	all := slices.Concat(ending, lines, beginning)
	for i := range all { // together they stand for all operations in between
		all[i].before, all[i].after, all[i].until = rows[len(rows)-1].after, rows[len(rows)-1].after, rows[len(rows)-1].time
		if i > 0 {
			all[i].time = max(all[i].time, all[i-1].time)
		}
	}
	all[0].before = rows[0].before
	return all
}
