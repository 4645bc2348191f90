package main

import (
	"cmp"
	"fmt"
	"math"

	"github.com/spf13/cobra"

	"github.com/lockcheck/lockcheck/internal/config/compose"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/config/project"
	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
	"github.com/lockcheck/lockcheck/scenarios"
)

func (a *app) runCommand() *cobra.Command {
	var f runFlags
	var gated gateFlags
	var faults []string
	var named bool
	c := &cobra.Command{
		Use:   "run [NAME|FILE...]",
		Short: "Test what lockcheck.yaml describes, or a lock: exit with 1 after a finding",
		Long: `Run scenarios and fail if the lock breaks a promise. The exit status is 1 after a
finding, 3 if a run proved nothing, 4 if a server, client or file failed, and
otherwise 0. The suite ci generates stories until they have covered its plan; --budget
ends them early, or goes on to more unusual ones. Scenarios are repeated for as long as
--budget says, and lockcheck reports an upper limit for the rate of violations.

Without a scenario, run tests the lock or program in lockcheck.yaml, which lockcheck
init writes, or in lockcheck.yml. An argument may name such a file, under any name, or
its folder. A lock has the fields library or client, backend or server, build, scenarios,
nodes, ttl and production-ttl; flags override them. A scenario uses that lock too, unless you add
--backend: without --client, that means lockcheck's own lock.`,
		Example: `  lockcheck run
  lockcheck run frozen-holder
  lockcheck run ci --library redisson --backend redis-sentinel
  lockcheck run ci --backend redis --client './my-lock'
  lockcheck run ci --backend redis --client './my-lock' --baseline known.json
  lockcheck run gc-pause --backend redis --gate lease
  lockcheck run contention --backend etcd --faults pause,partition --budget 5m`,
		Args: func(c *cobra.Command, args []string) error {
			if !namesScenarios(args) {
				return nil
			}
			return scenarioNames(math.MaxInt)(c, args)
		},
		ValidArgsFunction: completeScenarios,
		RunE: func(c *cobra.Command, args []string) (err error) {
			if len(args) > 0 && compose.IsFile(args[0]) {
				return usagef("%s is a compose file: test its service with lockcheck program %s --tests COMMAND, or with --request 'POST /orders'", args[0], shell.Quote(args[0]))
			}
			if here, _ := project.Here(); len(args) == 0 && namesOtherLibrary(c, here.Lock) {
				args = []string{"ci"}
			}
			if namesScenarios(args) {
				if args, err = a.useLockIn(c, args, true); err != nil {
					return err
				}
			} else {
				file, err := describedTest(args)
				if err != nil {
					return err
				}
				if file.Program {
					return a.runAsProgram(c, file)
				}
				if err := a.useLock(c, file.Lock); err != nil {
					return err
				}
				args = file.Lock.Scenarios
			}
			for _, name := range []string{"only", "skip", "shard", "allow-failed-tests"} {
				if c.Flags().Changed(name) {
					return usagef("--%s is for the test of an application: add the field tests to its %s", name, settings.FileName)
				}
			}
			if c.Flags().Changed(program.AcceptField) {
				return usagef("--accept is for a service, a job or a worker: accept the violations of a lock with --baseline")
			}
			g, err := newGate(gated)
			if err != nil {
				return err
			}
			if f.Faults, err = run.ParseFaults(faults); err != nil {
				return usage(fmt.Errorf("--faults: %w", err))
			}
			// Random faults need a workload, and namespaces leave no room for the proxies of moves.
			f.Generate = !named && len(f.Faults) == 0 && f.Network != stage.NetnsNetwork
			p, err := newPlan("run", f, args)
			if err != nil {
				return err
			}
			if p.Patient = true; c.Flags().Changed("parallel") {
				p.Crowd = cmp.Or(p.Parallel, explore.DefaultParallel())
			}
			out, locks := a.gated(p, g, gating, record.Stories), map[string]bool{}
			for _, chosen := range p.Cases {
				locks[chosen.Spec.Backend.Name] = true
			}
			for _, subject := range p.Subjects {
				locks[subject.Backend.Name] = true
			}
			if len(locks) == 1 {
				out.safeTo = purpose(args)
			}
			return out.run(c.Context(), kinds.OfLocks...)
		},
	}
	f.add(c)
	f.addEndpoints(c)
	f.addPace(c, 1)
	parallel := c.Flags().Lookup("parallel")
	parallel.Usage += " (default: one scenario, or as many stories as the machine has room for)"
	parallel.DefValue = "0" // keeps help from adding "(default 1)"
	c.Flags().Lookup("ttl").Usage = "lease to request (default: as the scenario says; in stories 400ms, or the shortest that the servers grant)"
	c.Flags().Lookup(settings.ProductionTTLField).Hidden = false
	gated.add(c)
	c.MarkFlagsMutuallyExclusive("budget", "repeat")
	c.Flags().StringSliceVar(&faults, "faults", nil, "inject random faults of these kinds, with optional weights: pause,clock:0.2")
	c.Flags().StringSlice(program.AcceptField, nil, "for the lockcheck.yaml of a program: kinds of harm that do not fail the test")
	c.Flags().StringArray("only", nil, "for a lockcheck.yaml with tests: test only the routes that contain this text")
	c.Flags().StringArray("skip", nil, "for a lockcheck.yaml with tests: leave out the routes that contain this text")
	c.Flags().String("shard", "", "for a lockcheck.yaml with tests: test one part of the routes, such as 2/4")
	c.Flags().Bool("allow-failed-tests", false, "for a lockcheck.yaml with tests: let the test pass although those tests have failed")
	c.Flags().BoolVar(&named, "named", false, "run the named scenarios of a suite such as ci, instead of generated stories")
	return c
}

// namesScenarios reports whether run has scenarios as arguments, and not only a lockcheck.yaml or nothing.
func namesScenarios(args []string) bool {
	return len(args) > 1 || len(args) == 1 && !namesTest(args[0])
}

// purpose returns what a lock can be used for if it passes the scenarios, or "". Only a whole
// suite can tell.
func purpose(names []string) string {
	suites, err := scenarios.ListSuites()
	if err != nil || len(names) != 1 {
		return ""
	}
	for _, s := range suites {
		if s.Name == names[0] {
			return s.SafeTo
		}
	}
	return ""
}

// ended returns the error that ends the program with the exit status.
func ended(status int) error {
	if status == exitOK {
		return nil
	}
	return silent(status)
}
