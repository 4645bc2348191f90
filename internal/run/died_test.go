package run_test

import (
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/reports"
)

// Clients of a dead server only see timeouts and refused connections. The run must
// name the server instead, and not go on.
func TestAServerThatDiesEndsTheRun(t *testing.T) {
	steps := `
name: test
clients: [A, B]
steps:
  - {client: A, do: acquire}
  - {client: B, do: acquire, within: 60s}
`
	workload := strings.Replace(head, "6 ttl", "60s", 1)
	for _, c := range []struct{ name, backend, program, scenario string }{
		{"steps", "redis", "redis-server", steps},
		{"workload", "redis", "redis-server", workload},
		{"workload on etcd", "etcd", "etcd", workload},
	} {
		t.Run(c.name, func(t *testing.T) {
			o := options(t, c.backend)
			o.TTL = 10 * time.Second // clients are still working or waiting when the server dies
			var once sync.Once
			killed := make(chan time.Time, 1)
			o.Watch = func(e history.Event) {
				if e.F == history.Acquire && e.Type == history.OK {
					go once.Do(func() { killed <- killServer(t, c.program) })
				}
			}
			r, err := run.Run(t.Context(), parse(t, c.scenario), o)
			if err != nil {
				t.Fatal(err)
			}
			if took := time.Since(<-killed); took > 5*time.Second { // usually less than one, but this machine may be busy
				t.Errorf("the run went on for %v", took)
			} else {
				t.Logf("the run ended after %v", took)
			}
			reasons := strings.Join(r.Reasons, "\n")
			if r.Status != reports.Error || !strings.Contains(reasons, "ended by itself: signal: killed; the end of ") || strings.Contains(reasons, "context") {
				t.Errorf("status %s: %s; want an error with how the server ended, and its log", r.Status, reasons)
			}
			if left := processesOf(t, c.program); len(left) > 0 {
				t.Errorf("still running: %v", left)
			}
		})
	}
}

// killServer kills one server of this process from outside the run, and returns when.
func killServer(t *testing.T, program string) time.Time {
	all := processesOf(t, program)
	if len(all) == 0 {
		t.Errorf("no process runs %s", program)
		return time.Now()
	}
	if err := syscall.Kill(all[0], syscall.SIGKILL); err != nil {
		t.Error(err)
	}
	return time.Now()
}

// processesOf returns the processes that this one started and that run a program.
func processesOf(t *testing.T, program string) []int {
	all, err := guard.Tree(os.Getpid())
	if err != nil {
		t.Error(err)
	}
	var found []int
	for _, pid := range all {
		command, _ := exec.Command("ps", "-o", "comm=", "-p", strconv.Itoa(pid)).Output() // it may have ended
		if strings.TrimSpace(string(command)) == program {
			found = append(found, pid)
		}
	}
	return found
}
