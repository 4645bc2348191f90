//go:build compat

package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/judge/baseline"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
)

// These tests check the promises of CHANGELOG.md. Each release has a folder compat/testdata/COMMIT:
//
//	api-exceptions.txt     apidiff and scripts/exposed find no other incompatible change. An exposed internal
//	                       type may move to another internal package, but must keep its members.
//	names.txt              each command, flag, backend, resource, scenario, fault, parameter and field exists
//	runs/                  run.json and options.json lose no value; check and replay give the same status
//	rejudged/              these runs lose no value either, but may get another status
//	flawed/                programs with one race each: their runs are checked as in runs/, and lockcheck run
//	                       fails, but passes with the baseline. A compose file is run only if there is an engine.
//	                       Each baseline.json here and in the next two folders loses no value.
//	libraries/             the run of a published library loses no value, and check fails it. With the lockcheck.yaml,
//	                       its story fails again, but passes with the baseline, which lockcheck advises writing again.
//	frameworks/            each lockcheck.yaml that init wrote is read. A run loses no value, check fails it,
//	                       and the baseline accepts its harm.
//	logs/                  with the file of phrases, check passes one log and fails the other
//	baseline.json          it accepts the run that wrote it
//	baseline-stories.json  it accepts the story in runs/stories, but not if its causes are changed
//	projects/              lockcheck run passes with the lockcheck.yaml that init wrote
//	scenarios/             each file loads with its faults; a fault at a message hits the same one
//	clients/               the adapters pass protocol-check and two scenarios, and reproduce gc-pause
//	programs/              the locktest examples and a user of Trials.Batch pass, on a PATH without etcd
//
// The stored adapters and the tests of internal/present/serve check the routes.
//
// For a new release, add a folder, and copy the examples and adapters there in which a file has changed. Make a
// symbolic link for a file that an older release has. Add runs, baselines and projects that the release's binary
// wrote. In run.json, replace the run's folder with "run", and in options.json, a program's folder with ".".
// Cut the paths of an interpreter and of the cache off a client's command. Then run
//
//	go test -tags compat -run TestCompatNames ./cmd/lockcheck -write-names "$PWD/compat/testdata/COMMIT/names.txt"

func TestCompatRunFolders(t *testing.T) {
	eachStored(t, "runs/*", func(t *testing.T, stored string) {
		dir := copyOf(t, stored)
		status := map[reports.Status]int{reports.Pass: exitOK, reports.Violation: exitViolation}[openWhole(t, dir).Run.Status]
		wantStatus(t, status, "check", dir)
		wantStatus(t, exitOK, "replay", dir)
	})
}

// A newer version may judge these runs differently, so the test asks for no status.
func TestCompatRejudgedRuns(t *testing.T) {
	eachStored(t, "rejudged/*", func(t *testing.T, stored string) {
		dir := copyOf(t, stored)
		openWhole(t, dir)
		_, err := run.CheckRun(dir, run.CheckOptions{})
		mustWork(t, err)
	})
}

// openWhole reads a run's folder, and reports each value of run.json and options.json that the result lacks.
func openWhole(t *testing.T, dir string) *run.Recorded {
	recorded, err := run.Reload(dir)
	mustWork(t, err)
	recorded.Run.Dir = "run" // where it was stored
	if b, err := backends.Find(recorded.Run.Backend); err == nil && b.Name == recorded.Spec.Backend.Name {
		recorded.Spec.Backend.Name = recorded.Run.Backend // Reload resolves an alias such as postgres
	}
	for file, opened := range map[string]any{"run.json": recorded.Run, "options.json": recorded.Spec} {
		written, err := json.Marshal(opened)
		mustWork(t, err)
		var old, now any
		mustWork(t, errors.Join(json.Unmarshal(contents(t, dir, file), &old), json.Unmarshal(written, &now)))
		wantAllOf(t, file, old, now)
	}
	return recorded
}

// wantAllOf reports each value in the JSON document old that now lacks.
func wantAllOf(t *testing.T, path string, old, now any) {
	switch old := old.(type) {
	case map[string]any:
		fields, _ := now.(map[string]any)
		for name, value := range old {
			wantAllOf(t, path+"."+name, value, fields[name])
		}
	case []any:
		items, _ := now.([]any)
		if len(items) != len(old) {
			t.Errorf("%s has %d items, had %d", path, len(items), len(old))
			return
		}
		for i := range old {
			wantAllOf(t, fmt.Sprint(path, ".", i), old[i], items[i])
		}
	default:
		if old != now {
			t.Errorf("%s is %v, was %v", path, now, old)
		}
	}
}

func TestCompatScenarios(t *testing.T) {
	eachStored(t, "scenarios/*", func(t *testing.T, file string) {
		_, err := scenario.Load([]string{file}, 0)
		mustWork(t, err)
	})
}

