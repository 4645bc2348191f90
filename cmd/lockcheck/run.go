package main

import (
	"cmp"
	"fmt"
	"math"

	"github.com/spf13/cobra"

	"github.com/lockcheck/lockcheck/internal/config/project"
	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/scenarios"
)

const lockNotes = `To describe a lock in lockcheck.yaml, set "library" or "client" for the lock itself, and
"backend" or "server" for its servers. The other fields are "build", "scenarios", "nodes",
"ttl", "production-ttl", "hooks" and "variants". If you name a scenario on the command line,
lockcheck runs it against the lock in lockcheck.yaml. To test a built-in lock instead, give
--backend without --client.

The suite "ci" generates test cases, called stories, and runs them all. A short --budget
ends the suite early, and a long one adds less likely stories. With any other scenario,
--budget repeats the scenario until the time is up, and lockcheck reports an upper bound on
the rate of violations.`

func (a *app) runCommand() *cobra.Command {
	var f runFlags
	var gated gateFlags
	var faults []string
	var named bool
	var shardText string
	c := &cobra.Command{
		Use:   "run [FILE|SCENARIO...] [-- COMMAND...]",
		Short: "Test a lock or a service, as lockcheck.yaml or the flags describe it",
		Long: `Test a lock with scenarios or a suite, or test a service for races. FILE is a
lockcheck.yaml, a compose file, or a folder with one of them. The default is
the current folder. Flags override the file's settings.`,
		Example: `  lockcheck run contention --backend etcd --faults pause,partition
  lockcheck run ci --library redisson
  lockcheck run ci --backend redis --client ./my-lock --strict --production-ttl 30s
  lockcheck run compose.yaml --tests 'npx playwright test'`,
		Annotations: withNotes(lockNotes),
		SuggestFor:  []string{"test"},
		Args: func(c *cobra.Command, args []string) error {
			if !namesScenarios(args) || a.signOfProgram(c, args) != "" {
				return nil
			}
			return scenarioNames(math.MaxInt)(c, args)
		},
		ValidArgsFunction: completeScenarios,
		RunE: func(c *cobra.Command, args []string) (err error) {
			if sign := a.signOfProgram(c, args); sign != "" {
				if err := refuseLock(c, args, sign); err != nil {
					return err
				}
				return a.runAsProgram(c, "which you test with "+sign)
			}
			if here, _ := project.Here(); len(args) == 0 && namesOtherLibrary(c, here.Lock) {
				args = []string{"ci"}
			}
			part, err := parseShard(shardText)
			if err != nil {
				return err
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
					return a.runAsProgram(c, "which "+file.Path+" describes")
				}
				if err := a.useLock(c, file.Lock); err != nil {
					return err
				}
				args = file.Lock.Scenarios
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
			if err := p.keepShard(part); err != nil {
				return err
			}
			p.addVariants(g.budget > 0)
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
	parallel.Usage += " (default: scenarios run one at a time, and generated stories run as many at a time as the machine can handle)"
	parallel.DefValue = "0" // keeps help from adding "(default 1)"
	c.Flags().Lookup("ttl").Usage = "lease (TTL) that the clients request (default: the lease in the scenario's file. Generated stories use 400ms, or the shortest lease that the servers allow if that is longer)"
	c.Flags().Lookup(settings.ProductionTTLField).Hidden = false
	gated.add(c)
	c.MarkFlagsMutuallyExclusive("budget", "repeat")
	c.Flags().StringSliceVar(&faults, "faults", nil, "inject random faults of these kinds, as in 'pause,clock:0.2'. The optional number is a weight: a kind with a lower weight is chosen less often. 'freeze' is another name for 'pause'")
	c.Flags().BoolVar(&named, "named", false, "with a suite such as 'ci', run the suite's scenario files instead of generating test cases")
	c.Flags().StringVar(&shardText, "shard", "", shardUsage)
	f.variant.add(c, "the usual options, and in generated stories also each variant")
	a.addProgramFlags(c)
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
