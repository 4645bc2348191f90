package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/config/compose"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers/custom"
)

const programNotes = `The program's command, --env and the shell commands may contain these placeholders:
  {port1} to {port9}                    free ports for this replica; a service listens on {port1}
  {url}                                 the URL of the server of --backend
  {address} {host} {port}               that server's HOST:PORT, its host, and its port
  {user} {password} {database}          the login for that server, and the name of its database
  {jdbc-url} {sqlalchemy-url}           the URL of an SQL server, for JDBC and for SQLAlchemy
  {sentinels} {group}                   the addresses of the Redis Sentinels, and the master name
  {data.url} {data.address} and so on   like {url} and {address}, but for the server of --data
  {api}                                 the URL of a stub for an outside API
  {smtp.url} {smtp.host} {smtp.port}    a stub for a mail server
  {base.url} {base.port}                the URL and port of the proxy that records your requests
  {payload}                             a dummy job for your program to run while it has the lock
  {dir}                                 a folder for files, which is empty when --setup starts
  {copy}                                the name of this replica: A or B
Shell commands also get the server's URL in LOCKCHECK_URL. lockcheck treats the calls to
the stubs as data too, so a duplicate charge or a duplicate email is a finding.

If you give none of --tests, --request, --browse, --load and --once, lockcheck tests the
program as a scheduler. Both replicas run the same timer, and each scheduled task must take
effect only once. If you use {payload}, --probe or --work, lockcheck tests a global lock
instead, such as a leader election. It then checks that only one replica is active at a time.

Each field of ` + settings.FileName + ` is named after a flag. A flag overrides its field.
"lockcheck schema program" lists the fields. Without FILE and COMMAND, lockcheck reads
` + settings.FileName + ` in the working folder. If that file is missing, it reads the compose file.

With a compose file, you need no COMMAND, no --backend and no placeholders. lockcheck starts
the file as a separate compose project, with new volumes.`

func (a *app) programCommand() *cobra.Command {
	f, config := runFlags{repeat: 1}, &program.Config{Timeout: program.DefaultTimeout}
	var gated gateFlags
	var chosen []string
	var server serverFlags
	c := &cobra.Command{
		Use:   "program [FILE] [-- COMMAND...]",
		Short: "Test two replicas of a service, a worker or a job",
		Long: `Start the servers and two replicas of an unchanged program. lockcheck makes the replicas
work concurrently, and injects faults. The final data must match that of an undisturbed run.

FILE is a compose file, a lockcheck.yaml, or a folder with one of them. Without FILE, put "--"
and then the program's command. "lockcheck run" accepts these arguments and flags too.`,
		Example: `  lockcheck program compose.yaml --tests 'npx playwright test'
  lockcheck program compose.yaml --request 'POST /accounts/42/debit/70'
  lockcheck program --backend redis --env PORT={port1} --env REDIS_URL={url} --request 'POST /orders' -- ./shop
  lockcheck program --backend postgres --env DB={url} --setup ./setup --load ./add-job -- node worker.js
  lockcheck program --backend postgres --once --env DB={url} -- knex migrate:latest
  lockcheck program --backend etcd --ttl 5s -- etcdctl --endpoints {address} lock --ttl 5 job -- {payload}
  lockcheck program jobs/nightly/lockcheck.yaml`,
		Annotations: withNotes(programNotes),
		SuggestFor:  []string{"test"},
		RunE: func(c *cobra.Command, args []string) error {
			if len(chosen) > 1 {
				return usagef("a program has one --backend, for its lock: choose the server for its data with --data")
			} else if len(chosen) == 1 {
				config.Backend = chosen[0]
			}
			if a.described != nil {
				config = a.described
			} else if err := a.describeProgram(c, config, args, server); err != nil {
				return usage(err)
			}
			g, err := newGate(gated)
			if err != nil {
				return err
			}
			if !g.known.Has(config.Title()) && g.known.Has(config.FirstWordTitle()) {
				config.Name = config.FirstWordTitle()
			}
			scope := g.known.ScopeOf(config.Title(), config.Backend)
			if scope != nil && f.Seed == 0 {
				f.Seed = scope.Seed
			}
			f.Server = config.Server
			if err := f.complete(); err != nil {
				return err
			}
			spec, err := programSpec(f.Spec, config)
			if err != nil {
				return withInstallation(err, config.Backend, config.Data)
			}
			if err := a.buildProgram(c.Context(), config); err != nil {
				return err
			}
			if moved, err := a.moveToEngine(c.Context(), errand{Args: a.args, Config: config, Out: f.out, Read: gated.baseline, Written: gated.writeBaseline}); moved {
				return err
			}
			p := &plan{command: "program", flags: f, Test: explore.Test{Subjects: []run.Spec{spec}, FailFast: f.failFast, Out: f.out}}
			p.Covered = scope
			return a.gated(p, g, answering, config.Title()).run(c.Context(), kinds.OfProgram)
		},
	}
	fs := c.Flags()
	for _, field := range config.Fields() {
		switch v := field.Value.(type) {
		case *string:
			if v == &config.Backend {
				fs.StringArrayVar(&chosen, field.Name, nil, field.Doc)
			} else {
				fs.StringVar(v, field.Name, *v, field.Doc)
			}
		case *bool:
			fs.BoolVar(v, field.Name, *v, field.Doc)
		case *int:
			fs.IntVar(v, field.Name, *v, field.Doc)
		case *time.Duration:
			fs.DurationVar(v, field.Name, *v, field.Doc)
		case settings.Section:
			if field.Name == program.DataField { // serverFlags has the other section
				fs.StringVar(&config.Data, field.Name, "", field.Doc)
			}
		case settings.Variables:
			fs.StringArrayVar(v.To, field.Name, nil, field.Doc)
		case settings.List:
			if v.Split == nil {
				fs.StringArrayVar(v.To, field.Name, nil, field.Doc)
			} else if field.Name != program.CommandField {
				fs.StringSliceVar(v.To, field.Name, nil, field.Doc)
			}
		}
	}
	_ = fs.SetAnnotation(program.BackendField, givenOnce, nil)
	server.add(c)
	_ = c.RegisterFlagCompletionFunc("backend", cobra.FixedCompletions(backends.Names(), cobra.ShellCompDirectiveNoFileComp))
	f.addResults(c)
	f.addBin(c)
	f.addRuntime(c)
	f.addFailFast(c)
	gated.add(c)
	fs.Lookup("budget").Usage = "time limit of the whole test. If the planned stories (test cases) end earlier, lockcheck uses the remaining time for further stories"
	fs.Lookup("gate").Usage = "fail only if one of these properties is violated: 'mutex', 'state' or 'liveness'. Every violation of a listed property then counts, even one that lockcheck normally ignores, for example because a lease had expired"
	fs.Lookup("allow-inconclusive").Usage = "pass even if some test cases were inconclusive, as long as at least one test case was conclusive"
	return c
}