// A fault without a command counts chunks, as in the release that saved it.
func TestCompatFaultsAtMessages(t *testing.T) {
	eachStored(t, "scenarios/messages.yaml", func(t *testing.T, file string) {
		out, err := lockcheck(t, "run", file, "--backend", "redis", "--ttl", "700ms", "--json", "--out", t.TempDir()).Output()
		var r reports.Run
		mustWork(t, errors.Join(err, json.Unmarshal(out, &r)))
		if want := "latency at the answer of redis to A's acquire 1 [SET k PX 700 NX → OK]"; r.AtMessage != want || r.Faults != 1 {
			t.Errorf("%d faults: %q, want %q", r.Faults, r.AtMessage, want)
		}
	})
}

func TestCompatBaselines(t *testing.T) {
	eachStored(t, "baseline.json", func(t *testing.T, file string) {
		wantAccepted(t, file, "frozen-holder")
	})
}

// This plays the stored story, because a seed generates other stories in other versions.
func TestCompatBaselinesOfStories(t *testing.T) {
	eachStored(t, "baseline-stories.json", func(t *testing.T, file string) {
		story := filepath.Join(file, "../runs/stories/scenario.yaml")
		wantAccepted(t, file, story)

		other := filepath.Join(t.TempDir(), "baseline.json")
		mustWork(t, os.WriteFile(other, bytes.ReplaceAll(contents(t, file), []byte(`"cause": "`), []byte(`"cause": "not `)), 0o600))
		wantStatus(t, exitViolation, append(runBrokenLock(story), "--baseline", other)...)
	})
}

// runBrokenLock returns the arguments that play a scenario on the lock of the stored baselines.
func runBrokenLock(scenario string) []string {
	return []string{"run", scenario, "--backend", "redis", "--ttl", "1s", "--client", "lockcheck mutant release-without-owner-check"}
}

// wantAccepted checks that a scenario fails without the baseline, and passes with it.
func wantAccepted(t *testing.T, baseline, scenario string) {
	t.Helper()
	wantStatus(t, exitViolation, runBrokenLock(scenario)...)
	wantStatus(t, exitOK, append(runBrokenLock(scenario), "--baseline", baseline)...)
}

// TestCompatProjects runs the lockcheck.yaml of a lock and of a program. The flags only shorten the test.
func TestCompatProjects(t *testing.T) {
	eachStored(t, "projects/*", func(t *testing.T, stored string) {
		flag, property := "--budget=10s", "lease" // it holds in every story, unlike mutex with a frozen holder
		if filepath.Base(stored) == "program" {
			flag, property = "--faults=kill", "state" // this is the invariant of the file
		}
		cmd := lockcheck(t, "run", "--json", flag)
		cmd.Dir = copyOf(t, stored)
		var log bytes.Buffer
		cmd.Stderr = &log
		out, err := cmd.Output()
		var r reports.Run
		if err := errors.Join(err, json.Unmarshal(out, &r)); err != nil || r.Backend != "etcd" || r.Coverage == nil || r.Verdict(property) != checker.Held {
			t.Errorf("%v; want generated stories on etcd in which %s holds:\n%s%s", err, property, &log, out)
		}
	})
}

// TestCompatFlawedPrograms uses the run, the lockcheck.yaml and the baseline of programs that have one race.
func TestCompatFlawedPrograms(t *testing.T) {
	eachStored(t, "flawed/*", func(t *testing.T, stored string) {
		dir := copyOf(t, stored)
		recorded := openWhole(t, filepath.Join(dir, "run"))
		wantStatusIn(t, dir, exitViolation, "check", "run")
		if recorded.Spec.Runtime == run.DockerRuntime {
			newTeam(t) // skips the rest without an engine, compose and images
		}
		wantStatusIn(t, dir, exitOK, "replay", "run")
		wantStatusIn(t, dir, exitViolation, "run", "--fail-fast")
		wantStatusIn(t, dir, exitOK, "run", "--baseline", "baseline.json")
	})
}

func TestCompatBaselinesOpenWhole(t *testing.T) {
	eachStored(t, "*/*/baseline.json", func(t *testing.T, file string) {
		known, err := baseline.ReadBaseline(file)
		mustWork(t, err)
		written, err := json.Marshal(known)
		mustWork(t, err)
		var old, now any
		mustWork(t, errors.Join(json.Unmarshal(contents(t, file), &old), json.Unmarshal(written, &now)))
		wantAllOf(t, "baseline.json", old, now)
	})
}

