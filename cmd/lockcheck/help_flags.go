package main

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/lockcheck/lockcheck/internal/present/manual"
)

// flagGroup is a heading in the help, with the names of its flags.
type flagGroup struct{ title, names string }

// Groups that the commands for locks and for programs share.
var (
	verdictFlags = flagGroup{"What counts", "strict accept baseline write-baseline allow-inconclusive gate property"}
	outputFlags  = flagGroup{"Output", "out junit github json tap format brief stderr save keep help"}
	serverGroup  = flagGroup{"Servers", "server server-url nodes bin versions network runtime redis-version etcd-version postgres-version pgbouncer-version"}
)

// The groups of each kind of command. The usual flags come first.
var (
	programGroups = []flagGroup{
		{"What to test", "tests request browse load once"},
		{"Your program", "backend data env build setup beside ttl name timeout confine"},
		{"Recorded tests", "only skip shard allow-failed-tests base-port"},
		{"Requests", "header prepare linger"},
		{"Compose", "compose service port env-file profile store without"},
		{"Outside APIs", "api api-answer api-mock allow-host"},
		{"Comparison", "ignore refused invariant reset strict-sessions"},
		{"Global lock", "probe work idle ready"},
		{"Faults and time", "faults budget parallel fail-fast seed"},
		verdictFlags, outputFlags, serverGroup,
	}
	lockGroups = []flagGroup{
		{"The lock", "library client variant hooks backend resource ttl production-ttl endpoints allow-remote"},
		{"Leases and pauses", "leases pauses deaths least most tail"},
		{"The matrix", "quick full against from"},
		{"Faults and time", "verify faults budget shard time for repeat parallel fail-fast named patience seed"},
		verdictFlags, outputFlags, serverGroup,
	}
	logGroups = []flagGroup{
		{"Events in your logs", "value field phrases ignore name-case"},
		{"Times in your logs", "skew zone date date-order time-unit ttl-unit"},
		{"What to check", "ttl drift model initial convention gate property timeout"},
		{"Input and output", "format ascii json out help"},
	}
)

// groupsOf returns the groups for a command's flags.
func groupsOf(c *cobra.Command) []flagGroup {
	switch {
	case c.Name() == "program":
		return programGroups
	case c.Flag("phrases") != nil:
		return logGroups
	}
	return lockGroups
}

// mostUngrouped is the largest number of flags that help lists without headings.
const mostUngrouped = 12

// otherFlags is the heading of the flags without a group.
const otherFlags = "Flags"

// flagSections returns the visible flags of a command under their headings. A flag stands in the first
// group that names it. The flags that run has only from program are left to the help of program.
func flagSections(c *cobra.Command) (sections []manual.Section) {
	var left []*pflag.Flag
	c.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if _, borrowed := f.Annotations[onlyOfPrograms]; !f.Hidden && !borrowed {
			left = append(left, presented(f))
		}
	})
	add := func(title string, flags []*pflag.Flag) {
		if len(flags) > 0 {
			sections = append(sections, manual.Section{Title: title, Flags: flags})
		}
	}
	if len(left) > mostUngrouped {
		for _, group := range groupsOf(c) {
			var members []*pflag.Flag
			for name := range strings.FieldsSeq(group.names) {
				if i := slices.IndexFunc(left, func(f *pflag.Flag) bool { return f.Name == name }); i >= 0 {
					members = append(members, left[i])
					left = slices.Delete(left, i, i+1)
				}
			}
			add(group.title, members)
		}
	}
	add(otherFlags, left)
	return sections
}

// givenOnce is the annotation of a flag that collects its values only to refuse a second one.
const givenOnce = "given once"

// presented returns a copy of a flag for the help, without the names of Go's types that pflag would print.
func presented(f *pflag.Flag) *pflag.Flag {
	shown := *f
	if kind := f.Value.Type(); kind == "stringArray" || kind == "stringToString" {
		shown.Value = repeatedText{f.Value}
		shown.DefValue = ""
		if _, once := f.Annotations[givenOnce]; !once {
			shown.Usage += " (repeatable)"
		}
	}
	return &shown
}

// repeatedText presents a flag that collects its values as a string without a default.
type repeatedText struct{ pflag.Value }

// Type implements pflag.Value.
func (repeatedText) Type() string { return "string" }

// String implements pflag.Value.
func (repeatedText) String() string { return "" }