// checkInstalled fails if a server of a program is missing. Tests on recordings replace it, because they start none.
var checkInstalled = run.Spec.Available

// programSpec returns the spec for a program that can run here. c must be valid.
func programSpec(shared run.Spec, c *program.Config) (spec run.Spec, err error) {
	if err := scenario.CheckProperties(shared.Gate); err != nil {
		return spec, err
	}
	if spec, err = shared.ForProgram(c); err != nil {
		return spec, err
	}
	if err := checkInstalled(spec); err != nil {
		return spec, scenario.UnavailableError{Err: err}
	}
	return spec, nil
}

// describeProgram completes the description with the arguments and the file, and checks it.
func (a *app) describeProgram(c *cobra.Command, config *program.Config, args []string, server serverFlags) (err error) {
	files, command := splitAtDash(c, args)
	config.Command = command
	if len(args) == 0 && !config.Contained() {
		files = describedIn(".")
	} else if len(files) == 1 && describedIn(files[0]) != nil {
		files = describedIn(files[0])
	}
	if len(files) > 0 && compose.IsFile(files[0]) {
		files, config.Files = nil, append(slices.Clone(files), config.Files...)
	}
	const putDashes = "put -- before the program's command"
	switch len(files) {
	case 0:
		config.Dir, err = os.Getwd()
	case 1:
		err = config.Read(files[0], func(field string) bool {
			return c.Flags().Changed(field) || field == program.CommandField && len(config.Command) > 0
		})
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, settings.ErrNoDescription) {
			err = fmt.Errorf("%w; if you meant the program itself, %s", err, putDashes)
		}
	default:
		err = errors.New(putDashes)
	}
	if err == nil {
		config.Server, err = server.describe(func() (*custom.Config, error) { return config.Server, nil })
	}
	if err != nil {
		return err
	}
	if config.Contained() {
		p, err := compose.Describe(c.Context(), config)
		if p != nil && !a.quiet {
			fmt.Fprintln(a.stderr, p)
		}
		if err != nil {
			return err
		}
	}
	return config.Check()
}

// describedIn returns the lockcheck.yaml of a folder, or else its compose file, or nothing.
func describedIn(dir string) []string {
	for _, find := range []func(string) (string, bool){settings.In, compose.In} {
		if path, found := find(dir); found {
			return []string{path}
		}
	}
	return nil
}
