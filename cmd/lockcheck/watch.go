package main

import (
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/reports"
)

// keptPasses is the default of --keep.
const keptPasses = 20

// unproved are the statuses that watch and hunt tolerate: their faults may keep a run from a verdict.
var unproved = []reports.Status{reports.Inconclusive, reports.Error}

func (a *app) watchCommand() *cobra.Command {
	var f runFlags
	var within time.Duration
	var keep int
	c := &cobra.Command{
		Use:   "watch [NAME|FILE]",
		Short: "Check a lock while another tool injects the faults, such as a chaos engine",
		Long: `Run clients against the lock again and again, while another tool injects the faults.
That tool may kill clients and stop servers at any time. lockcheck checks each run, and
stops at the first violation. The default scenario is "contention".

The exit status is 1 after a finding. Otherwise it is 0 if at least one run passed, 3 if
the runs proved nothing, and 4 if all runs ended with an error.`,
		Example: `  lockcheck watch --backend redis --for 10m \
    --client 'kubectl exec -i lock-{client} -- lockcheck agent ./my-lock' \
    --endpoints redis://redis:6379 --allow-remote`,
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: completeScenarios,
		PreRunE:           func(c *cobra.Command, _ []string) error { return a.useLibrary(c) },
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) == 0 {
				args = []string{"contention"}
			}
			if within <= 0 {
				return usagef("--for %v: must be positive", within)
			}
			if keep < 0 {
				return usagef("--keep %d: cannot be negative", keep)
			}
			f.Outsiders, f.parallel = true, 1
			p, err := newPlan("run", f, args)
			if err != nil {
				return err
			}
			if _, err := p.singleCase("watch"); err != nil {
				return err
			}
			p.For, p.FailFast, p.Tolerate = within, true, unproved
			w := watch{app: a, keep: keep, count: map[reports.Status]int{}}
			result, err := a.runEach(c.Context(), p.Test, liveOptions{counts: "violation", reported: true}, w.done)
			w.summarize()
			if err == nil && c.Context().Err() != nil {
				err = exitError{exitInterrupted, errors.New("interrupted")}
			}
			for _, doubt := range result.Doubts {
				fmt.Fprintln(a.stdout, doubt)
			}
			return finally(exitOf[result.Status()], errors.Join(w.err, err))
		},
	}
	f.add(c)
	f.addEndpoints(c)
	for _, name := range []string{"repeat", "json", "junit", "tap", "github"} {
		_ = c.Flags().MarkHidden(name) // these flags only make sense for single runs
	}
	c.Flags().DurationVar(&within, "for", 10*time.Minute, "how long to watch")
	c.Flags().IntVar(&keep, "keep", keptPasses, "number of passing runs to keep on disk. lockcheck deletes the oldest first, and always keeps the runs that did not pass")
	return c
}

// watch adds up what happened in the runs of the command watch.
type watch struct {
	*app
	keep       int      // how many passing runs keep their folders
	passed     []string // those folders, the oldest first
	count      map[reports.Status]int
	unanswered int           // operations
	longest    time.Duration // that a client took for an operation that does not wait for the lock
	slowest    string        // that client
	err        error
}

func (w *watch) done(r *reports.Run) {
	w.count[r.Status]++
	for _, op := range r.History.Ops {
		if op.Ret == history.Never {
			w.unanswered++
		} else if took := time.Duration(op.Ret - op.Call); op.Kind != history.KindAcquire && took > w.longest {
			w.longest, w.slowest = took, r.History.Processes[op.Process]
		}
	}
	switch r.Status {
	case reports.Pass:
		if w.passed = append(w.passed, r.Dir); len(w.passed) > w.keep {
			w.err = errors.Join(w.err, os.RemoveAll(w.passed[0]))
			w.passed = w.passed[1:]
		}
	case reports.Violation:
		w.err = errors.Join(w.err, linkLatest(r.Dir), reports.Text(w.stdout, r, w.reportOptions()))
		fmt.Fprintln(w.stdout)
	default:
		fmt.Fprintf(w.stdout, "%s: %s\n", r.Status, r.Outline())
	}
}

func (w *watch) summarize() {
	runs := 0
	for _, n := range w.count {
		runs += n
	}
	fmt.Fprintf(w.stdout, "%s: %d passed, %d with a violation, %d inconclusive, %d failed\n", reports.Counted(runs, "run"),
		w.count[reports.Pass], w.count[reports.Violation], w.count[reports.Inconclusive], w.count[reports.Error])
	if w.slowest != "" {
		fmt.Fprintf(w.stdout, "meanwhile: %d operations without a response; slowest response after %v (client %s)\n",
			w.unanswered, w.longest.Round(time.Millisecond), w.slowest)
	}
}
