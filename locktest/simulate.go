package locktest

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"runtime/debug"
	"strconv"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/faults"
	"github.com/lockcheck/lockcheck/internal/run"
	_ "github.com/lockcheck/lockcheck/internal/virtual/redis" // registers the server
	"github.com/lockcheck/lockcheck/reports"
)

// defaultBudget is the default of Config.Budget for a named scenario.
const defaultBudget = 5 * time.Second

// Simulate is like Run, but in virtual time: a run takes milliseconds, whatever the lease.
// It needs no server, no process and no privileges. By default it generates the same stories
// as Run, except those with wrong clocks. No client starts while its servers are down, because a
// failed constructor may leave goroutines behind. It runs a named scenario once as it is, and then
// with one more fault, at each message between a client and a server in turn.
//
// Servers and clients are goroutines in a bubble of package testing/synctest. So the lock
// must connect with [Env.Dial], and its Close method must end the goroutines that it has
// started. Virtual time stands still while a goroutine waits for a [sync.Mutex]. So a
// goroutine must not hold a mutex while it waits for a server or a timer, if another one
// may wait for that mutex.
//
// The test fails if the lock uses a command, an option or a Lua library that the simulated
// Redis lacks. The failure names it.
func Simulate(t *testing.T, c Config) {
	t.Helper()
	if len(c.Scenarios) == 0 {
		c.Scenarios = []string{"simulate"}
	}
	if process != nil {
		serveAs(t, c)
		return
	}
	s, err := newSuite(c)
	if err != nil {
		t.Fatalf("locktest: %v", err)
	}
	if lacksEtcd(s.Servers) {
		t.Fatalf("locktest: to simulate locks on %s, import %s", s.Servers, etcdtestPackage)
	}
	// Each run leaves a megabyte of garbage. By default, the small heap of a test would be
	// collected after every few runs.
	defer debug.SetGCPercent(debug.SetGCPercent(400))
	s.each(t, func(t *testing.T, u unit) {
		t.Helper()
		if err := run.CheckVirtual(u.Scenario, u.Spec); err != nil {
			s.skip(t, err.Error()+"; test this with locktest.Run")
		}
		if u.stories {
			s.tell(t, u.Spec.Virtual())
		} else {
			s.simulate(t, u)
		}
	})
}

// simulate explores a scenario, and reports the first run that fails.
func (s *suite) simulate(t *testing.T, u unit) {
	t.Helper()
	test, kept := s.test(t)
	test.Cases = []explore.Case{u.Case}
	m := faults.Simulation{Time: cmp.Or(s.Budget, defaultBudget), Combine: s.Budget > 0}
	result, err := test.Run(t.Context(), m.Test)
	if err != nil {
		t.Fatalf("locktest: %v", err)
	}
	text := fmt.Sprintf("%s; seed %d%s", m.Covered(), s.Seed, s.with())
	for _, f := range result.Findings { // there is at most one
		if text, err = reportText(f.Run, kept); err != nil {
			t.Fatalf("locktest: %v", err)
		}
		if f.Run.Status == reports.Violation {
			if text, err = s.confirm(t, test, f.Case, text); err != nil {
				t.Errorf("locktest: %v", err)
			}
			text += fmt.Sprintf("\n%-10s%d of %d repeated runs in virtual time showed the violation", "Virtual", f.Hits, f.Runs)
		}
	}
	s.end(t, result, text)
	t.Log(text)
}

// realRuns is how many times to try to reproduce a violation on real servers.
const realRuns = 5

// confirm repeats a violation on real servers if the user wants that. It returns the report
// of the first real run with a violation, or the given text if there is none. It adds a
// line that says how many real runs had a violation.
func (s *suite) confirm(t *testing.T, test explore.Test, c explore.Case, text string) (string, error) {
	t.Helper()
	const label = "%s\n%-10s%s"
	if wanted, _ := strconv.ParseBool(os.Getenv("LOCKCHECK_REAL")); !wanted {
		return fmt.Sprintf(label, text, "Confirm", "LOCKCHECK_REAL=1 repeats it on real servers, with a process for each client"), nil
	}
	if err := c.Spec.Available(); err != nil {
		return text, fmt.Errorf("the violation cannot be repeated on real servers: %w", err)
	}
	command, err := clientCommand(t.Name())
	if err != nil {
		return text, err
	}
	c.Spec.Runtime, c.Spec.Client = run.LocalRuntime, command
	test.Command = func(c explore.Case) string { return "LOCKCHECK_REAL=1 " + repeatCommand(t.Name(), c.Spec.Seed) }
	again := &explore.Finding{}
	_, err = test.Run(t.Context(), func(ctx context.Context, test *explore.Test) (err error) {
		again, err = test.Repeat(ctx, c, explore.Quorum{Runs: realRuns, Alone: true})
		return err
	})
	if again.Trial != nil {
		if report, err := reportText(again.Run, s.Out != "" || artifacts()); err == nil {
			text = report
		}
	}
	return fmt.Sprintf(label, text, "Real", fmt.Sprintf("%d of %d runs on real servers showed a violation", again.Hits, again.Runs)), err
}
