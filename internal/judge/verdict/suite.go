package verdict

import (
	"slices"

	"github.com/lockcheck/lockcheck/reports"
)

// Suite returns the status of several runs together: the most severe one. With
// allowInconclusive, inconclusive runs do not count if each case also has another run.
func Suite(runs []*reports.Run, allowInconclusive bool) reports.Status {
	for _, s := range []reports.Status{reports.Violation, reports.Error, reports.Inconclusive} {
		allowed := s == reports.Inconclusive && allowInconclusive && len(Unproved(runs)) == 0
		if !allowed && slices.ContainsFunc(runs, func(r *reports.Run) bool { return r.Status == s }) {
			return s
		}
	}
	return reports.Pass
}

// Unproved returns the titles of the cases whose runs were all inconclusive.
func Unproved(runs []*reports.Run) (titles []string) {
	for _, group := range reports.Groups(runs) {
		if !slices.ContainsFunc(group, func(r *reports.Run) bool { return r.Status != reports.Inconclusive }) {
			titles = append(titles, group[0].Title())
		}
	}
	return titles
}
