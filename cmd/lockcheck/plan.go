package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/backends/resource"
	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/config/shard"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/hooks"
	"github.com/lockcheck/lockcheck/internal/kinds/faults"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario"
	"github.com/lockcheck/lockcheck/internal/library"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/custom"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
	"github.com/lockcheck/lockcheck/nemesis/network/netns"
	"github.com/lockcheck/lockcheck/scenarios"
)

// runFlags are the flags of commands that make runs. Most of them fill the selection
// directly, and complete does the rest.
type runFlags struct {
	scenario.Selection
	repeat    int
	parallel  int
	failFast  bool
	out       string
	json      bool
	client    string             // command line
	library   library.Lock       // the lock of --library, or zero
	version   map[string]*string // versions of images, by software
	variant   variantFlag
	server    serverFlags
	endpoints endpointFlags
	ci        ciFlags
}

func (f *runFlags) add(c *cobra.Command) {
	fs := c.Flags()
	fs.StringSliceVar(&f.Backends, "backend", nil, `servers to test on, such as redis or etcd. Each backend has a built-in lock. "all" selects every backend that is installed`)
	fs.StringSliceVar(&f.Resources, "resource", nil, "data stores that the clients write to while they have the lock. They differ in how they check fencing tokens. One or more of: "+strings.Join(resource.Names(), ", "))
	fs.IntVar(&f.Nodes, "nodes", 0, "number of servers (default: as many as the backend needs)")
	fs.DurationVar(&f.TTL, "ttl", 0, "lease (TTL) that the clients request (default: set by the scenario)")
	fs.Var((*statedLease)(&f.ProductionTTL), settings.ProductionTTLField, settings.ProductionTTLDoc)
	_ = fs.MarkHidden(settings.ProductionTTLField) // commands that generate stories show it
	fs.IntVar(&f.repeat, "repeat", 1, "number of runs of each scenario")
	fs.StringVar(&f.client, "client", "", `command that starts the adapter of your lock, as 'COMMAND ARGS' or a JSON array (default: the backend's built-in lock)`)
	addLibrary(c, &f.Library)
	fs.StringSliceVar(&f.Hooks, settings.HooksField, nil, settings.HooksDoc+" (default: those of the library)")
	f.server.add(c)
	f.addResults(c)
	f.addBin(c)
	f.addNetwork(c)
	f.addRuntime(c)
	fs.StringArrayVar(&f.EachVersion, "versions", nil, "repeat the test with each of these versions of a server, as in etcd=3.4.23,3.6.16")
	for flag, names := range map[string][]string{
		"backend": append(backends.Names(), scenario.All), "resource": resource.Names(), "gate": checker.PropertyNames(),
	} {
		_ = c.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(names, cobra.ShellCompDirectiveNoFileComp))
	}
}

// addResults adds the flags for the seed, for what counts, and for where the results go.
func (f *runFlags) addResults(c *cobra.Command) {
	fs := c.Flags()
	fs.Int64Var(&f.Seed, "seed", 0, "seed of all random choices (default: a new one)")
	fs.StringVar(&f.out, "out", runsDir, "folder for the results")
	fs.BoolVar(&f.json, "json", false, "print one JSON object per run")
	fs.StringSliceVar(&f.Gate, "gate", nil, "fail only if one of these properties is violated, such as 'mutex' or 'fence'. Every violation of a listed property then counts, even an unavoidable one, as when a paused holder outlives its lease. Without this flag, lockcheck checks all properties, but ignores unavoidable violations")
	f.ci.add(c)
}

// binUsage describes --bin. pflag shows the words in back quotes as the flag's value.
const binUsage = "executable to use for a server, as `software=path`. 'etcd=embedded' selects the etcd that is built into lockcheck"

func (f *runFlags) addBin(c *cobra.Command) {
	c.Flags().StringToStringVar(&f.Bin, "bin", nil, binUsage)
}

func (f *runFlags) addNetwork(c *cobra.Command) {
	c.Flags().StringVar(&f.Network, "network", "", "how to inject network faults: 'proxy' uses lockcheck's proxies, and 'netns' uses Linux network namespaces (default: whichever the faults need)")
	_ = c.RegisterFlagCompletionFunc("network", cobra.FixedCompletions(networks, cobra.ShellCompDirectiveNoFileComp))
}

// addPace adds the flags for parallel runs and for stopping early. parallel is the default
// of --parallel.
func (f *runFlags) addPace(c *cobra.Command, parallel int) {
	c.Flags().IntVar(&f.parallel, "parallel", parallel, "number of runs at the same time. 0 means two per processor")
	f.addFailFast(c)
}

func (f *runFlags) addFailFast(c *cobra.Command) {
	c.Flags().BoolVar(&f.failFast, "fail-fast", false, "stop soon after the first finding. Before it stops, lockcheck may spend up to 15s looking for a more serious finding")
}

