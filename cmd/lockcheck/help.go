package main

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// flagGroups are the headings under which help lists the flags of commands that make
// runs. All other flags come last.
var flagGroups = []struct {
	title string
	names []string
}{
	{"Your program", []string{"request", "load", "once", "env", "setup", "prepare", "header"}},
	{"What to run", []string{"backend", "data", "resource", "library", "client", "endpoints", "allow-remote", "ttl", "production-ttl", "nodes", "faults", "seed"}},
	{"How often", []string{"repeat", "budget", "parallel", "fail-fast"}},
	{"What counts", []string{"gate", "strict", "allow-inconclusive", "baseline", "write-baseline"}},
	{"Output", []string{"out", "json", "junit", "tap", "github"}},
	{"Servers", []string{"bin", "versions", "network", "runtime", "redis-version", "etcd-version", "postgres-version", "pgbouncer-version"}},
}

// mostUngrouped is the largest number of flags that help lists without headings.
const mostUngrouped = 12

// flagHelp returns the help on a command's flags, wrapped to width columns.
func flagHelp(c *cobra.Command, width int) string {
	var all []*pflag.Flag
	c.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			all = append(all, f)
		}
	})
	var b strings.Builder
	list := func(title string, flags []*pflag.Flag) {
		set := pflag.NewFlagSet("", pflag.ContinueOnError)
		set.SortFlags = false
		for _, f := range flags {
			set.AddFlag(f)
		}
		b.WriteString("\n" + title + ":\n" + set.FlagUsagesWrapped(width))
	}
	if len(all) > mostUngrouped {
		for _, group := range flagGroups {
			var members []*pflag.Flag
			for _, name := range group.names {
				if f := c.LocalFlags().Lookup(name); f != nil {
					members = append(members, f)
					all = slices.DeleteFunc(all, func(other *pflag.Flag) bool { return other == f })
				}
			}
			if len(members) > 0 {
				list(group.title, members)
			}
		}
	}
	if len(all) > 0 {
		list("Flags", all)
	}
	return strings.TrimRight(b.String(), "\n")
}

// setHelp makes help group the flags and wrap at words.
func (a *app) setHelp(root *cobra.Command) {
	cobra.EnableCommandSorting = false
	cobra.AddTemplateFunc("flagHelp", func(c *cobra.Command) string { return flagHelp(c, a.width()) })
	usage := root.UsageTemplate()
	from, to := "{{if .HasAvailableLocalFlags}}", "{{if .HasAvailableInheritedFlags}}"
	i, j := strings.Index(usage, from), strings.Index(usage, to)
	root.SetUsageTemplate(usage[:i] + from + "\n{{flagHelp .}}{{end}}" + usage[j:])
}
