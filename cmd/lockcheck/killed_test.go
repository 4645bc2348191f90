package main

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/servers"
)

// patience bounds the wait for events that should take milliseconds.
const patience = 20 * time.Second

// TestEndedHarnessLeavesNothing ends the program in the middle of a run, while a
// client is frozen. No process and no temporary file may be left, and the
// history must still be checkable.
func TestEndedHarnessLeavesNothing(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("looks for processes in /proc")
	}
	tests := []struct {
		signal  syscall.Signal
		backend string
		status  int // of the program; -1 if it was killed
	}{
		{syscall.SIGKILL, "redis", -1},
		{syscall.SIGKILL, "etcd", -1},
		{syscall.SIGKILL, "postgres-session", -1},
		{syscall.SIGINT, "redis", exitInterrupted},
		{syscall.SIGTERM, "etcd", exitInterrupted},
		{syscall.SIGTERM, "postgres-xact", exitInterrupted},
	}
	for _, tt := range tests {
		t.Run(fmt.Sprintf("%v/%s", tt.signal, tt.backend), func(t *testing.T) {
			software, _, _ := strings.Cut(tt.backend, "-")
			if _, err := servers.Find(t.Context(), software, ""); err != nil {
				t.Skip(err)
			}
			tmp, err := os.MkdirTemp("", "lockcheck-test-")
			if err != nil {
				t.Fatal(err)
			}
			defer os.RemoveAll(tmp)
			if err := os.Chmod(tmp, 0o755); err != nil { // for servers that do not run as root
				t.Fatal(err)
			}
			out := t.TempDir()
			mark := fmt.Sprintf("LOCKCHECK_TEST_RUN=%s-%d", t.Name(), time.Now().UnixNano())
			cmd := lockcheck(t, "reproduce", "gc-pause", "--backend", tt.backend, "--ttl", "60s", "--out", out)
			cmd.Env = append(os.Environ(), mark, "TMPDIR="+tmp)
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			dir := waitForFreeze(t, out)
			if err := cmd.Process.Signal(tt.signal); err != nil {
				t.Fatal(err)
			}
			_ = cmd.Wait()
			if got := cmd.ProcessState.ExitCode(); got != tt.status {
				t.Errorf("exit status is %d, want %d", got, tt.status)
			}
			await(t, "no process of the run is left", func() (bool, string) {
				left := processesWith(mark)
				return len(left) == 0, strings.Join(left, "\n")
			})
			await(t, "no temporary file is left", func() (bool, string) {
				left, err := os.ReadDir(tmp)
				return err == nil && len(left) == 0, fmt.Sprint(left, err)
			})
			check := lockcheck(t, "check", dir)
			text, _ := check.CombinedOutput()
			if got := check.ProcessState.ExitCode(); got != exitInconclusive {
				t.Errorf("check of what was recorded has status %d, want %d:\n%s", got, exitInconclusive, text)
			}
		})
	}
}

// lockcheck is a command of this program: the test binary under its name.
// Commands that read a history end at the first signal.
func TestCheckEndsAtTheFirstSignal(t *testing.T) {
	for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM} {
		t.Run(signal.String(), func(t *testing.T) {
			cmd := lockcheck(t, "check", "-")
			in, err := cmd.StdinPipe()
			if err != nil {
				t.Fatal(err)
			}
			defer in.Close() // until then, more input may follow
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			if _, err := in.Write(bytes.Repeat([]byte("\n"), 1<<17)); err != nil { // more than a pipe holds, so check is reading
				t.Fatal(err)
			}
			if err := cmd.Process.Signal(signal); err != nil {
				t.Fatal(err)
			}
			late := time.AfterFunc(patience, func() { cmd.Process.Kill() })
			defer late.Stop()
			_ = cmd.Wait() // ProcessState has the status
			if got := cmd.ProcessState.ExitCode(); got != exitInterrupted {
				t.Errorf("exit status %d, want %d", got, exitInterrupted)
			}
		})
	}
}

