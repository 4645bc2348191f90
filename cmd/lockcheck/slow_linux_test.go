package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
)

// TestABudgetAndASignalEndATestWhoseLanesNeverOpen has clients that hang at their start, after the first few.
func TestABudgetAndASignalEndATestWhoseLanesNeverOpen(t *testing.T) {
	serverstest.Long(t)
	const hangsLater = `echo >>starts; if [ "$(wc -l <starts)" -gt 6 ]; then touch hangs; exec sleep 3600; fi; exec "$@"`
	for name, tt := range map[string]struct {
		backend, budget string
		signal          os.Signal
		status          int
	}{
		"SIGINT":  {"redis", "1h", syscall.SIGINT, exitInterrupted},
		"SIGTERM": {"redis-cluster", "1h", syscall.SIGTERM, exitInterrupted},
		"budget":  {"redis", "2s", nil, exitInconclusive},
	} {
		t.Run(name, func(t *testing.T) {
			serverstest.Need(t, "redis")
			t.Parallel()
			// With this lease, the first story outlasts the test.
			cmd := lockcheck(t, "run", "ci", "--backend", tt.backend, "--budget", tt.budget, "--ttl", "10m")
			cmd.Args = append(cmd.Args, "--client", asArray([]string{"sh", "-c", hangsLater, "sh", cmd.Path, "worker", tt.backend}))
			mark := fmt.Sprintf("LOCKCHECK_TEST_RUN=%s-%d", t.Name(), time.Now().UnixNano())
			var out bytes.Buffer
			cmd.Dir = t.TempDir()
			cmd.Env = append(os.Environ(), mark)
			cmd.Stdout, cmd.Stderr = &out, &out
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			defer cmd.Process.Kill()
			ended := make(chan error, 1)
			go func() { ended <- cmd.Wait() }()
			stuck := time.AfterFunc(3*time.Minute, func() { _ = cmd.Process.Signal(syscall.SIGQUIT) }) // prints the stacks
			defer stuck.Stop()
			for tt.signal != nil && len(ended) == 0 {
				if _, err := os.Stat(filepath.Join(cmd.Dir, "hangs")); err == nil {
					_ = cmd.Process.Signal(tt.signal) // the status shows whether it arrived
					break
				}
				time.Sleep(20 * time.Millisecond)
			}
			<-ended
			if got := cmd.ProcessState.ExitCode(); got != tt.status {
				t.Errorf("exit status %d, want %d:\n%s", got, tt.status, &out)
			}
			await(t, "no process of the run is left", func() (bool, string) {
				left := processesWith(mark)
				return len(left) == 0, strings.Join(left, "\n")
			})
		})
	}
}

// TestManyCostlyClientsAllStart asks for so many clients at once that two processors cannot start them
// within the time that each has.
func TestManyCostlyClientsAllStart(t *testing.T) {
	serverstest.Gate(t)
	const burnsTwoSeconds = `(ulimit -t 2; while :; do :; done); exec "$@"`
	cmd := lockcheck(t, "run", "no-fault", "--backend", "memory", "--ttl", "30s", "--repeat", "9", "--parallel", "9", "--out", t.TempDir())
	cmd.Args = append(cmd.Args, "--client", asArray([]string{"sh", "-c", burnsTwoSeconds, "sh", cmd.Path, "worker", "memory"}))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v:\n%s", err, out)
	}
}
