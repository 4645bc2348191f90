package locktest

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"strconv"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/batch"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/run"
	_ "github.com/lockcheck/lockcheck/internal/virtual/redis" // registers the server
	"github.com/lockcheck/lockcheck/reports"
)

// defaultBudget is the default of Config.Budget.
const defaultBudget = 5 * time.Second

// Simulate is like Run, but in virtual time: a run takes milliseconds, whatever the lease.
// It needs no server, no process and no privileges. It runs each scenario once as it is.
// Then it repeats the scenario with one more fault, at each message between a client and a
// server in turn. The default scenarios are those of the suite "simulate".
//
// Servers and clients are goroutines in a bubble of package testing/synctest. So the lock
// must connect with [Env.Dial], and its Close method must end the goroutines that it has
// started. Virtual time stands still while a goroutine waits for a [sync.Mutex]. So a
// goroutine must not hold a mutex while it waits for a server or a timer, if another one
// may wait for that mutex.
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
	for _, u := range s.units {
		t.Run(u.name(), func(t *testing.T) {
			t.Helper()
			if err := run.CheckVirtual(u.Scenario, u.Spec); err != nil {
				s.skip(t, err.Error())
			}
			u.Spec = u.Spec.Virtual()
			s.simulate(t, u)
		})
	}
}

// simulate explores a scenario, and reports the first run that fails.
func (s *suite) simulate(t *testing.T, u unit) {
	t.Helper()
	out, kept, err := s.folder(t)
	if err != nil {
		t.Fatalf("locktest: %v", err)
	}
	simulation := run.Simulation{
		Options: run.Options{
			Spec:   u.Spec,
			Out:    out,
			Replay: repeatCommand(t.Name(), s.Seed),
		},
		Serve: func(ctx context.Context, in io.Reader, out io.Writer, dial client.Dialer) error {
			return serveLock(ctx, s.Config, in, out, dial)
		},
	}
	ctx, cancel := context.WithTimeout(t.Context(), cmp.Or(s.Budget, defaultBudget))
	defer cancel()
	found, err := simulation.Explore(ctx, u.Scenario, s.Budget > 0)
	if err != nil {
		t.Fatalf("locktest: %v", err)
	}
	if r := found.Run; r.Status != reports.Pass {
		text, err := reportText(r, kept)
		if err != nil {
			t.Fatalf("locktest: %v", err)
		}
		if r.Status == reports.Inconclusive && s.AllowInconclusive {
			t.Skip(text)
		}
		if r.Status == reports.Violation {
			u.Scenario = found.Scenario
			if text, err = s.confirm(t, u, out, text); err != nil {
				t.Errorf("locktest: %v", err)
			}
			text += fmt.Sprintf("\n%-10s%d of %d repeated runs in virtual time showed the violation", "Virtual", found.Returned, found.Runs)
		}
		t.Fatal(text)
	}
	covered := fmt.Sprintf("%s; seed %d%s", found.Covered(), s.Seed, s.with())
	switch {
	case len(found.Judged) > 0:
		t.Log(covered)
	case s.AllowInconclusive:
		t.Skip(covered)
	default:
		t.Fatal(covered)
	}
}

// realRuns is how many times to try to reproduce a violation on real servers.
const realRuns = 5

// confirm repeats a violation on real servers if the user wants that. It returns the report
// of the first real run with a violation, or the given text if there is none. It adds a
// line that says how many real runs had a violation.
func (s *suite) confirm(t *testing.T, u unit, out, text string) (string, error) {
	t.Helper()
	const label = "%s\n%-10s%s"
	if wanted, _ := strconv.ParseBool(os.Getenv("LOCKCHECK_REAL")); !wanted {
		return fmt.Sprintf(label, text, "Confirm", "LOCKCHECK_REAL=1 repeats it on real servers, with a process for each client"), nil
	}
	if err := u.Spec.Available(); err != nil {
		return text, fmt.Errorf("the violation cannot be repeated on real servers: %w", err)
	}
	var err error
	if u.Spec.Client, err = clientCommand(t.Name()); err != nil {
		return text, err
	}
	shown := 0
	plan := batch.Plan{
		Cases: []batch.Case{u.Case}, Repeat: realRuns, SameSeed: true, Parallel: 1, Expect: batch.Gate{}, Out: out,
		Command: func(c batch.Case) string { return "LOCKCHECK_REAL=1 " + repeatCommand(t.Name(), c.Spec.Seed) },
	}
	_, err = plan.Run(t.Context(), func(_ batch.Case, r *reports.Run, _ batch.Judgement) {
		if r.Status != reports.Violation {
			return
		}
		if shown++; shown == 1 {
			if real, err := reportText(r, s.Out != "" || artifacts()); err == nil {
				text = real
			}
		}
	})
	return fmt.Sprintf(label, text, "Real", fmt.Sprintf("%d of %d runs on real servers showed a violation", shown, realRuns)), err
}
