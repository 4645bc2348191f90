package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario"
	"github.com/lockcheck/lockcheck/lab/matrix"
	"github.com/lockcheck/lockcheck/reports"
)

// matrixForms are the output formats of a table, by the value of --format.
var matrixForms = map[string]func(*matrix.Table, io.Writer) error{
	"text": (*matrix.Table).Text, "markdown": (*matrix.Table).Markdown, "json": (*matrix.Table).JSON, "html": (*matrix.Table).HTML,
}

type matrixFlags struct {
	runFlags
	quick, full bool
	format      string
	against     string
	from        string
}

func (a *app) matrixCommand() *cobra.Command {
	var f matrixFlags
	c := &cobra.Command{
		Use:   "matrix",
		Short: "Measure and compare what each lock is good for",
		Long: `Run each lock under each kind of fault, and compare the results in one table. The last
column gives a verdict: what you can safely use the lock for. The rules for verdicts are in
https://github.com/lockcheck/lockcheck/blob/main/docs/choose.md#how-a-lock-gets-its-verdict.
lockcheck also writes the table to the folder --out, as matrix.html, matrix.md and
matrix.json, with links to the runs.

By default, each scenario runs once, which takes about two minutes. The exit status is 0
if every lock has a verdict, and 3 if not. With --against, the exit status is 1 if a
verdict got worse.`,
		Example: `  lockcheck matrix
  lockcheck matrix --full --format markdown
  lockcheck matrix --backend redis --client './my-lock'
  lockcheck matrix --against old.json
  lockcheck matrix --from new.json --against old.json`,
		Args:    cobra.NoArgs,
		PreRunE: func(c *cobra.Command, _ []string) error { return a.useLibrary(c) },
		RunE:    func(c *cobra.Command, _ []string) error { return a.matrix(c, f) },
	}
	fs := c.Flags()
	f.add(c)
	f.addPace(c, 0)
	for _, name := range []string{"resource", "gate", "ttl", "nodes", "json", "junit", "tap", "github", "fail-fast"} {
		_ = fs.MarkHidden(name) // these flags only make sense for single runs
	}
	fs.BoolVar(&f.quick, "quick", false, "run each scenario once (the default)")
	fs.BoolVar(&f.full, "full", false, "run each scenario five times, and include more of the built-in locks")
	fs.StringVar(&f.format, "format", "text", "output format: "+strings.Join(forms(), ", "))
	fs.StringVar(&f.against, "against", "", "compare with this earlier matrix.json")
	fs.StringVar(&f.from, "from", "", "print the results in this matrix.json, and run nothing")
	c.MarkFlagsMutuallyExclusive("quick", "full")
	_ = c.RegisterFlagCompletionFunc("format", cobra.FixedCompletions(forms(), cobra.ShellCompDirectiveNoFileComp))
	return c
}

// forms returns the sorted names of the output formats.
func forms() []string {
	var all []string
	for name := range matrixForms {
		all = append(all, name)
	}
	slices.Sort(all)
	return all
}

func (a *app) matrix(c *cobra.Command, f matrixFlags) error {
	if f.json {
		f.format = "json"
	}
	write := matrixForms[f.format]
	if write == nil {
		return oneOf("format", "form", f.format, forms())
	}
	var old *matrix.Table
	if f.against != "" {
		var err error
		if old, err = matrix.Read(f.against); err != nil {
			return usage(fmt.Errorf("--against: %w", err))
		}
	}
	t, err := a.matrixTable(c, f)
	if err != nil && t == nil {
		return err
	}
	if err := write(t, a.stdout); err != nil {
		return environment(err)
	}
	if err != nil {
		return err
	}
	return a.compareTables(old, t)
}

// matrixTable reads a table or makes one. If it was interrupted, it returns both
// the table and an error.
func (a *app) matrixTable(c *cobra.Command, f matrixFlags) (*matrix.Table, error) {
	if f.from != "" {
		t, err := matrix.Read(f.from)
		if err != nil {
			return nil, usage(fmt.Errorf("--from: %w", err))
		}
		return t, nil
	}
	mode, rows := matrix.Quick, matrix.DefaultRows
	if f.full {
		mode, rows = matrix.Full, matrix.FullRows
	}
	if !c.Flags().Changed("repeat") {
		f.repeat = matrix.Repeat(mode)
	}
	if slices.Contains(f.Backends, scenario.All) {
		return nil, usagef("--backend all: name the locks of the table; without --backend they are %s", strings.Join(rows, ", "))
	}
	var missing []scenario.Missing
	if len(f.Backends) == 0 && f.client == "" {
		var installed []backends.Backend
		if installed, missing = f.Installed(rows...); len(installed) == 0 {
			return nil, environment(missing[0].Why)
		}
		for _, lock := range installed {
			f.Backends = append(f.Backends, lock.Name)
		}
	}
	// Each case of this plan becomes a row of the table. makeMatrix replaces its scenario.
	p, err := newPlan("run", f.runFlags, []string{"no-fault"})
	if err != nil {
		return nil, err
	}
	p.missing = missing
	return a.makeMatrix(c.Context(), p, mode)
}

// makeMatrix makes the runs for a table with one row per case of p, and writes the table
// into the folder for runs.
func (a *app) makeMatrix(ctx context.Context, p *plan, mode string) (*matrix.Table, error) {
	t := &matrix.Table{Made: time.Now().UTC(), Mode: mode, Repeat: p.Repeats, Seed: p.flags.Seed, Runtime: p.flags.Runtime}
	base, err := filepath.Abs(p.Out)
	if err != nil {
		return nil, environment(err)
	}
	if p.Cases, err = t.Plan(p.Cases, strings.TrimSpace(p.flags.ClientImage+" "+cmp.Or(p.flags.Library, p.flags.client))); err != nil {
		return nil, err
	}
	p.Expect = explore.Conclusive{}
	made, total := 0, len(p.Cases)*p.Repeats
	_, err = a.runEach(ctx, p.Test, liveOptions{}, func(r *reports.Run) {
		t.Add(r, base)
		made++
	})
	if err != nil {
		return nil, err
	}
	if made == 0 {
		return nil, exitError{exitInterrupted, errors.New("interrupted before anything was recorded")}
	}
	t.Judge()
	if err := t.Save(base); err != nil {
		return t, environment(err)
	}
	printLines(a.stderr, skippedLines(p.missing))
	fmt.Fprintf(a.stderr, "table with links to the runs: %s\n", filepath.Join(p.Out, "matrix.html"))
	if ctx.Err() != nil {
		return t, exitError{exitInterrupted, fmt.Errorf("interrupted: %d of %d runs made; the table covers only these", made, total)}
	}
	return t, nil
}

// compareTables prints the differences and decides the exit status.
func (a *app) compareTables(old, t *matrix.Table) error {
	if why := t.Failure(); why != "" {
		return environment(fmt.Errorf("no run could be carried out: %s", why))
	}
	status := exitOK
	if len(t.Undecided()) > 0 {
		status = exitInconclusive
	}
	if old == nil {
		return ended(status)
	}
	differ := matrix.Compare(old, t)
	if len(differ) == 0 {
		fmt.Fprintf(a.stderr, "all %d verdicts are unchanged\n", len(t.Rows))
	}
	for _, d := range differ {
		fmt.Fprintln(a.stderr, d)
		switch {
		case d.Worse():
			status = exitViolation
		case d.Lost() && status == exitOK:
			status = exitInconclusive
		}
	}
	return ended(status)
}
