package main

import (
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"testing"
)

// A campaign of hours makes thousands of runs. It may keep their verdicts, but
// not their histories, reports, or processes.
func TestCampaignKeepsNoRuns(t *testing.T) {
	const (
		runs = 50
		part = 10      // runs at each end whose smallest heaps are compared
		most = 4 << 10 // bytes per run
	)
	file := filepath.Join(t.TempDir(), "overlap.yaml")
	text := "name: overlap\nsummary: A writes when its lease has ended\nclients: [A, B]\nttl: 20ms\nsteps:\n" +
		// Without a fault, lockcheck would suspect a slow machine, and repeat each run with longer leases.
		"  - {client: A, do: acquire}\n  - {fault: pause, on: A}\n  - {client: B, do: acquire, within: 10s}\n  - {heal: pause}\n  - {client: A, do: write}\n"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	var heaps heapWriter
	a := &app{stdout: &heaps, stderr: io.Discard, quiet: true}
	status := a.execute(t.Context(), []string{"run", file, "--backend", "memory", "--repeat", strconv.Itoa(runs), "--json", "--out", t.TempDir()})
	if status != exitViolation || len(heaps) != runs {
		t.Fatalf("exit status %d after %d runs, want %d after %d", status, len(heaps), exitViolation, runs)
	}
	first, last := slices.Min(heaps[part:2*part]), slices.Min(heaps[runs-part:])
	if kept := (last - first) / (runs - 2*part); kept > most {
		t.Errorf("%d bytes are kept of each run, more than %d: the heap after each was\n%d", kept, most, heaps)
	}
}

// heapWriter records the heap in use, without garbage, at each write. There is one
// write per run.
type heapWriter []int64

func (w *heapWriter) Write(b []byte) (int, error) {
	runtime.GC()
	runtime.GC() // pools survive one collection
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	*w = append(*w, int64(m.HeapAlloc))
	return len(b), nil
}
