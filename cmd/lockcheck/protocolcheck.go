package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/client/protocolcheck"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/custom"
	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/internal/sys/logfile"
	"github.com/lockcheck/lockcheck/reports"
)

// protocolFlags name the client to test and the servers that it uses.
type protocolFlags struct {
	client    string
	variant   variantFlag
	backend   string
	server    serverFlags
	endpoints endpointFlags
	nodes     int
	ttl       time.Duration
	patience  time.Duration
	bin       map[string]string
	stderr    bool
}

func (a *app) protocolCheckCommand() *cobra.Command {
	var f protocolFlags
	c := &cobra.Command{
		Use:   "protocol-check [FILE] [--client 'CMD']",
		Short: "Check whether an adapter follows the client protocol",
		Long: `Check step by step whether your adapter follows the client protocol. The adapter is the
program through which lockcheck calls your lock. lockcheck starts the servers of a backend
and two instances of the adapter, and talks to the instances as in a real test. It prints
each mistake, together with the faulty exchange. This command does not test the lock itself.

Without --client, the adapter and its servers come from FILE or lockcheck.yaml. The protocol
is described in https://github.com/lockcheck/lockcheck/blob/main/docs/client-protocol.md.

The exit status is 0 if the adapter made no mistake, 1 if it made one, 2 if the
command line is wrong, and 4 if the environment failed.`,
		Example: `  lockcheck protocol-check --client 'python3 my_lock.py' --backend redis
  lockcheck protocol-check --client ./my-lock --endpoints redis://127.0.0.1:6379
  lockcheck protocol-check --client '["./my lock","--verbose"]' --backend etcd --stderr`,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) == 1 && namesTest(args[0]) {
				return nil
			}
			return cobra.NoArgs(c, args)
		},
		RunE: func(c *cobra.Command, args []string) error {
			if _, err := a.useLockIn(c, args, false); err != nil {
				return err
			}
			return a.protocolCheck(c, f)
		},
	}
	fs := c.Flags()
	fs.StringVar(&f.client, "client", "", `command that starts the adapter of your lock, as 'COMMAND ARGS' or a JSON array`)
	fs.StringVar(&f.backend, "backend", "redis", "servers to start, such as redis or etcd")
	addLibrary(c, new(string))
	f.variant.add(c, "the usual options")
	f.server.add(c)
	f.endpoints.add(c, "URLs of servers that are already running")
	c.MarkFlagsMutuallyExclusive("endpoints", custom.Field)
	fs.IntVar(&f.nodes, "nodes", 0, "number of servers (default: as many as the backend needs)")
	fs.DurationVar(&f.ttl, "ttl", time.Second, "lease (TTL) that the clients request")
	fs.DurationVar(&f.patience, "patience", 10*time.Second, "how long to wait for each response of the adapter")
	fs.StringToStringVar(&f.bin, "bin", nil, binUsage)
	fs.BoolVar(&f.stderr, "stderr", false, "print the clients' standard error at the end")
	_ = c.RegisterFlagCompletionFunc("backend", cobra.FixedCompletions(backends.Names(), cobra.ShellCompDirectiveNoFileComp))
	return c
}

func (a *app) protocolCheck(c *cobra.Command, f protocolFlags) (err error) {
	command, err := splitCommand(f.client)
	if err != nil {
		return err
	}
	switch {
	case len(command) == 0:
		return usagef("which client? Give --client 'CMD ARGS', or begin with lockcheck init")
	case f.ttl < time.Millisecond || f.patience <= 0 || f.nodes < 0:
		return usagef("--ttl and --patience must be positive, --nodes not negative")
	case len(f.endpoints.urls) > 0 && c.Flags().Changed("backend"):
		return usagef("use either --backend, which starts servers, or --endpoints, which names running ones")
	}
	variant, err := f.variant.chosen()
	if err != nil {
		return err
	}
	command = append(command, variant.Args...)
	dir, err := guard.TempDir()
	if err != nil {
		return environment(err)
	}
	defer func() { err = errors.Join(err, guard.RemoveDir(dir)) }()

	o := protocolcheck.Options{Command: command, TTL: f.ttl, Patience: f.patience, Dir: dir}
	if len(f.endpoints.urls) > 0 {
		if o.Servers, err = f.endpoints.find(); err != nil {
			return err
		}
		o.Secrets = run.Spec{Client: command, Servers: o.Servers}.Secrets()
	} else {
		stop, err := startServers(c, f, &o)
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, stop()) }()
	}

	counts := map[protocolcheck.Result]int{}
	o.Report = func(l protocolcheck.Line) {
		counts[l.Result]++
		text := l.What
		if l.Why != "" {
			text += ": " + l.Why
		}
		fmt.Fprintf(a.stdout, "%-6s %s\n", l.Result, reports.Printable(text))
		for _, m := range l.Messages {
			fmt.Fprintf(a.stdout, "       %s\n", reports.Printable(m))
		}
	}
	if err := protocolcheck.Run(c.Context(), o); err != nil {
		switch {
		case c.Context().Err() != nil:
			return exitError{exitInterrupted, errors.New("interrupted")}
		case errors.Is(err, protocolcheck.ErrStart):
			return usage(err)
		}
		return environment(err)
	}
	if f.stderr {
		a.showLogs(dir)
	}
	fmt.Fprintf(a.stdout, "\n%d right, %d wrong, %d doubtful, %d skipped\n",
		counts[protocolcheck.Right], counts[protocolcheck.Wrong], counts[protocolcheck.Note], counts[protocolcheck.Skipped])
	if counts[protocolcheck.Wrong] > 0 {
		return ended(exitViolation)
	}
	return nil
}

// startServers starts the servers of the backend and completes o. The caller
// must call stop.
func startServers(c *cobra.Command, f protocolFlags, o *protocolcheck.Options) (stop func() error, err error) {
	var own *custom.Config
	if !c.Flags().Changed("backend") {
		if own, err = f.server.load(f.nodes); err != nil {
			return nil, err
		} else if own != nil {
			f.backend = custom.Name
		}
	}
	o.Secrets = run.Spec{Client: o.Command, Server: own}.Secrets()
	b, err := custom.FindBackend(f.backend, own)
	if err != nil {
		return nil, usage(err)
	}
	topology := backends.Options{Nodes: f.nodes, TTL: f.ttl}
	if b.MinTTL != nil {
		o.TTL = max(o.TTL, b.MinTTL(topology))
	}
	if b.Servers == nil {
		return func() error { return nil }, nil
	}
	local, err := servers.NewLocal(servers.Options{
		Dir: o.Dir, Bin: f.bin, OpenLog: func(path string) (*os.File, func(), error) { return client.OpenLog(path, o.Secrets) },
	})
	if err != nil {
		return nil, environment(err)
	}
	nodes, err := local.Start(c.Context(), b.Servers(topology))
	if err != nil {
		return nil, environment(errors.Join(err, local.Close()))
	}
	for _, n := range nodes {
		o.Servers = append(o.Servers, n.Endpoint())
	}
	return local.Close, nil
}

// showLogs prints the end of what the clients wrote to their standard error.
func (a *app) showLogs(dir string) {
	const most = 16 << 10 // bytes
	for _, name := range []string{"A", "B"} {
		title, text := "standard error", logfile.End(filepath.Join(dir, "client-"+name+".log"), most+1)
		if len(text) > most {
			title = "end of the standard error"
		}
		if text != "" {
			fmt.Fprintf(a.stdout, "\n%s of %s:\n%s\n", title, name, printableLines(strings.TrimSpace(text)))
		}
	}
}
