package main

import (
	"cmp"
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/lockcheck/lockcheck/backends/resource"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/internal/library"
	"github.com/lockcheck/lockcheck/internal/sys/registry"
	"github.com/lockcheck/lockcheck/nemesis"
	"github.com/lockcheck/lockcheck/scenarios"
)

// lists returns, for each argument of the command, the rows to print: names with their
// descriptions.
var lists = map[string]func() ([][2]string, error){
	"suites":    listSuites,
	"scenarios": listScenarios,
	"libraries": func() (rows [][2]string, _ error) {
		for _, l := range library.All() {
			facts := l.Ecosystem + "; on " + cmp.Or(l.Server, strings.Join(l.Backends, ", "))
			if l.Lease > 0 {
				facts += "; lease " + l.Lease.String()
			}
			rows = append(rows, [2]string{l.String(), l.Summary + " [" + facts + "]"})
		}
		return rows, nil
	},
	"moves": func() (rows [][2]string, _ error) {
		for _, m := range moves.List() {
			if m.Needs != "" {
				m.Summary += " [" + m.Needs + "]"
			}
			rows = append(rows, [2]string{m.Name, m.Summary})
		}
		return rows, nil
	},
	"backends": listBackends,
	"resources": func() ([][2]string, error) {
		var rows [][2]string
		for _, name := range resource.Names() {
			k, err := resource.Find(name)
			if err != nil {
				return nil, err
			}
			rows = append(rows, [2]string{name, k.Summary})
		}
		return rows, nil
	},
	"faults": func() ([][2]string, error) {
		var rows [][2]string
		for _, name := range nemesis.Names() {
			k, err := nemesis.Find(name)
			if err != nil {
				return nil, err
			}
			summary := k.Summary
			if k.Available != nil {
				if err := k.Available(); err != nil {
					summary += " (unavailable: " + err.Error() + ")"
				}
			}
			rows = append(rows, [2]string{name, summary})
		}
		return rows, nil
	},
}

func (a *app) listCommand() *cobra.Command {
	names := []string{"suites", "scenarios", "libraries", "backends", "resources", "faults", "moves"}
	return &cobra.Command{
		Use:       "list [" + strings.Join(names, "|") + "]",
		Short:     "List the suites, scenarios, libraries, backends, resources, faults and moves",
		Args:      cobra.MaximumNArgs(1),
		ValidArgs: names,
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) == 1 {
				for _, name := range names {
					if args[0] == name || args[0]+"s" == name {
						return a.list(name)
					}
				}
				return usagef("cannot list %q%s", args[0], registry.Hint(args[0], names))
			}
			for _, name := range names {
				fmt.Fprintf(a.stdout, "%s\n\n", strings.ToUpper(name))
				if err := a.list(name); err != nil {
					return err
				}
				fmt.Fprintln(a.stdout)
			}
			return nil
		},
	}
}

func (a *app) list(name string) error {
	rows, err := lists[name]()
	if err != nil {
		return environment(err)
	}
	w := tabwriter.NewWriter(a.stdout, 0, 0, 2, ' ', 0)
	for _, row := range rows {
		fmt.Fprintf(w, "%s\t%s\n", row[0], row[1])
	}
	return w.Flush()
}

// completeScenarios completes names of embedded scenarios, and files as
// usual.
func completeScenarios(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
	all, err := scenarios.List()
	if err != nil {
		return nil, cobra.ShellCompDirectiveDefault
	}
	var names []string
	for _, s := range all {
		names = append(names, s.Name+"\t"+s.Summary)
	}
	return names, cobra.ShellCompDirectiveDefault
}
