package main

import (
	"errors"
	"flag"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
	"go.yaml.in/yaml/v3"
	"golang.org/x/tools/txtar"

	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

var update = flag.Bool("update", false, "rewrite the expected output in testdata/script")

func TestMain(m *testing.M) {
	selfexec.Main() // the test binary also runs as the clients and servers of its runs
	serverstest.UseAllPlaces()
	testscript.Main(m, map[string]func(){"lockcheck": scriptedApp, "hostile": hostile, "spoilt": spoilt})
}

// crashVariable names the file that gets a copy of each crash of the program in a script.
const crashVariable = "LOCKCHECK_TEST_CRASHES"

// scriptedApp is the program as scripts run it. It crashes if porcupine disagrees.
func scriptedApp() {
	if f, err := os.OpenFile(os.Getenv(crashVariable), os.O_WRONLY|os.O_APPEND, 0); err == nil {
		_ = debug.SetCrashOutput(f, debug.CrashOptions{})
	}
	useRecordings()
	os.Exit(runApp())
}

// failOnDisagreement fails a script in which porcupine disagrees, even if it ignores the program's status.
func failOnDisagreement(e *testscript.Env) error {
	t := e.T().(testing.TB)
	crashes := filepath.Join(t.TempDir(), "crashes")
	e.Setenv(crashVariable, crashes)
	e.Defer(func() {
		if text, _ := os.ReadFile(crashes); strings.Contains(string(text), "porcupine disagrees") {
			t.Errorf("%s", text)
		}
	})
	return os.WriteFile(crashes, nil, 0o600)
}

// TestScripts runs the real program on the scripts in testdata/script. They
// may use testscript's commands and conditions, and these:
//
//	exits N program args...   run it: it must end with status N
//	conforms NAME FILE LINES  each line is as the schema of that name says
//	build FOLDER              compile a program of $EXAMPLES into the working folder
//	action FILE               write the script with which the GitHub Action runs lockcheck
//	guide PAGE FIELD          print the configuration in a page of docs that has this field
//	recorded                  from here on, searches of programs run on recordings, except in the gate
//	[redis] [etcd] [postgres]  the server is installed
//	[npm-tools]                the packages of $EXAMPLES are installed
//	[npm-clients]              the packages of $NODE_CLIENTS are installed
//	[long]                     CI or the gate is running
//	[gate]                     the gate is running
//	[live]                     the command recorded uses real servers: in the gate, and with -record
//	[root]                     these tests run as root
func TestScripts(t *testing.T) {
	t.Parallel()
	goCache, err := exec.Command("go", "env", "GOCACHE").Output()
	if err != nil {
		t.Fatal(err)
	}
	testscript.Run(t, testscript.Params{
		Dir:                 "testdata/script",
		UpdateScripts:       *update,
		RequireExplicitExec: true,
		Setup: func(e *testscript.Env) error {
			admitScript(e.T().(testing.TB))
			// Servers that do not run as root must be able to enter it.
			e.Setenv("TMPDIR", os.TempDir())
			if cache, err := os.UserCacheDir(); err == nil {
				e.Setenv("USER_CACHE", cache) // scripts/install-servers puts MySQL there
			}
			for _, name := range []string{"GOGC", servers.TemplatesVariable} { // set by make test
				e.Setenv(name, os.Getenv(name))
			}
			e.Setenv("GOCACHE", strings.TrimSpace(string(goCache))) // scripts have no home, and init-go builds
			e.Setenv("XDG_STATE_HOME", filepath.Join(e.WorkDir, ".state"))
			examples, err := filepath.Abs("../../examples/programs")
			e.Setenv("EXAMPLES", examples)
			e.Setenv("NODE_CLIENTS", filepath.Join(examples, "../../clients/node"))
			return errors.Join(err, failOnDisagreement(e))
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){"exits": exits, "conforms": conforms, "build": build, "action": action, "unpack": unpack, "guide": guide, "recorded": recorded},
		Condition: func(name string) (bool, error) {
			if folder, ok := npmFolders[name]; ok {
				_, err := os.Stat(folder)
				return err == nil, nil
			}
			if module, ok := strings.CutPrefix(name, "python:"); ok {
				return exec.Command("/usr/bin/python3", "-c", "import "+module).Run() == nil, nil
			}
			switch name {
			case "redis", "etcd", "postgres", "mysql", "mariadb":
				b, err := servers.Find(t.Context(), name, "")
				return err == nil && b.Path != "embedded", nil
			case "long":
				return serverstest.WantsLong(), nil
			case "live":
				return isLive(), nil
			case "gate":
				return serverstest.WantsGate(), nil
			case "python-hooks":
				return exec.Command("python3", "-c", "from sys import monitoring").Run() == nil, nil
			case "root":
				return os.Geteuid() == 0, nil
			}
			return false, errors.New("unknown condition " + name)
		},
	})
}

// admitScript skips a script that this kind of run does not need, and otherwise waits for room for it.
func admitScript(t testing.TB) {
	archive, err := txtar.ParseFile(filepath.Join("testdata", "script", path.Base(t.Name())+".txtar"))
	if err != nil {
		t.Fatal(err)
	}
	commands := string(archive.Comment)
	isRecorded := slices.Contains(strings.Split(commands, "\n"), "recorded")
	switch {
	case testing.Short() && !isRecorded:
		t.Skip("-short runs only the scripts that use recordings")
	case *records && !isRecorded:
		t.Skip("the script uses no recordings")
	case serverstest.WantsGate() && !isRecorded && !strings.Contains(commands, "gate]"):
		t.Skip("run by .ci/run")
	case serverstest.WantsGate():
		serverstest.Gate(t)
	}
	serverstest.Admit(t)
}

// npmFolders maps a condition of the scripts to the folder that must exist for it.
var npmFolders = map[string]string{
	"npm-tools":     "../../examples/programs/node_modules",
	"npm-clients":   "../../clients/node/node_modules/mongodb-lock",
	"npm-workers":   "../../examples/workers/node_modules",
	"npm-express":   "../../examples/express/node_modules",
	"npm-supertest": "testdata/supertest/node_modules",
	"playwright":    "../../examples/services/boxoffice/node_modules/@playwright/test",
}

func build(ts *testscript.TestScript, _ bool, args []string) {
	out, err := exec.Command("go", "build", "-ldflags=-s -w", "-o", ts.MkAbs(filepath.Base(args[0])), filepath.Join(ts.Getenv("EXAMPLES"), args[0])).CombinedOutput()
	if err != nil {
		ts.Fatalf("%v: %s", err, out)
	}
}

// unpack copies the files of an archive in testdata into the script's folder.
func unpack(ts *testscript.TestScript, _ bool, args []string) {
	archive, err := txtar.ParseFile("testdata/" + args[0] + ".txtar")
	ts.Check(err)
	files, err := txtar.FS(archive)
	ts.Check(err)
	ts.Check(os.CopyFS(ts.MkAbs("."), files))
}

func action(ts *testscript.TestScript, _ bool, args []string) {
	script, err := actionScript()
	ts.Check(errors.Join(err, os.WriteFile(ts.MkAbs(args[0]), []byte(script), 0o600)))
}

// actionScript returns the script with which the GitHub Action runs lockcheck.
func actionScript() (string, error) {
	var file struct {
		Runs struct{ Steps []struct{ Name, Run string } }
	}
	text, err := os.ReadFile("../../action.yml")
	err = errors.Join(err, yaml.Unmarshal(text, &file))
	for _, step := range file.Runs.Steps {
		if step.Name == "Run" {
			return step.Run, err
		}
	}
	return "", errors.Join(err, errors.New("the action has no step Run"))
}

func exits(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: exits N program args...")
	}
	want, err := strconv.Atoi(args[0])
	ts.Check(err)
	got := 0
	if err := ts.Exec(args[1], args[2:]...); err != nil {
		var exit *exec.ExitError
		if !errors.As(err, &exit) {
			ts.Fatalf("%v", err)
		}
		got = exit.ExitCode()
	}
	if got != want {
		ts.Fatalf("exit status %d, want %d", got, want)
	}
}
