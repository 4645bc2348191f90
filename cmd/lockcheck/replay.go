package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/config/project"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
)

func (a *app) replayCommand() *cobra.Command {
	var p explore.Test
	var asJSON bool
	c := &cobra.Command{
		Use:   "replay [RUNDIR]",
		Short: "Repeat a run, and count how often its violation occurs again",
		Long: `Repeat a run with the same scenario, seed and options, and count how often its violation
occurs again. The exit status is 0 if the violation occurred every time, and 1 if not.
If the original run had no violation, each repeat must reproduce the original result.

` + newestByDefault,
		Example: "  lockcheck replay lockcheck-runs/20260102T150405.000-contention-redis-unfenced --repeat 10",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if p.Repeats < 1 {
				return usagef("--repeat %d: must be at least 1", p.Repeats)
			}
			dir, err := runDir(args)
			if err != nil {
				return err
			}
			return a.replay(c.Context(), dir, p, asJSON)
		},
	}
	c.Flags().IntVar(&p.Repeats, "repeat", 1, "number of runs")
	c.Flags().StringVar(&p.Out, "out", runsDir, "folder for the results")
	c.Flags().BoolVar(&asJSON, "json", false, "print one JSON object per run")
	return c
}

func (a *app) replay(ctx context.Context, dir string, p explore.Test, asJSON bool) error {
	rec, err := run.Reload(dir)
	if err != nil {
		return inputError(err)
	}
	if err := rec.Spec.Available(); err != nil {
		return environment(fmt.Errorf("backend %s: %w", rec.Spec.Backend.Name, err))
	}
	if err := a.checkFolderOf(rec.Spec.Program); err != nil {
		return err
	}
	if err := a.buildProgram(ctx, rec.Spec.Program); err != nil {
		return err
	}
	args := []string{"replay", "--repeat", strconv.Itoa(p.Repeats), "--out", p.Out, fmt.Sprint("--json=", asJSON), fmt.Sprint("--quiet=", a.quiet), "--", dir}
	if moved, err := a.moveToEngine(ctx, errand{Args: args, Config: rec.Spec.Program, Out: p.Out, Read: dir}); moved {
		return err
	}
	here, _ := project.Here() // a run has all that it needs, so a mistake in the file does not matter
	client, _ := rec.Spec.SplitClient()
	if err := a.buildIfOf(ctx, here.Lock, client); err != nil {
		return err
	}
	if err := a.reinstall(ctx, &rec.Spec); err != nil {
		return err
	}
	p = scenario.Replaying(p, dir, rec, kinds.PlayerOf(rec.Spec, dir))
	var runs, returns, failed int
	var printing, unsaved error
	p.GoOnUnsaved = true
	shows := liveOptions{counts: "failure", reported: !asJSON || p.Repeats == 1}
	p.OnRun = func(t *explore.Trial) {
		r := t.Run
		runs, unsaved = runs+1, cmp.Or(unsaved, r.Unsaved)
		if t.OK {
			returns++
		}
		if r.Status == reports.Error {
			failed++
		}
		if asJSON {
			printing = errors.Join(printing, reports.JSON(a.stdout, r))
			return
		}
		fmt.Fprintf(a.stdout, "%d/%d  %s: %s (%s) %s; see %s\n", runs, p.Repeats, r.Title(), r.Status, r.Outline(), r.Duration.Round(time.Millisecond), r.Dir)
	}
	_, err = a.runTest(ctx, p, shows, kinds.Fenced(rec.Spec.Program, scenario.Test))
	if err := errors.Join(err, printing); err != nil {
		return environment(err)
	}
	summary := a.stdout
	if asJSON {
		summary = a.stderr
	}
	what := string(rec.Run.Status)
	if violated := rec.Run.Violated(); len(violated) > 0 {
		what = strings.Join(violated, ", ") + " violated"
	}
	fmt.Fprintf(summary, "the result (%s) returned in %d of %d runs\n", what, returns, runs)
	switch {
	case ctx.Err() != nil:
		return exitError{exitInterrupted, fmt.Errorf("interrupted: %d of %d runs made, the last cut short", runs, p.Repeats)}
	case unsaved != nil:
		return environment(unsaved)
	case returns == p.Repeats:
		return nil
	case failed == runs:
		return ended(exitEnvironment)
	}
	return ended(exitViolation)
}

// checkFolderOf returns an error if the folder of a program is gone, as for a run from another machine. c may be nil.
func (a *app) checkFolderOf(c *program.Config) error {
	if c == nil || a.described != nil { // an outpost does not see the user's folders
		return nil
	}
	if _, err := os.Stat(c.Dir); errors.Is(err, fs.ErrNotExist) {
		return environment(fmt.Errorf("the program of this run was in %s, which does not exist here. To repeat a finding from another machine, use lockcheck run in your checkout; --only ROUTE shortens that", c.Dir))
	}
	return nil
}
