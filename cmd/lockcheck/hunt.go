package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/faults"
	"github.com/lockcheck/lockcheck/internal/run"
	_ "github.com/lockcheck/lockcheck/internal/virtual/etcd" // this and the next one register servers for virtual time
	_ "github.com/lockcheck/lockcheck/internal/virtual/redis"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// huntTTL keeps the runs of a hunt short: many short runs find more than
// a few long ones.
const huntTTL = 200 * time.Millisecond

func (a *app) huntCommand() *cobra.Command {
	var f runFlags
	var drawn, hunted []string
	var within time.Duration
	var save string
	c := &cobra.Command{
		Use:   "hunt [NAME|FILE]",
		Short: "Search for a sequence of faults that breaks a lock",
		Long: `Inject faults until the lock violates one of the guarantees that --property lists. lockcheck
then drops the faults that the violation does not need, and saves the remaining faults as a
scenario file.

If you name no scenario, the search has up to three stages. First, lockcheck runs generated
stories (test cases) with the faults in --faults. Second, for a built-in lock only, it uses
a simulation to try a fault at each message between the clients and the servers. If the
simulation shows a violation, lockcheck repeats that case on real servers. Third, if there
is no violation yet, lockcheck injects random faults while the clients use real servers.

Without --backend, lockcheck tests the lock in lockcheck.yaml, if that file exists. FILE
is a scenario file, or another lockcheck.yaml.

The exit status is 1 if lockcheck found a violation, 0 if it found none, and 3 if all
runs were inconclusive.`,
		Example: `  lockcheck hunt --backend redis --faults pause,clock,partition --time 1m
  lockcheck hunt --backend etcd --property lease --time 10m
  lockcheck hunt --backend redis --client ./my-lock`,
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: completeScenarios,
		RunE: func(c *cobra.Command, args []string) error {
			args, err := a.useLockIn(c, args, true)
			if err != nil {
				return err
			}
			h := &faults.Hunt{Time: within, Save: save, Generate: len(args) == 0}
			if len(args) == 0 {
				args = []string{"contention"}
				if h.Short, err = scenarios.Load("turns"); err != nil {
					return err
				}
			}
			if f.TTL == 0 {
				f.TTL = huntTTL
			}
			f.Gate = hunted
			if f.Faults, err = run.ParseFaults(drawn); err != nil {
				return usage(fmt.Errorf("--faults: %w", err))
			}
			p, err := newPlan("run", f, args)
			if err != nil {
				return err
			}
			if _, err := p.singleCase("hunt"); err != nil {
				return err
			}
			h.Variants = p.flags.variant.further()
			files, err := a.openCI("lockcheck hunt", f)
			if err != nil {
				return err
			}
			result, err := a.hunt(c.Context(), p.Test, h)
			return cmp.Or(files.write([]reports.Case{result}), err)
		},
	}
	fs := c.Flags()
	f.add(c)
	f.addPace(c, 0)
	f.variant.add(c, "the usual options, and in generated stories also each variant")
	fs.Lookup("ttl").Usage = fmt.Sprintf("lease (TTL) that the clients request (default: %v)", huntTTL)
	fs.Lookup(settings.ProductionTTLField).Hidden = false
	for _, name := range []string{"repeat", "json", "gate", "fail-fast"} {
		_ = fs.MarkHidden(name) // these flags only make sense for single runs
	}
	fs.StringSliceVar(&drawn, "faults", []string{"pause", "partition", "clock"}, "kinds of faults to inject, as in 'pause,clock:0.2'. The optional number is a weight: a kind with a lower weight is chosen less often")
	fs.StringSliceVar(&hunted, "property", []string{"lease", "fence"}, "properties to try to violate")
	fs.DurationVar(&within, "time", 10*time.Minute, "time limit of the search. After it finds a violation, lockcheck takes extra time to reduce the list of faults")
	fs.StringVar(&save, "save", "", "write the scenario that reproduces the violation to this file (default: in --out)")
	return c
}

// hunt runs a hunt and prints its result. It returns that as a test case too, also with an error.
func (a *app) hunt(ctx context.Context, t explore.Test, h *faults.Hunt) (reports.Case, error) {
	chosen := t.Cases[0]
	if h.Save == "" {
		h.Save = filepath.Join(t.Out, fmt.Sprintf("hunt-%s-%d.yaml", chosen.Spec.Backend.Name, chosen.Spec.Seed))
	}
	l := a.live(ctx, liveOptions{counts: "violation", deadline: time.Now().Add(h.Time), reported: true})
	h.Tell = printing(l, func(line string) { fmt.Fprintln(a.stdout, reports.Printable(line)) })
	t.Command, t.Tolerate, t.Progress = nil, unproved, hunting{l, h}
	result, err := t.Run(ctx, h.Test)
	l.close()
	if err != nil {
		return a.unfinished(err)[0], environment(err)
	}
	what, status := fmt.Sprintf("%s in %v", reports.Counted(h.Trials, "run"), h.Elapsed.Round(time.Second)), result.Status()
	if h.Finding == nil {
		c := reports.Case{Title: chosen.String(), Outcome: reports.Errored}
		c.Message = fmt.Sprintf("no violation of %s in %s (%d inconclusive, %d failed)", strings.Join(chosen.Spec.Gate, ", "), what, h.Inconclusive, h.Failed)
		fmt.Fprintln(a.stdout, c.Message)
		if ctx.Err() != nil {
			c.Message = "interrupted: " + c.Message
			return c, exitError{exitInterrupted, errors.New("interrupted")}
		}
		if len(result.Doubts) > 0 {
			c.Message += "; " + strings.Join(result.Doubts, "; ")
			return c, exitError{exitInconclusive, errors.New(strings.Join(result.Doubts, "; "))}
		}
		if status == reports.Pass {
			c.Outcome = reports.Passed
		}
		return c, ended(exitOf[status])
	}
	if h.First < h.Elapsed {
		what += fmt.Sprintf(" (an earlier violation, after %v, could not be reproduced)", h.First.Round(time.Second))
	}
	violated := h.Property() + " is violated"
	if h.Run.Variant != "" {
		violated += " in the variant " + h.Run.Variant
	}
	fmt.Fprintf(a.stdout, "%s, found after %s; see %s\n%s; saved as %s:\n%s",
		violated, what, h.Run.Dir, h.Rated(), h.Save, h.Scenario.Source)
	return reports.JudgedBy(h.Run), ended(exitOf[status])
}

// hunting shows the searches of a hunt as one, and each step of shrinking.
type hunting struct {
	*live
	hunt *faults.Hunt
}

func (hunting) Begin(int, time.Time, bool) {}

func (h hunting) Shrunk(c explore.Case) {
	if w := c.Scenario.Workload; w != nil && c.Spec.Runtime != run.VirtualRuntime {
		h.hunt.Tell(fmt.Sprintf("shrunk to %d faults in %v", len(c.Scenario.Nemesis), w.For.Of(c.Spec.Lease(c.Scenario))))
	}
}
