package summary

import (
	"slices"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/reports"
)

const unreachedHeading = "Not reached by the baseline"

// unreached returns the findings in stories that the baseline planned but never reached, the gravest first.
func (s *Summary) unreached() (all []checker.Harm) {
	for _, c := range s.Coverage {
		all = append(all, c.Unreached...)
	}
	slices.SortStableFunc(all, func(a, b checker.Harm) int { return checker.CompareHarm(&a, &b) })
	return all
}

func (s *Summary) unreachedKinds(r reports.Route) (kinds []string) {
	for _, h := range s.unreached() {
		if slices.Contains(h.Requests, r.Name) {
			kinds = withNew(kinds, h.Kind)
		}
	}
	return kinds
}

func (s *Summary) unreachedAdvice() string {
	effect := "fails only with --strict"
	if s.Strict {
		effect = "fails because of --strict"
	}
	return "A finding in a story that the baseline never reached may be old or new, and " + effect +
		". Fix it, or accept it: add --write-baseline to this command."
}

// unreachedLines returns the block for a terminal, or nil.
func (s *Summary) unreachedLines() []string {
	lines := harmLines(s.unreached())
	if lines == nil {
		return nil
	}
	return append(lines, s.unreachedAdvice())
}
