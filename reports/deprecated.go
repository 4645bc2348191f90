package reports

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/checker"
)

// Median returns the median duration of the runs, or 0 if there are none.
//
// Deprecated: Compute it from Run.Duration.
func Median(runs []*Run) time.Duration {
	if len(runs) == 0 {
		return 0
	}
	sorted := slices.SortedFunc(slices.Values(runs), func(a, b *Run) int { return cmp.Compare(a.Duration, b.Duration) })
	return (sorted[(len(runs)-1)/2].Duration + sorted[len(runs)/2].Duration) / 2
}

// Summary returns a sentence that says how many of the runs passed or, if violates is not "",
// how many violated that property.
//
// Deprecated: Use [Table].
func Summary(runs []*Run, violates string) string {
	if len(runs) == 0 {
		return "No run."
	}
	statuses, reproduced := map[Status]int{}, 0
	for _, r := range runs {
		statuses[r.Status]++
		if r.Verdict(violates) == checker.Violated {
			reproduced++
		}
	}
	wanted, text := Pass, fmt.Sprintf("%d of %d passed", statuses[Pass], len(runs))
	if violates != "" {
		wanted, text = Violation, fmt.Sprintf("%d of %d reproduced: %s violated", reproduced, len(runs), violates)
	}
	for _, status := range []Status{Violation, Error, Inconclusive, Pass} {
		if status != wanted && statuses[status] > 0 {
			text += fmt.Sprintf(", %d %s", statuses[status], status)
		}
	}
	return fmt.Sprintf("%s; median %s ms.", text, milliseconds(int64(Median(runs))))
}
