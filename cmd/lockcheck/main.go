// Command lockcheck finds out whether a distributed lock keeps its promises.
package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"golang.org/x/term"

	_ "github.com/lockcheck/lockcheck/backends/all"          // registers all backends
	_ "github.com/lockcheck/lockcheck/internal/client/agent" // registers the command agent
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/sys/home"
	"github.com/lockcheck/lockcheck/internal/sys/registry"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
	"github.com/lockcheck/lockcheck/reports"
)

func main() {
	selfexec.Main() // this process may be a client or a server of a run
	os.Exit(runApp())
}

func runApp() int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	context.AfterFunc(ctx, stop) // a second signal kills the program; the guard then cleans up
	a := &app{stdout: os.Stdout, stderr: os.Stderr}
	return a.execute(ctx, os.Args[1:])
}

// app holds the output streams that all commands share.
type app struct {
	stdout, stderr io.Writer
	args           []string // of the command line
	quiet          bool     // show no progress
	verbose        bool     // show the details of reports
	ciOpened       bool     // the command has tried to open its files for continuous integration
	// described is the program as the user's machine has read it. It is nil except in an outpost.
	described *program.Config
}

// execute runs the command in args and returns the exit status.
func (a *app) execute(ctx context.Context, args []string) int {
	a.args = args
	root := a.root()
	root.SetFlagErrorFunc(explainFlag)
	root.SetArgs(args)
	c, err := root.ExecuteContextC(ctx)
	var s silent
	if err != nil && !errors.As(err, &s) {
		fmt.Fprintln(a.stderr, "lockcheck:", printableLines(a.hide(err)))
		a.reportEarlyEnd(c, err)
	}
	return exitStatus(err)
}

// hide returns the message of an error without the secrets of the command line.
func (a *app) hide(err error) string { return secret.Find(a.args, nil).Hide(err.Error()) }

// printableLines applies reports.Printable to each line of a text.
func printableLines(text string) string {
	lines := strings.Split(strings.ReplaceAll(text, "\t", "    "), "\n")
	for i := range lines {
		lines[i] = reports.Printable(lines[i])
	}
	return strings.Join(lines, "\n")
}

func (a *app) root() *cobra.Command {
	root := &cobra.Command{
		Use:   "lockcheck",
		Short: "Test a distributed lock, and the service that relies on it",
		Long: `lockcheck is a Jepsen-style harness for distributed locks. It starts real servers, drives
concurrent clients, and injects pauses, partitions and failovers. It then checks the history
for mutual exclusion, leases, fencing and linearizability. It also finds races in the
service around a lock.

Manual: https://github.com/lockcheck/lockcheck#documentation`,
		Example: `  # See two clients hold one lock:
  lockcheck reproduce gc-pause
  # Run many clients under random faults:
  lockcheck run contention --backend etcd --faults pause,partition
  # Run a suite of scenarios, and compare the results with the expected ones:
  lockcheck verify start --backend etcd
  # Gate CI on your own lock. "lockcheck init python" (or node, go, java) writes its adapter:
  lockcheck run ci --backend redis --client ./my-lock --strict --production-ttl 30s
  # Find races in a service:
  lockcheck run compose.yaml --tests 'npm test'`,
		Version:       programVersion(),
		SilenceUsage:  true,
		SilenceErrors: true,
		RunE:          func(c *cobra.Command, _ []string) error { return c.Help() },
		// If a script passes an unset variable, as in --client "$CLIENT", refuse it instead of
		// using the default.
		PersistentPreRunE: func(c *cobra.Command, _ []string) error {
			emptyReports(c)
			var err error
			c.Flags().Visit(func(f *pflag.Flag) {
				list, isList := f.Value.(pflag.SliceValue)
				if f.Value.Type() == "string" && f.Value.String() == "" || isList && len(list.GetSlice()) == 0 {
					err = usagef("--%s is empty: give it a value, or leave it out", f.Name)
				}
			})
			return err
		},
	}
	root.Args = knownCommand
	root.PersistentFlags().BoolVarP(&a.quiet, "quiet", "q", false, "show no progress")
	root.PersistentFlags().BoolVarP(&a.verbose, "verbose", "v", false, "add the checked properties, notes and versions to each report")
	cobra.EnableCommandSorting = false
	root.SetOut(a.stdout)
	root.SetErr(a.stderr)
	for _, group := range []struct {
		title    string
		commands []*cobra.Command
	}{
		{"Test:", []*cobra.Command{a.reproduceCommand(), a.runCommand(), a.verifyCommand(), a.initCommand()}},
		{"Inspect:", []*cobra.Command{a.checkCommand(), a.openCommand(), a.replayCommand()}},
		{"Look up:", []*cobra.Command{a.listCommand(), a.doctorCommand()}},
	} {
		root.AddGroup(&cobra.Group{ID: group.title, Title: group.title})
		for _, c := range group.commands {
			c.GroupID = group.title
		}
		root.AddCommand(group.commands...)
	}
	root.AddCommand(
		a.programCommand(), a.huntCommand(), a.watchCommand(), a.protocolCheckCommand(),
		a.explainCommand(), a.shrinkCommand(), a.plotCommand(), a.serveCommand(),
		a.matrixCommand(), a.benchCommand(), a.sweepCommand(), a.faultsCommand(), a.mutantsCommand(),
		a.schemaCommand(), a.cleanupCommand(), a.versionCommand(), a.referenceCommand(),
	)
	a.setHelp(root)
	return root
}

// knownCommand refuses an argument of the root, because that names no command. It suggests what the user may have meant.
func knownCommand(root *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	var names, meant []string
	for _, c := range root.Commands() {
		if !c.Hidden {
			names = append(names, c.Name())
		}
		if slices.Contains(c.SuggestFor, args[0]) {
			meant = append(meant, strconv.Quote(c.Name()))
		}
	}
	if meant != nil {
		return usagef("unknown command %q: did you mean %s?", args[0], strings.Join(meant, " or "))
	}
	return registry.OneOf("command", args[0], names)
}

// explainFlag improves the error of a flag. After an unknown command, the command is the mistake.
func explainFlag(c *cobra.Command, err error) error {
	if c.HasParent() {
		return explainDuration(c, err)
	}
	return cmp.Or(knownCommand(c, c.Flags().Args()), err)
}

// terminal reports whether w is a terminal, and its width in columns.
func terminal(w io.Writer) (width int, ok bool) {
	if c, isUsers := w.(home.Console); isUsers {
		return c.Columns()
	}
	f, isFile := w.(*os.File)
	if !isFile || !term.IsTerminal(int(f.Fd())) {
		return 0, false
	}
	width, _, err := term.GetSize(int(f.Fd()))
	return width, err == nil && width > 0
}

// width returns the width for output in columns: that of the terminal,
// $COLUMNS, or 100.
func (a *app) width() int {
	if w, ok := terminal(a.stdout); ok {
		return w
	}
	if w, err := strconv.Atoi(os.Getenv("COLUMNS")); err == nil && w > 0 {
		return w
	}
	return 100
}

// color reports whether output may be coloured (see no-color.org).
func (a *app) color() bool {
	_, tty := terminal(a.stdout)
	return tty && os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb"
}
