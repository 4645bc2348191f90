// Package scripts_test tests how servers are installed. It runs stubs in place of package managers.
package scripts_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// folder returns a new folder with executable files. Each is a shell script.
func folder(t *testing.T, scripts map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range scripts {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+text+"\n"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// run runs a command in dir, and returns its output and then what it has written to $LOG.
func run(t *testing.T, dir string, env []string, command ...string) string {
	t.Helper()
	log := filepath.Join(t.TempDir(), "log")
	cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
	cmd.Dir, cmd.Env = dir, append(env, "LOG="+log, "GITHUB_OUTPUT="+log)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	logged, _ := os.ReadFile(log) // it is missing if nothing was logged
	return string(out) + string(logged)
}

// install runs the script as a user with these programs, on a machine without servers.
func install(t *testing.T, user, programs string, args ...string) string {
	t.Helper()
	text, err := os.ReadFile("install-servers")
	if err != nil {
		t.Fatal(err)
	}
	// The servers of this machine must not count.
	stubs := map[string]string{"install-servers": strings.ReplaceAll(string(text), " /usr/", " /nonexistent/"), "id": "echo " + user}
	for name := range strings.FieldsSeq(programs) {
		stubs[name] = `echo "${0##*/} $*" >>"$LOG"`
	}
	if strings.Contains(programs, "password") {
		stubs["sudo"] = "exit 1"
	}
	dir := folder(t, stubs)
	return run(t, dir, []string{"PATH=" + dir}, append([]string{"/bin/sh", "install-servers"}, args...)...)
}

func TestThePackageManagerIsOneThatTheUserMayRun(t *testing.T) {
	for _, c := range []struct{ user, programs, want string }{
		{"1000", "apt-get brew sudo", "sudo -n apt-get install .* redis-server"},
		{"1000", "apt-get brew password", "brew install -q redis etcd postgresql pgbouncer"},
		{"1000", "dnf brew", "brew install -q redis etcd postgresql pgbouncer"},
		{"1000", "brew sudo", "brew install -q redis"},
		{"1000", "apt-get password", "no permission"},
		{"1000", "sudo", "there is no known package manager"},
		{"0", "apt-get brew", "apt-get install .* redis-server"},
		{"0", "dnf", "dnf install .* postgresql-server"},
		{"0", "apk", "apk add -q redis"},
	} {
		if out := install(t, c.user, c.programs); !regexp.MustCompile("(?m)^" + c.want).MatchString(out) {
			t.Errorf("user %s with %s: want %q in\n%s", c.user, c.programs, c.want, out)
		}
	}
}

func TestLargeServersAreInstalledIfTheyAreNamed(t *testing.T) {
	for args, want := range map[string]string{
		"": "pgbouncer\n", "zookeeper": "pgbouncer zookeeper\n", "mariadb zookeeper": "pgbouncer mariadb-server zookeeper\n",
		"tests": "pgbouncer mariadb-server zookeeper chromium ",
	} {
		if _, installed, _ := strings.Cut(install(t, "0", "apt-get", strings.Fields(args)...), "apt-get install"); !strings.Contains(installed, want) {
			t.Errorf("with %q it installs %q, want %q in that", args, installed, want)
		}
	}
}

// step returns the command with which GitHub runs a step of the action.
func step(t *testing.T, name string) []string {
	t.Helper()
	var action struct {
		Runs struct{ Steps []struct{ Name, Run string } }
	}
	text, err := os.ReadFile("../action.yml")
	if err := errors.Join(err, yaml.Unmarshal(text, &action)); err != nil {
		t.Fatal(err)
	}
	for _, s := range action.Runs.Steps {
		if s.Name == name {
			return []string{"bash", "--noprofile", "--norc", "-eo", "pipefail", "-c", s.Run}
		}
	}
	t.Fatalf("the action has no step %q", name)
	return nil
}

func TestTheActionInstallsTheServersThatItsInputsName(t *testing.T) {
	dir := folder(t, map[string]string{"install": `echo "$*"`, "lockcheck.yaml": "backend: mariadb-session", "own.yaml": "as: {B: zookeeper}"})
	for _, c := range []struct{ inputs, program, want string }{
		{"redis no-fault gc-pause --allow-inconclusive", "", ""},
		{"mariadb-lease ci", "", "mariadb"},
		{"redis ci\n--backend zookeeper", "", "zookeeper"},
		{"all ci", "", "mariadb zookeeper"},
		{"redis own.yaml", "", "zookeeper"},
		{"redis", "lockcheck.yaml", "mariadb"},
		{"redis", ".", "mariadb"},
	} {
		env := []string{"PATH=" + os.Getenv("PATH"), "INSTALL=./install", "INPUTS=" + c.inputs, "PROGRAM=" + c.program}
		if got := run(t, dir, env, step(t, "Install servers")...); got != c.want+"\n" {
			t.Errorf("%+v: it installs %q", c, got)
		}
	}
}

func TestTheActionKeepsAGoThatCanFetchToolchains(t *testing.T) {
	for program, want := range map[string]string{"echo local": "found=true\n", "echo": "", "exit 127": ""} {
		dir := folder(t, map[string]string{"go": program})
		if got := run(t, dir, []string{"PATH=" + dir}, step(t, "Look for Go")...); got != want {
			t.Errorf("with a go that does %q: %q, want %q", program, got, want)
		}
	}
}
