package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/lockcheck/lockcheck/internal/config/compose"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/config/starter"
	"github.com/lockcheck/lockcheck/internal/config/toolchain"
)

func (a *app) initCommand() *cobra.Command {
	names := strings.Join(starter.Names(), "|")
	var chosen program.Compose
	c := &cobra.Command{
		Use:   "init [" + names + "]",
		Short: "Write lockcheck.yaml for your compose file, or with a working example",
		Long: `Write an adapter, a small correct lock and lockcheck.yaml into the working folder.
"lockcheck run" then tests that lock, and you replace it with yours. The lock uses
the etcd that is built into lockcheck, and needs no library. "init service" writes a
service instead, and "init program" a job. Both are tested unchanged.

In a folder with a compose file, "init" without an argument writes only the lines of
lockcheck.yaml that are missing to test its service, with your tests if they use
Playwright or Cypress.

Nothing is overwritten: if a file is in the way, none is written.`,
		Example: `  lockcheck init python
  lockcheck run`,
		ValidArgs: starter.Names(),
		RunE: func(c *cobra.Command, args []string) error {
			if file, found := compose.In("."); found && len(args) == 0 {
				chosen.Files = []string{file}
				return a.initCompose(c.Context(), chosen)
			}
			if len(args) != 1 {
				return usagef("which language? Choose one: lockcheck init %s", names)
			}
			s, err := starter.New(args[0], ".")
			if err != nil {
				return usage(err)
			}
			kept, err := s.Write(".")
			if errors.As(err, new(starter.InTheWayError)) {
				return usagef("%w. Move that away, or start in a new folder: mkdir lock-test && cd lock-test && lockcheck init %s", err, args[0])
			} else if err != nil {
				return environment(err)
			}
			return a.started(s, kept)
		},
	}
	c.Flags().StringVar(&chosen.Subject, program.SubjectField, "", "service of the compose file to test (default: the only one that fits)")
	c.Flags().IntVar(&chosen.Port, "port", 0, "port at which that service takes requests, inside its container (default: its only one)")
	return c
}

// initCompose writes the lockcheck.yaml for a compose file in the working folder.
func (a *app) initCompose(ctx context.Context, chosen program.Compose) error {
	dir, err := os.Getwd()
	if err != nil {
		return environment(err)
	}
	p, err := compose.Read(ctx, &program.Config{Dir: dir, Compose: chosen, Service: program.Service{Requests: []string{starter.SampleRequest}}})
	if err != nil {
		return usage(err)
	}
	tests := starter.FindTests(dir)
	if _, err := starter.ForCompose(chosen.Files[0], p.Subject, p.Port, tests).Write(dir); errors.As(err, new(starter.InTheWayError)) {
		return usagef("%w. Move that away, or add the line \"compose: %s\" to it", err, chosen.Files[0])
	} else if err != nil {
		return environment(err)
	}
	fmt.Fprintf(a.stdout, "%v\nwrote %s\n\n", p, settings.FileName)
	if err := p.Check(); err != nil {
		fmt.Fprintf(a.stdout, "%v\n\n", err)
	}
	advice := "Its comments say what is missing, such as the command of your tests."
	if tests != "" {
		advice = "It runs your tests with \"" + tests + "\". Check that they use the address in BASE_URL."
	}
	fmt.Fprintln(a.stdout, advice, "Then:\n\n  lockcheck run")
	return nil
}

// started prints what init has written, and what to do next.
func (a *app) started(s starter.Starter, kept []string) error {
	w := tabwriter.NewWriter(a.stdout, 0, 0, 2, ' ', 0)
	for _, f := range s.Files {
		verb := "wrote"
		if slices.Contains(kept, f.Path) {
			verb = "kept"
		}
		fmt.Fprintf(w, "%s\t%s\t%s\n", verb, f.Path, f.Purpose)
	}
	fmt.Fprintln(w)
	for _, program := range s.Needs {
		if err := toolchain.Installed(program); err != nil {
			fmt.Fprintf(w, "%v\n\n", err)
		}
	}
	fmt.Fprintf(w, "Test it as it is, which takes a few minutes. Then put your own in %s.\n\n  lockcheck run\n", s.Edit)
	if err := w.Flush(); err != nil {
		return environment(err)
	}
	return nil
}
