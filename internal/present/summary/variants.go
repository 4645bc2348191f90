package summary

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/library"
	"github.com/lockcheck/lockcheck/reports"
)

// This file sums up the variants that follow a lock's usual options.

const variantsHeading = "Variants"

// isFurther reports whether a variant is one of those that follow the usual options.
func (s *Summary) isFurther(variant string) bool {
	return slices.ContainsFunc(s.Variants, func(v library.Variant) bool { return v.Name == variant })
}

// variantResult is what the searches of a variant have shown, on all backends together.
type variantResult struct {
	reports.Coverage
	searches   int
	violations int      // findings that the usual options do not have
	doubts     int      // findings without a verdict
	known      []string // properties that it violates like the usual options, or as the baseline says
}

func (s *Summary) resultOf(variant string) (r variantResult) {
	for _, t := range s.ofVariants {
		if t.Spec.Variant == variant {
			r.add(t)
		}
	}
	for _, f := range s.findings {
		switch {
		case f.run.Variant != variant:
		case f.run.Status == reports.Violation:
			r.violations++
		default:
			r.doubts++
		}
	}
	return r
}

func (r *variantResult) add(t *explore.Total) {
	r.searches++
	r.Short = t.Short
	r.Stories += t.Stories
	r.Covered += t.Covered
	r.Planned += t.Planned
	r.Unconfirmed += t.Unconfirmed
	r.known = withNew(r.known, t.Record().Known...)
}

func (r variantResult) tested() bool { return r.searches+r.violations+r.doubts > 0 }

func (r variantResult) String() string {
	var text string
	switch {
	case !r.tested():
		return "not tested"
	case r.violations > 0:
		text = "failed, with " + reports.Counted(r.violations, "finding")
	case r.doubts > 0:
		text = "no verdict"
	case r.known != nil:
		text = "no new finding, but violates " + strings.Join(r.known, ", ") + " like the usual options or as in the baseline"
	case r.Partial():
		text = "passed in part"
	default:
		text = "passed"
	}
	if r.searches == 0 {
		return text
	}
	scope := reports.Stories(r.Stories)
	if r.Short {
		scope = "a short search of " + scope
	}
	if r.Covered < r.Planned {
		scope += fmt.Sprintf(", which covered %d of %d planned pairs", r.Covered, r.Planned)
	}
	if r.Unconfirmed > 0 {
		scope += fmt.Sprintf(", %d with a violation that did not return", r.Unconfirmed)
	}
	return text + "; " + scope
}

// variantLines returns one line for each variant.
func (s *Summary) variantLines() (lines []string) {
	for _, v := range s.Variants {
		name := v.Name
		if v.Summary != "" {
			name += " (" + strings.TrimSuffix(v.Summary, ".") + ")"
		}
		lines = append(lines, fmt.Sprintf("%s: %v", name, s.resultOf(v.Name)))
	}
	return lines
}

// variantGaps names the variants that were not tested, or returns nil.
func (s *Summary) variantGaps() []gap {
	var names []string
	for _, v := range s.Variants {
		if !s.resultOf(v.Name).tested() {
			names = append(names, v.Name)
		}
	}
	if names == nil {
		return nil
	}
	return []gap{{"variants", "the test ended before " + namedVariants(names)}}
}

// onlyInVariants returns a clause for the headline if variants have all the findings, or else "".
func (s *Summary) onlyInVariants() string {
	var names []string
	for _, f := range s.findings {
		if !s.isFurther(f.run.Variant) {
			return ""
		}
		names = withNew(names, f.run.Variant)
	}
	if names == nil || s.Status == reports.Pass {
		return ""
	}
	return "only in " + namedVariants(names)
}

func namedVariants(names []string) string {
	if len(names) == 1 {
		return "the variant " + names[0]
	}
	return "the variants " + strings.Join(names, ", ")
}
