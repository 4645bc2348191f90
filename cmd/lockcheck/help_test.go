package main

import (
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/spf13/cobra"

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
