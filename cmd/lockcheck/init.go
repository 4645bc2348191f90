package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/lockcheck/lockcheck/internal/config/project"
	"github.com/lockcheck/lockcheck/internal/config/starter"
)

func (a *app) initCommand() *cobra.Command {
	names := strings.Join(starter.Names(), "|")
	return &cobra.Command{
		Use:   "init " + names,
		Short: "Write a small lock and lockcheck.yaml, to start your own test from",
		Long: `Write an adapter, a small correct lock and lockcheck.yaml into the working folder.
"lockcheck run" then tests that lock, and you replace it with yours. The lock uses
the etcd that is built into lockcheck, and needs no library. "init service" writes a
service instead, and "init program" a job. Both are tested unchanged.

Nothing is overwritten: if a file is in the way, none is written.`,
		Example: `  lockcheck init python
  lockcheck run`,
		ValidArgs: starter.Names(),
		RunE: func(_ *cobra.Command, args []string) error {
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
		if err := project.Installed(program); err != nil {
			fmt.Fprintf(w, "%v\n\n", err)
		}
	}
	fmt.Fprintf(w, "Test it as it is, which takes a few minutes. Then put your own in %s.\n\n  lockcheck run\n", s.Edit)
	if err := w.Flush(); err != nil {
		return environment(err)
	}
	return nil
}