// TestAnInterruptionIsInAllResults interrupts tests in which nothing has failed so far.
func TestAnInterruptionIsInAllResults(t *testing.T) {
	// Each client and each copy leaves a line when it starts.
	const note = `echo >>"$0"; exec "$@"`
	for name, tt := range map[string]struct {
		args   []string
		starts int // after which a run has passed
	}{
		"scenarios": {[]string{"run", "no-fault", "--ttl", "10s", "--repeat", "1000"}, 6},
		"stories":   {[]string{"run", "ci", "--parallel", "1"}, 6},
		"program":   {[]string{"program", "--once"}, 3},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cmd := lockcheck(t, append(tt.args, "--backend", "memory", "--json", "--github", "--junit", "junit.xml", "--tap", "tap.txt")...)
			if name == "program" {
				cmd.Args = append(cmd.Args, "--", "sh", "-c", "echo >>starts; flock {dir} {payload}")
			} else {
				cmd.Args = append(cmd.Args, "--client", asArray([]string{"sh", "-c", note, "starts", cmd.Path, "worker", "memory"}))
			}
			var stdout, stderr bytes.Buffer
			cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = t.TempDir(), append(os.Environ(), "GITHUB_STEP_SUMMARY=summary.md"), &stdout, &stderr
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			defer cmd.Process.Kill()
			read := func(name string) string {
				text, _ := os.ReadFile(filepath.Join(cmd.Dir, name))
				return string(text)
			}
			await(t, "the test is under way", func() (bool, string) { return len(read("starts")) >= tt.starts, "too few starts" })
			if err := cmd.Process.Signal(os.Interrupt); err != nil {
				t.Fatal(err)
			}
			_ = cmd.Wait() // ProcessState has the status
			if got := cmd.ProcessState.ExitCode(); got != exitInterrupted {
				t.Errorf("exit status %d, want %d:\n%s", got, exitInterrupted, &stderr)
			}
			for want, text := range map[string]string{
				`<error message="interrupted: `:           read("junit.xml"),
				`not ok \d+ - the rest of the test`:       read("tap.txt"),
				`\*\*errored\*\* \| the rest of the test`: read("summary.md"),
				`::error title=.*::interrupted: `:         stderr.String(),
			} {
				if !regexp.MustCompile(want).MatchString(text) {
					t.Errorf("want %s in:\n%s", want, text)
				}
			}
			if regexp.MustCompile(`"status":"pass".*"coverage":`).Match(stdout.Bytes()) {
				t.Errorf("the stories pass:\n%s", &stdout)
			}
		})
	}
}

func lockcheck(t testing.TB, args ...string) *exec.Cmd {
	t.Helper()
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	link := filepath.Join(t.TempDir(), "lockcheck")
	if err := os.Symlink(exe, link); err != nil {
		t.Fatal(err)
	}
	return exec.Command(link, args...)
}

// waitForFreeze waits until a run in out has frozen its client, and returns the
// run's folder.
func waitForFreeze(t *testing.T, out string) (dir string) {
	t.Helper()
	await(t, "a client is frozen", func() (bool, string) {
		files, _ := filepath.Glob(filepath.Join(out, "2*", "history.jsonl"))
		if len(files) == 0 {
			return false, "there is no history"
		}
		dir = filepath.Dir(files[0])
		history, err := os.ReadFile(files[0])
		return bytes.Contains(history, []byte(`"type":"ok","f":"pause"`)), fmt.Sprintf("%s %v", history, err)
	})
	return dir
}

// await waits until done reports true, and reports its last message on failure.
func await(t *testing.T, what string, done func() (bool, string)) {
	t.Helper()
	deadline := time.Now().Add(patience)
	for {
		ok, last := done()
		if ok {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("waited %v until %s: %s", patience, what, last)
		}
		time.Sleep(5 * time.Millisecond)
	}
}

// processesWith lists the processes whose environment contains the variable.
func processesWith(variable string) []string {
	var found []string
	files, _ := filepath.Glob("/proc/[0-9]*/environ")
	for _, file := range files {
		env, err := os.ReadFile(file)
		if err != nil || !bytes.Contains(append([]byte{0}, env...), append([]byte{0}, variable...)) {
			continue
		}
		cmdline, _ := os.ReadFile(filepath.Join(filepath.Dir(file), "cmdline"))
		found = append(found, filepath.Dir(file)+" "+string(bytes.ReplaceAll(cmdline, []byte{0}, []byte{' '})))
	}
	return found
}
