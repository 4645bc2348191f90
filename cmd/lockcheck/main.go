// Command lockcheck finds out whether a distributed lock keeps its promises.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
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
	// described is the program as the user's machine has read it. It is nil except in an outpost.
	described *program.Config
}

// execute runs the command in args and returns the exit status.
func (a *app) execute(ctx context.Context, args []string) int {
	a.args = args
	root := a.root()
	root.SetFlagErrorFunc(explainDuration)
	root.SetArgs(args)
	err := root.ExecuteContext(ctx)
	var s silent
	if err != nil && !errors.As(err, &s) {
		fmt.Fprintln(a.stderr, "lockcheck:", printableLines(a.hide(err)))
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
		Short: "Find the races and lock bugs of a service, a worker or a lock library",
		Long: `Is your service safe with two replicas? lockcheck runs two unchanged copies on real
servers, lets them overlap, injects faults, and compares the data with a serial run.
It also tests workers, jobs and lock libraries, and checks the logs of an incident.

Glossary: https://github.com/lockcheck/lockcheck/blob/main/docs/glossary.md`,
		Example: `  lockcheck program compose.yaml --request 'POST /orders'   test your service
  lockcheck init service && lockcheck run                   the same without Docker
  lockcheck init python && lockcheck run                    test a lock library
  lockcheck check web-1.log web-2.log                       check an incident
  lockcheck reproduce gc-pause                              see a lock fail`,
		Version:       programVersion(),
		SilenceUsage:  true,
		SilenceErrors: true,
		RunE:          func(c *cobra.Command, _ []string) error { return c.Help() },
		// If a script passes an unset variable, as in --client "$CLIENT", refuse it instead of
		// using the default.
		PersistentPreRunE: func(c *cobra.Command, _ []string) error {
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
	root.Args = func(_ *cobra.Command, args []string) error {
		if len(args) == 0 {
			return nil
		}
		var names []string
		for _, c := range root.Commands() {
			if !c.Hidden {
				names = append(names, c.Name())
			}
		}
		return registry.OneOf("command", args[0], names)
	}
	root.PersistentFlags().BoolVarP(&a.quiet, "quiet", "q", false, "show no progress")
	root.PersistentFlags().BoolVarP(&a.verbose, "verbose", "v", false, "show properties, notes and versions in reports")
	a.setHelp(root)
	root.SetOut(a.stdout)
	root.SetErr(a.stderr)
	for _, group := range []struct {
		title    string
		commands []*cobra.Command
	}{
		{"Start here:", []*cobra.Command{a.programCommand(), a.initCommand(), a.runCommand(), a.checkCommand(), a.openCommand(), a.doctorCommand()}},
		{"Look at runs:", []*cobra.Command{a.explainCommand(), a.replayCommand(), a.shrinkCommand(), a.plotCommand(), a.serveCommand()}},
		{"Choose a lock:", []*cobra.Command{a.reproduceCommand(), a.listCommand(), a.matrixCommand(), a.benchCommand(), a.sweepCommand()}},
		{"Test a lock further:", []*cobra.Command{a.verifyCommand(), a.huntCommand(), a.watchCommand(), a.protocolCheckCommand(), a.faultsCommand(), a.mutantsCommand()}},
	} {
		root.AddGroup(&cobra.Group{ID: group.title, Title: group.title})
		for _, c := range group.commands {
			c.GroupID = group.title
		}
		root.AddCommand(group.commands...)
	}
	root.AddCommand(a.schemaCommand(), a.cleanupCommand(), a.versionCommand(), a.referenceCommand())
	return root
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
