package services

import (
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/reports"
)

// findings has the harm that the search has reported.
type findings struct {
	harms []checker.Harm
	last  string // the group of the latest finding
}

// newHarms returns the harm in a run that counts, and that the user has not accepted.
func newHarms(r *reports.Run) (all []checker.Harm) {
	for _, p := range verdict.Flaws(r) {
		if !slices.Contains(r.Known, p.Name) {
			all = append(all, *p.Harm)
		}
	}
	return all
}

// group puts a violation into the group of a finding if all its harm has been reported, and otherwise into its own.
func (f *findings) group(t *explore.Trial) {
	if harms := newHarms(t.Run); slices.ContainsFunc(harms, func(h checker.Harm) bool { return !h.CoveredBy(f.harms...) }) {
		t.Group = fmt.Sprintf("%#v", harms)
	} else if harms != nil {
		t.Group = f.last
	}
}

// newPart narrows a harm to one table or column: the first in the headline that no earlier finding covers. If there is
// none, it returns the harm unchanged.
func (f *findings) newPart(h checker.Harm, log *servicelog.Log) checker.Harm {
	var names []string
	if h.Kind != servicelog.Stuck {
		for _, d := range log.Differences() {
			names = append(names, d.Names()...)
		}
	}
	for _, name := range append(names, h.Data...) {
		part := h
		if part.Data = []string{name}; slices.Contains(h.Data, name) && !part.CoveredBy(f.harms...) {
			return part
		}
	}
	return h
}

// add notes the finding that a trial has led to, if there is one.
func (f *findings) add(t *explore.Trial) {
	if t.Finding != nil && t.Run.Status == reports.Violation {
		f.harms, f.last = append(f.harms, newHarms(t.Finding.Run)...), t.Group
	}
}
