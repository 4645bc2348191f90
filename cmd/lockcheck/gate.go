package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/judge/baseline"
	"github.com/lockcheck/lockcheck/internal/present/summary"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
)

// gateFlags say which results make `run` succeed, and for how long it repeats the runs.
type gateFlags struct {
	allowInconclusive bool
	strict            bool
	budget            time.Duration
	baseline          string // file
	writeBaseline     string // file
}

func (f *gateFlags) add(c *cobra.Command) {
	fs := c.Flags()
	fs.BoolVar(&f.allowInconclusive, "allow-inconclusive", false, "pass even if some runs were inconclusive, as long as each scenario has at least one conclusive run")
	fs.BoolVar(&f.strict, "strict", false, `exit with 3 (inconclusive) instead of 0 if lockcheck left out a part of the test and reported "Passed in part". With --baseline, also fail on findings in test cases that the baseline's run never reached. The report lists those under "Not reached by the baseline"`)
	fs.DurationVar(&f.budget, "budget", 0, "time limit of the whole test. lockcheck uses the time to generate stories (test cases), or to repeat scenarios with new seeds")
	fs.StringVar(&f.baseline, "baseline", "", "file of known findings, which do not fail the test")
	fs.StringVar(&f.writeBaseline, "write-baseline", "", "write the findings of this test to a file, for later use with --baseline")
}

// gate has what the flags add to a test and to its output. The zero value adds nothing.
type gate struct {
	gateFlags
	known *baseline.Baseline // nil if there is none
}

// newGate reads the files that the flags name.
func newGate(f gateFlags) (gate, error) {
	if f.budget < 0 {
		return gate{}, usagef("--budget %v: cannot be negative", f.budget)
	}
	g := gate{gateFlags: f}
	var err error
	if f.baseline != "" {
		if g.known, err = baseline.ReadBaseline(f.baseline); err != nil {
			err = usage(err)
		}
	}
	if err == nil && f.writeBaseline != "" {
		err = writableDir(filepath.Dir(f.writeBaseline)) // checked before the runs, so that a wrong file name is reported at once
	}
	return g, err
}

// writableDir returns an error if files cannot be created in the folder.
func writableDir(dir string) error {
	f, err := os.CreateTemp(dir, ".lockcheck-*")
	if err != nil {
		return environment(fmt.Errorf("--write-baseline: %w", err))
	}
	if err := errors.Join(f.Close(), os.Remove(f.Name())); err != nil {
		return environment(fmt.Errorf("--write-baseline: %w", err))
	}
	return nil
}

// gated applies the gate to a plan, and returns its output. The baseline has the subjects under the name given.
func (a *app) gated(p *plan, g gate, m manner, name string) *output {
	p.Budget, p.Exhaustive = g.budget, g.writeBaseline != ""
	p.Strict = g.strict
	if g.allowInconclusive {
		p.Tolerate = []reports.Status{reports.Inconclusive}
	}
	know := func(scenario string, s *run.Spec) {
		resource := run.ResourceOf(s.Backend, s.Resource)
		s.Known = g.known.For(s.Variant).Known(scenario, s.Backend.Name, resource)
		s.Accepted = slices.Concat(s.Accepted, g.known.Accepted(scenario, s.Backend.Name, resource))
	}
	for i, c := range p.Cases {
		know(c.Scenario.Name, &p.Cases[i].Spec)
	}
	for i := range p.Subjects {
		know(name, &p.Subjects[i])
	}
	if !p.repeatsForBudget() {
		g.budget = 0 // there is no rate to report
	}
	out := a.output(p, m)
	out.gate = g
	return out
}

// followRenames gives the baseline's findings today's names of their routes.
func (g *gate) followRenames(runs []*reports.Run, result *explore.Result) {
	if g.known != nil && result.Rename != nil {
		g.known = g.known.Renamed(runs, result.Rename)
	}
}

// remarks returns lines about facts that the verdicts of single runs do not show.
func (g gate) remarks(runs []*reports.Run) (lines []string) {
	if g.allowInconclusive {
		n := 0
		for _, r := range runs {
			if r.Status == reports.Inconclusive {
				n++
			}
		}
		if n > 0 {
			lines = append(lines, fmt.Sprintf("%d of %s were inconclusive, which --allow-inconclusive accepts", n, reports.Counted(len(runs), "run")))
		}
		for _, group := range reports.Groups(runs) {
			if !slices.ContainsFunc(group, func(r *reports.Run) bool { return r.Status != reports.Inconclusive }) {
				lines = append(lines, fmt.Sprintf("%s: all runs were inconclusive, so it does not pass", group[0].Title()))
			}
		}
	}
	if g.budget > 0 {
		groups := reports.Groups(runs)
		for _, group := range groups {
			lines = append(lines, fmt.Sprintf("%s: %s", group[0].Title(), summary.Rate(group)))
		}
		if len(groups) > 1 {
			lines = append(lines, fmt.Sprintf("in all: %s", summary.Rate(runs)))
		}
	}
	if g.known != nil {
		lines = append(lines, g.known.Compare(runs)...)
	}
	return lines
}

// finish writes the new baseline. If the runs were cut short, it returns an error instead,
// because the baseline would lose violations that were not tested.
func (g gate) finish(runs []*reports.Run, scope *baseline.Scope, complete bool) error {
	switch {
	case g.writeBaseline == "":
		return nil
	case !complete:
		return environment(fmt.Errorf("--write-baseline %s: not written, because not all runs were made", g.writeBaseline))
	case scope != nil && scope.Routes == nil:
		return exitError{exitInconclusive, fmt.Errorf("--write-baseline %s: not written, because no route was raced", g.writeBaseline)}
	}
	next := g.known.After(runs)
	if scope != nil {
		next.SetScope(*scope)
	}
	if err := next.Write(g.writeBaseline); err != nil {
		return environment(err)
	}
	return nil
}
