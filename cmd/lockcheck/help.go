package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/lockcheck/lockcheck/internal/present/manual"
)

// usualFlags are the flags that the help of run shows, each with a text that fits on one line.
var usualFlags = []struct{ name, usage string }{
	{"backend", "servers to start, such as redis or etcd"},
	{"library", "published lock to test, as NAME[@VERSION]"},
	{"client", "command of the adapter of your own lock"},
	{"production-ttl", "lease that your lock has in production"},
	{"faults", "faults to inject, as in pause,partition"},
	{"tests", "command of your service's tests"},
	{"request", "request to race, as 'POST /orders'"},
	{"only", "test only the routes with this text"},
	{"strict", "fail if a part of the test was left out"},
	{"baseline", "file of known findings, which pass"},
	{"budget", "time limit of the whole test"},
	{"seed", "seed of all random choices"},
	{"junit", "write JUnit XML to this file"},
}

const afterUsualFlags = `All flags for a lock:                       lockcheck help lock
All flags for a service, worker or job:     lockcheck help service

Exit status: 0 passed, 1 finding, 2 wrong input, 3 inconclusive,
4 a server, a client or the machine failed, 130 interrupted.`

// helpTopics has the arguments of help that name no command, each with the command whose flags it lists.
var helpTopics = map[string]struct{ title, command string }{
	"lock":    {`The flags of "lockcheck run" for a lock.`, "run"},
	"service": {`The flags of "lockcheck run" for a service, a worker or a job.`, "program"},
}

// usageTemplate is the help after a command's description. In the root's help, a command gets its own line only if it is in a group.
const usageTemplate = `Usage:
{{- if .Runnable}}
  {{.UseLine}}
{{- end}}
{{- if .HasAvailableSubCommands}}
  {{.CommandPath}} [command]
{{- end}}

{{- if .Aliases}}

Aliases:
  {{.NameAndAliases}}
{{- end}}

{{- if .HasExample}}

Examples:
{{.Example}}
{{- end}}

{{- if not .HasParent}}
{{- range $group := .Groups}}

{{.Title}}
{{- range $.Commands}}{{if eq .GroupID $group.ID}}
  {{rpad .Name 10}} {{.Short}}
{{- end}}{{end}}
{{- end}}

More commands:
 {{range .Commands}}{{if and .IsAvailableCommand (not .GroupID)}} {{.Name}}{{end}}{{end}}
{{- else if .HasAvailableSubCommands}}

Available Commands:
{{- range .Commands}}{{if .IsAvailableCommand}}
  {{rpad .Name .NamePadding}} {{.Short}}
{{- end}}{{end}}
{{- end}}

{{- if .HasAvailableLocalFlags}}

{{flagHelp .}}
{{- end}}

{{- if .HasAvailableInheritedFlags}}

Global Flags:
{{.InheritedFlags.FlagUsages | trimTrailingWhitespaces}}
{{- end}}

{{- if .HasAvailableSubCommands}}

Use "{{.CommandPath}} [command] --help" for more information about a command.
{{- end}}
`

// setHelp shortens the help of the root and of run, groups the flags, and adds the topics. The root must have its commands.
func (a *app) setHelp(root *cobra.Command) {
	cobra.AddTemplateFunc("flagHelp", func(c *cobra.Command) string {
		if c.Name() == "run" {
			return usualFlagHelp(c, a.width())
		}
		return flagHelp(c, a.width())
	})
	root.SetUsageTemplate(usageTemplate)
	a.addHelpTopics(root)
}

// addHelpTopics extends cobra's command help. Cobra's own topics are commands that exit with 0,
// so a mistyped "lockcheck service" would pass in CI.
func (a *app) addHelpTopics(root *cobra.Command) {
	root.InitDefaultHelpCmd()
	help, _, _ := root.Find([]string{"help"})
	helpOnCommand := help.Run
	help.Run = func(c *cobra.Command, args []string) {
		topic, isTopic := helpTopics[strings.Join(args, " ")]
		if !isTopic {
			helpOnCommand(c, args)
			return
		}
		owner, _, _ := root.Find([]string{topic.command})
		fmt.Fprintf(a.stdout, "%s\n\n%s\n", topic.title, flagHelp(owner, a.width()))
	}
}

// usualFlagHelp returns the short help on the flags of run.
func usualFlagHelp(run *cobra.Command, width int) string {
	var usual manual.Section
	for _, f := range usualFlags {
		shown := presented(run.Flag(f.name))
		shown.Usage = f.usage
		usual.Flags = append(usual.Flags, shown)
	}
	return "Usual flags:\n" + usual.Text(width) + "\n\n" + afterUsualFlags
}

// flagHelp returns the help on a command's flags, and the notes that follow them.
func flagHelp(c *cobra.Command, width int) string {
	var parts []string
	for _, s := range flagSections(c) {
		parts = append(parts, s.Title+":\n"+s.Text(width))
	}
	if notes := c.Annotations[manual.Notes]; notes != "" {
		parts = append(parts, notes)
	}
	return strings.Join(parts, "\n\n")
}

// withNotes returns the annotations of a command whose help has a text after its flags.
func withNotes(text string) map[string]string { return map[string]string{manual.Notes: text} }
