package faults

import (
	"os"
	"runtime"
	"strconv"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario/player"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/internal/wire"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Simulations leave no goroutine, no file and no memory behind. LOCKCHECK_SOAK is the number
// of runs.
func TestSimulationsLeaveNothing(t *testing.T) {
	serverstest.Gate(t)
	runs, err := strconv.Atoi(os.Getenv("LOCKCHECK_SOAK"))
	if err != nil {
		runs = 200
	}
	c, out := caseOf(t, "turns", "redis"), t.TempDir()
	c.Spec = c.Spec.Virtual()
	disturbed := func(with ...scenarios.MessageFault) *reports.Run {
		r, err := run.Play(t.Context(), run.WithFaults(c.Scenario, with...), run.Options{Spec: c.Spec, Out: out, Player: player.Player{}})
		if err != nil {
			t.Fatal(err)
		}
		if len(r.Violated()) > 0 {
			t.Fatalf("with %v: %s", with, r.Headline())
		}
		return r.Run
	}
	faults := sets{singleFaults(c.Scenario, ofOperations(wire.Recorded(disturbed().History)), wanted(nil, false)), 1}
	explore.Spread(faults.singles, 1, theme)
	var before remains
	for n := range runs {
		if n == runs/10 {
			before = measure(t) // caches and pools are full now
		}
		if r := disturbed(faults.at(n)...); r.AtMessage == "" {
			t.Fatalf("run %d has no fault", n)
		}
	}
	after := measure(t)
	// NumGoroutine is inexact while goroutines end. One that was left behind never ends.
	for began := time.Now(); after.goroutines > before.goroutines && time.Since(began) < 30*time.Second; time.Sleep(10 * time.Millisecond) {
		after.goroutines = runtime.NumGoroutine()
	}
	t.Logf("%d runs: %+v, then %+v", runs, before, after)
	if after.goroutines > before.goroutines || after.files > before.files || after.heap > before.heap+1<<20 {
		stacks := make([]byte, 1<<16)
		t.Errorf("%d runs left something behind: %+v, then %+v\n%s", runs, before, after, stacks[:runtime.Stack(stacks, true)])
	}
	if left, err := os.ReadDir(out); err != nil || len(left) > 0 {
		t.Errorf("%d files remain in the runs' folder: %v", len(left), err)
	}
}

// remains is what runs may leave behind in this process.
type remains struct {
	goroutines, files int
	heap              uint64 // in bytes
}

func measure(t *testing.T) remains {
	t.Helper()
	open, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Skip("open files cannot be counted here: ", err)
	}
	runtime.GC()
	runtime.GC() // empties the pools
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return remains{runtime.NumGoroutine(), len(open), m.HeapAlloc}
}