var networks = []string{stage.ProxyNetwork, stage.NetnsNetwork}

// checkNetwork returns an error if the network is unknown or unavailable here.
func (f *runFlags) checkNetwork() error {
	if err := oneOf("network", "network", f.Network, networks); err != nil && f.Network != "" {
		return err
	}
	if f.Network == stage.NetnsNetwork {
		if err := netns.Available(); err != nil {
			return environment(fmt.Errorf("--network netns: %w", err))
		}
	}
	return nil
}

// complete checks the flags and fills in the parts of the selection that are not flags
// themselves.
func (f *runFlags) complete() error {
	switch {
	case f.repeat < 1:
		return usagef("--repeat %d: must be at least 1", f.repeat)
	case f.parallel < 0:
		return usagef("--parallel %d: cannot be negative", f.parallel)
	case f.parallel > program.MaxParallel:
		return usagef("--parallel %d: the limit is %d", f.parallel, program.MaxParallel)
	case f.TTL < 0:
		return usagef("--ttl %v: cannot be negative: give a lease such as 2s, or leave the flag out", f.TTL)
	case f.Nodes < 0:
		return usagef("--nodes %d: cannot be negative", f.Nodes)
	}
	for name := range f.Bin {
		if err := oneOf("bin", "software", name, servers.Names()); err != nil {
			return err
		}
	}
	if err := f.resolveServer(); err != nil {
		return err
	}
	if err := f.checkNetwork(); err != nil {
		return err
	}
	if err := f.checkRuntime(); err != nil {
		return err
	}
	if err := f.resolveEndpoints(); err != nil {
		return err
	}
	if l, err := library.Find(f.Library); err == nil {
		f.library = l
		f.LibraryFailover = l.FailoverBackend()
	}
	for _, name := range f.Hooks {
		if err := hooks.CheckName(name); err != nil {
			return usagef("--%s: %w", settings.HooksField, err)
		}
	}
	f.Seed = cmp.Or(f.Seed, int64(rand.Uint32()))
	var err error
	if f.Client, err = splitCommand(f.client); err != nil {
		return err
	}
	return f.useVariant()
}

// plan is the test of a command.
type plan struct {
	explore.Test
	command string   // name of the command: "run"
	flags   runFlags // after complete was called
	missing []scenario.Missing

	variants []library.Variant // those that follow the usual options
	shard    shard.Part
}

// newPlan plans the runs of the named scenarios, as the flags of a command say.
func newPlan(command string, f runFlags, names []string) (*plan, error) {
	f.Scenarios = names
	if err := f.complete(); err != nil {
		return nil, err
	}
	if slices.Contains(f.Backends, custom.Name) && !f.ExternalClient() {
		return nil, usage(custom.ErrNoClient)
	}
	chosen, err := scenario.Choose(f.Selection)
	if err != nil {
		return nil, withInstallation(err, f.Backends...)
	}
	return &plan{command: command, flags: f, missing: chosen.Missing, Test: explore.Test{
		Cases: chosen.Cases, Subjects: chosen.Subjects, Repeats: f.repeat, Parallel: f.parallel, FailFast: f.failFast, Out: f.out,
		Command: func(c explore.Case) string {
			if c.Generated {
				return "" // only its folder has the scenario
			}
			return c.Spec.Command(command, c.Scenario)
		},
	}}, nil
}

// commandOf returns the command that plays the stories of a total again, or "" if no suite stands for them.
func (p *plan) commandOf(t *explore.Total) string {
	i := slices.IndexFunc(p.flags.Scenarios, scenarios.Generates)
	if i < 0 {
		return ""
	}
	return t.Spec.Command(p.command, &scenarios.Scenario{File: p.flags.Scenarios[i]})
}

// repeatsForBudget reports whether the named scenarios get the budget, and not generated cases.
func (p *plan) repeatsForBudget() bool {
	return p.Budget > 0 && len(p.Subjects) == 0 && !faults.HasSingles(p.Cases)
}

// singleCase returns the case of a plan that has only one, or else an error. work names the
// command in that error.
func (p *plan) singleCase(work string) (explore.Case, error) {
	if len(p.Cases) != 1 {
		return explore.Case{}, usagef("%s takes one backend and one resource, not %d combinations: choose them with --backend and --resource", work, len(p.Cases))
	}
	return p.Cases[0], nil
}

// splitCommand splits the command line of a client without a shell.
func splitCommand(s string) ([]string, error) {
	s = strings.TrimSpace(s)
	if !strings.HasPrefix(s, "[") {
		words := shell.Fields(s)
		if len(words) > 0 && words[0] == "" {
			return nil, usagef("--client: its first word is empty: name a program")
		}
		return words, nil
	}
	var args []string
	if err := json.Unmarshal([]byte(s), &args); err != nil || len(args) == 0 {
		return nil, usagef(`--client is not a JSON array of strings such as ["./my-lock", "an argument"]`)
	}
	return args, nil
}
