package judge

import (
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/reports"
)

// Findings merges the violations of a test. A violation is a new finding only if it has harm that no earlier finding includes.
// For example, if the same requests damage accounts.balance in two stories, that is one finding. Damage to orders is another.
type Findings struct {
	harms     []checker.Harm // all harm that has been reported
	lastGroup string         // the explore.Trial.Group of the latest finding
}

// unaccepted returns the harm in a run that counts, and that the user has not accepted.
func unaccepted(r *reports.Run) (all []checker.Harm) {
	for _, p := range verdict.Flaws(r) {
		if !slices.Contains(r.Known, p.Name) {
			all = append(all, *p.Harm)
		}
	}
	return all
}

// HasNewHarm reports whether a run has unaccepted harm beyond the earlier findings and alsoKnown.
func (f *Findings) HasNewHarm(r *reports.Run, alsoKnown ...checker.Harm) bool {
	known := slices.Concat(f.harms, alsoKnown)
	return slices.ContainsFunc(unaccepted(r), func(h checker.Harm) bool { return !h.CoveredBy(known...) })
}

// Merge sets the group of a trial. The search reports one finding for each group, so only new harm gets a new group.
func (f *Findings) Merge(t *explore.Trial) {
	harms := unaccepted(t.Run)
	if f.HasNewHarm(t.Run) {
		t.Group = fmt.Sprintf("%#v", harms)
	} else if harms != nil {
		t.Group = f.lastGroup
	}
}

// Add notes the finding that a trial has led to, if there is one.
func (f *Findings) Add(t *explore.Trial) {
	if t.Finding != nil && t.Run.Status == reports.Violation {
		f.harms = append(f.harms, unaccepted(t.Finding.Run)...)
		f.lastGroup = t.Group
	}
}

// NewPart narrows h to the first table or column whose harm has not been reported. If there is none, it returns h.
func (f *Findings) NewPart(h checker.Harm, log *servicelog.Log) checker.Harm {
	var names []string // in the order of the headline
	if h.Kind != servicelog.Stuck {
		for _, d := range log.Differences() {
			names = append(names, d.Names()...)
		}
	}
	for _, name := range append(names, h.Data...) {
		part := h
		part.Data = []string{name}
		if slices.Contains(h.Data, name) && !part.CoveredBy(f.harms...) {
			return part
		}
	}
	return h
}
