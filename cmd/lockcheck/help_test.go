package main

import (
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

func TestEveryCommandPrintsHelp(t *testing.T) {
	var try func(c *cobra.Command)
	try = func(c *cobra.Command) {
		for _, flag := range []string{"--help", "-h"} {
			var stdout, stderr strings.Builder
			a := &app{stdout: &stdout, stderr: &stderr}
			status := a.execute(t.Context(), append(strings.Fields(c.CommandPath())[1:], flag))
			if status != 0 || stderr.Len() > 0 || !strings.Contains(stdout.String(), "Usage:\n  "+c.CommandPath()) {
				t.Errorf("%s %s: status %d\n%s%s", c.CommandPath(), flag, status, &stdout, &stderr)
			}
		}
		for _, below := range c.Commands() {
			try(below)
		}
	}
	root := (&app{stdout: io.Discard, stderr: io.Discard}).root()
	root.InitDefaultCompletionCmd()
	try(root)
}

func TestEveryFlagOfALongHelpHasAGroup(t *testing.T) {
	for _, c := range (&app{stdout: io.Discard, stderr: io.Discard}).root().Commands() {
		c.InitDefaultHelpFlag()
		for _, s := range flagSections(c) {
			text := s.Text(0)
			isShort := len(flagSections(c)) == 1 && len(s.Flags) <= mostUngrouped
			if s.Title == otherFlags && !isShort {
				t.Errorf("%s: add these flags to a group in help_flags.go:\n%s", c.Name(), text)
			}
			if strings.Contains(text, "stringArray") || strings.Contains(text, "stringToString") || strings.Contains(text, "(default [])") {
				t.Errorf("%s shows Go's types:\n%s", c.Name(), text)
			}
		}
	}
}

func TestTheFlagForTestsIsOnTheFirstScreen(t *testing.T) {
	const screen = 24
	for _, command := range []string{"run", "program"} {
		var stdout strings.Builder
		(&app{stdout: &stdout, stderr: io.Discard}).execute(t.Context(), []string{command, "--help"})
		before, _, found := strings.Cut(stdout.String(), "--tests string")
		if line := strings.Count(before, "\n") + 1; !found || line > screen {
			t.Errorf("%s --help has no --tests before line %d", command, line)
		}
	}
}

// helpOf returns the output of a command line that must succeed, in a terminal of 80 columns.
func helpOf(t *testing.T, args ...string) string {
	t.Helper()
	t.Setenv("COLUMNS", "80")
	var stdout strings.Builder
	if status := (&app{stdout: &stdout, stderr: io.Discard}).execute(t.Context(), args); status != 0 {
		t.Fatalf("%v: status %d", args, status)
	}
	return stdout.String()
}

func TestTheHelpDescribesNineCommandsAndNamesTheOthers(t *testing.T) {
	help := helpOf(t, "--help")
	_, rest, _ := strings.Cut(help, "More commands:\n")
	others, _, _ := strings.Cut(rest, "\n")
	described := 0
	for _, c := range (&app{stdout: io.Discard, stderr: io.Discard}).root().Commands() {
		if !c.IsAvailableCommand() {
			continue
		}
		if strings.Contains(help, c.Short) {
			described++
		} else if !slices.Contains(strings.Fields(others), c.Name()) {
			t.Errorf("the help does not name %s", c.Name())
		}
	}
	if described != 9 {
		t.Errorf("the help describes %d commands:\n%s", described, help)
	}
}

func TestTheHelpOfRunIsShortAndLeadsToEveryFlag(t *testing.T) {
	const twoScreens = 48
	help := helpOf(t, "run", "--help")
	if lines := strings.Count(help, "\n"); lines > twoScreens {
		t.Errorf("the help of run has %d lines", lines)
	}
	var topics string
	for topic := range helpTopics {
		if !strings.Contains(help, "lockcheck help "+topic) {
			t.Errorf("the help of run does not point to the topic %s", topic)
		}
		topics += helpOf(t, "help", topic)
	}
	(&app{}).runCommand().Flags().VisitAll(func(f *pflag.Flag) {
		listed := regexp.MustCompile(`(?m)^ +--` + f.Name + `[ \[]`).MatchString(topics)
		if !f.Hidden && !listed {
			t.Errorf("no topic explains --%s", f.Name)
		}
	})
}

func TestATopicOfTheHelpIsNoCommand(t *testing.T) {
	for topic := range helpTopics {
		if status := (&app{stdout: io.Discard, stderr: io.Discard}).execute(t.Context(), []string{topic}); status != exitUsage {
			t.Errorf("lockcheck %s: status %d", topic, status)
		}
	}
}

func TestRunHasEveryFlagOfProgram(t *testing.T) {
	a := &app{stdout: io.Discard, stderr: io.Discard}
	run := a.runCommand()
	a.programCommand().Flags().VisitAll(func(f *pflag.Flag) {
		if own := run.Flag(f.Name); own == nil || own.NoOptDefVal != f.NoOptDefVal {
			t.Errorf("run does not read --%s as program does", f.Name)
		}
	})
}

func TestEveryRolePrintsHelp(t *testing.T) {
	own, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	for _, role := range selfexec.Names() {
		for _, args := range [][]string{{role, "--help"}, {role, "-h"}, {"help", role}} {
			out, err := exec.CommandContext(t.Context(), own, args...).Output()
			if err != nil || !strings.Contains(string(out), "lockcheck "+role+" ") {
				t.Errorf("%v: %v\n%s", args, err, out)
			}
		}
	}
	if !strings.HasPrefix(selfexec.Help("agent"), "usage: lockcheck agent COMMAND") {
		t.Errorf("the help of agent is %q", selfexec.Help("agent"))
	}
}