func TestCompatLibraries(t *testing.T) {
	eachStored(t, "libraries/*", func(t *testing.T, stored string) {
		dir := copyOf(t, stored)
		openWhole(t, filepath.Join(dir, "run"))
		wantStatusIn(t, dir, exitViolation, "check", "run")
		wantStatusIn(t, dir, exitViolation, "run", "run/scenario.yaml")
		cmd := lockcheck(t, "run", "run/scenario.yaml", "--baseline", "baseline.json")
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil || !bytes.Contains(out, []byte("Add --write-baseline")) {
			t.Errorf("%v; want a pass, and advice to write the baseline again:\n%s", err, out)
		}
	})
}

func TestCompatFrameworks(t *testing.T) {
	eachStored(t, "frameworks/*", func(t *testing.T, stored string) {
		dir := copyOf(t, stored)
		mustWork(t, new(program.Config).Read(dir, func(string) bool { return false }))
		if _, err := os.Stat(filepath.Join(dir, "run")); err != nil {
			return
		}
		r := openWhole(t, filepath.Join(dir, "run")).Run
		wantStatusIn(t, dir, exitViolation, "check", "run")
		known, err := baseline.ReadBaseline(filepath.Join(dir, "baseline.json"))
		mustWork(t, err)
		if !r.Harm().CoveredBy(known.Accepted(r.Scenario, r.Backend, r.Resource)...) {
			t.Errorf("the baseline does not accept %v", r.Harm())
		}
	})
}

func TestCompatPhrases(t *testing.T) {
	eachStored(t, "logs", func(t *testing.T, stored string) {
		dir := copyOf(t, stored)
		wantStatusIn(t, dir, exitOK, "check", "--phrases", "phrases.txt", "pass.log")
		wantStatusIn(t, dir, exitViolation, "check", "--phrases", "phrases.txt", "violation.log")
	})
}

func TestCompatAdapters(t *testing.T) {
	eachStored(t, "clients/*", func(t *testing.T, stored string) {
		dir := copyOf(t, stored)
		var client string
		switch filepath.Base(stored) {
		case "python":
			client = "/usr/bin/python3 " + dir + "/redis_lock.py" // scripts/install-servers installs its library
		case "node":
			client = "node " + dir + "/ioredis.js"
			mustWork(t, os.Symlink(filepath.Join(stored, "../../../../../clients/node/node_modules"), dir+"/node_modules"))
		case "go":
			client = dir + "/client"
			if out, err := exec.Command("go", "-C", stored, "build", "-ldflags=-w", "-o", client, "./goredis").CombinedOutput(); err != nil {
				t.Fatalf("%v:\n%s", err, out)
			}
		}
		for _, command := range [][]string{{"protocol-check"}, {"run", "no-fault", "frozen-holder"}, {"reproduce", "gc-pause"}} {
			wantStatus(t, exitOK, append(command, "--backend", "redis", "--ttl", "1s", "--client", client)...)
		}
	})
}

// TestCompatPrograms runs the Go tests of each release, with a PATH that lacks etcd.
func TestCompatPrograms(t *testing.T) {
	// A stored TestMain imports the internal package guardtest, which has moved. The overlay restores its old path.
	internal, err := filepath.Abs("../../internal")
	mustWork(t, err)
	overlay := filepath.Join(t.TempDir(), "overlay.json")
	moved := fmt.Appendf(nil, `{"Replace": {%q: %q}}`, internal+"/guard/guardtest/main.go", internal+"/sys/guard/guardtest/main.go")
	mustWork(t, os.WriteFile(overlay, moved, 0o600))
	eachStored(t, "programs", func(t *testing.T, dir string) {
		bin := t.TempDir()
		for _, name := range []string{"go", "gcc", "as", "ld", "redis-server"} {
			if path, err := exec.LookPath(name); err == nil {
				mustWork(t, os.Symlink(path, filepath.Join(bin, name)))
			}
		}
		cmd := exec.Command("go", "-C", dir, "test", "-count=1", "-vet=off", "-ldflags=-w", "-overlay", overlay, "./...")
		cmd.Env = append(os.Environ(), "LOCKCHECK_REQUIRE=1", "PATH="+bin)
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("%v:\n%s", err, out)
		}
	})
}

// copyOf returns a copy of a folder. A link to the same file of an older release becomes that file.
func copyOf(t *testing.T, stored string) string {
	dir := t.TempDir()
	if out, err := exec.Command("cp", "-RL", stored+"/.", dir).CombinedOutput(); err != nil {
		t.Fatalf("%v:\n%s", err, out)
	}
	return dir
}

// wantStatus runs lockcheck in an empty folder, and checks its exit status.
func wantStatus(t *testing.T, want int, args ...string) {
	t.Helper()
	wantStatusIn(t, t.TempDir(), want, args...)
}

func wantStatusIn(t *testing.T, dir string, want int, args ...string) {
	t.Helper()
	cmd := lockcheck(t, args...)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != want {
		t.Errorf("%q: %v, want exit status %d:\n%s", args, err, want, out)
	}
}
