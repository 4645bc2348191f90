package main

import (
	"github.com/spf13/cobra"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario"
)

func (a *app) reproduceCommand() *cobra.Command {
	var f runFlags
	c := &cobra.Command{
		Use:   "reproduce NAME|FILE",
		Short: "Show a lock bug, such as two clients that hold one lock",
		Long: `Run a scenario that shows a lock bug. The exit status is 0 if the bug appeared in
every run, and 1 if it did not.`,
		Example: `  lockcheck reproduce gc-pause
  lockcheck reproduce gc-pause --backend redis --ttl 200ms --repeat 50
  lockcheck reproduce gc-pause --backend etcd --resource fenced`,
		Args:              scenarioNames(1),
		ValidArgsFunction: completeScenarios,
		PreRunE:           func(c *cobra.Command, _ []string) error { return a.useLibrary(c) },
		RunE: func(c *cobra.Command, args []string) error {
			p, err := newPlan("reproduce", f, args)
			if err != nil {
				return err
			}
			p.Expect = explore.Reproduced{}
			for _, chosen := range p.Cases {
				if chosen.Scenario.Violates == "" {
					return usagef("%s names no violation to reproduce (it is a control): use `lockcheck run %s`", chosen.Scenario.Name, args[0])
				}
			}
			return a.output(p, reproducing).run(c.Context(), scenario.Test)
		},
	}
	f.add(c)
	f.addEndpoints(c)
	f.addPace(c, 1)
	return c
}
