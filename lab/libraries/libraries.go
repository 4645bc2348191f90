// Package libraries measures what four faults do to each lock of the catalogue. The results are in
// docs/libraries.json, and a table of them is in docs/choose.md. It also plays the
// whole suite ci on those locks, and compares the verdicts with the expected ones.
package libraries

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/library"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/lab/matrix"
	"github.com/lockcheck/lockcheck/reports"
)

const (
	longestLease = 30 * time.Second
	usualLease   = 10 * time.Second // for a library without a default
)

// Row has the results of one lock.
type Row struct {
	Name       string `json:"name"`
	Version    string `json:"version,omitempty"`
	Lease      int64  `json:"lease_ms"` // of the manifest, or 0
	TTL        int64  `json:"ttl_ms"`   // of the runs
	Date       string `json:"date"`
	Pause      Cell   `json:"pause"`
	Partition  Cell   `json:"partition"`
	LostAnswer Cell   `json:"lost_answer"`
	Failover   Cell   `json:"failover"`
}

// Cells returns the cells in the order of the table's columns.
func (r Row) Cells() []Cell { return []Cell{r.Pause, r.Partition, r.LostAnswer, r.Failover} }

// Cell is the result of one run.
type Cell struct {
	Words   string         `json:"words"`
	Sense   matrix.Sense   `json:"sense"`
	Command string         `json:"command,omitempty"` // "" if nothing was run
	Status  reports.Status `json:"status,omitempty"`
}

// failovers lists the backends with replicas, each with its scenario for locks and for semaphores.
// The first that fits is used.
var failovers = []struct{ backend, lock, semaphore string }{
	{"redis-cluster", "new-primary", "new-primary"},
	{"redis-replicated", "redis-failover", ""},
	{"postgres-replicated-lease", "postgres-lease-failover", ""},
	{"etcd", "new-leader", "new-leader"},
	{"zookeeper", "new-leader", "new-leader"},
}

// Runner measures locks with the commands that the table shows.
type Runner struct {
	Program  string // path of lockcheck
	Out      string // parent of the runs' folders; a run that is already there is not repeated
	Progress io.Writer
}

// Measure returns the row of a lock. A run that the machine cannot make is an error, and an inconclusive one is not.
func (r Runner) Measure(ctx context.Context, l library.Lock) (Row, error) {
	row := Row{
		Name: l.Name, Version: l.Version, Lease: l.Lease.Milliseconds(), TTL: ttlOf(l).Milliseconds(),
		Date: time.Now().Format(time.DateOnly), Failover: open("not tested"),
	}
	// This scenario suits all locks, and its run tells whether the lock is a semaphore.
	first, err := r.fill(ctx, l, trial{&row.LostAnswer, "lost-grant", "", describeLostAnswer})
	if err != nil {
		return Row{}, err
	}
	for _, t := range row.furtherTrials(l, first.permits() > 1) {
		if _, err := r.fill(ctx, l, t); err != nil {
			return Row{}, err
		}
	}
	return row, nil
}

func ttlOf(l library.Lock) time.Duration { return min(cmp.Or(l.Lease, usualLease), longestLease) }

// trial says how to fill a cell.
type trial struct {
	cell     *Cell
	scenario string
	backend  string // "" means the library's default
	describe func(result) Cell
}

func (r *Row) furtherTrials(l library.Lock, isSemaphore bool) []trial {
	choose := func(lock, semaphore string) string {
		if isSemaphore {
			return semaphore
		}
		return lock
	}
	trials := []trial{
		{&r.Pause, choose("frozen-holder", "frozen-permit"), "", describePause},
		{&r.Partition, choose("cut-holder", "cut-permit"), "", describePartition},
	}
	if r.LostAnswer.Words == missedGrant.Words {
		trials = append(trials, trial{&r.LostAnswer, "lost-second-answer", "", describeLostAnswer})
	}
	for _, f := range failovers {
		scenario := choose(f.lock, f.semaphore)
		if scenario != "" && l.CheckBackend(f.backend) == nil {
			return append(trials, trial{&r.Failover, scenario, f.backend, describeFailover})
		}
	}
	return trials
}

func (r Runner) fill(ctx context.Context, l library.Lock, t trial) (result, error) {
	args := []string{"run", t.scenario, "--library", l.String(), "--ttl", ttlOf(l).String()}
	if t.backend != "" {
		args = append(args, "--backend", t.backend)
	}
	command := "lockcheck " + strings.Join(args, " ")
	one, err := r.runOnce(ctx, args, filepath.Join(r.Out, l.String(), t.scenario))
	if err != nil {
		return result{}, fmt.Errorf("%s: %w", command, err)
	}
	res := result{one}
	cell := inconclusive
	switch {
	case res.crashed():
		cell = bad("the process crashes")
	case res.stalled():
		cell = open("inconclusive: a try does not return")
	case one.Status == reports.Error:
		return result{}, fmt.Errorf("%s: %s", command, strings.Join(one.Reasons, "; "))
	case one.Status.Conclusive():
		cell = t.describe(res)
	}
	cell.Command = command
	cell.Status = one.Status
	*t.cell = cell
	fmt.Fprintf(r.Progress, "%-30s %-24s %s\n", l.Name, t.scenario, cell.Words)
	return res, nil
}

// runOnce returns the run in dir, and first makes it if there is none.
func (r Runner) runOnce(ctx context.Context, args []string, dir string) (*reports.Run, error) {
	if one, err := readRun(dir); err == nil {
		return one, nil
	}
	cmd := exec.CommandContext(ctx, r.Program, slices.Concat(args, []string{"--quiet", "--out", dir})...)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) } // lets lockcheck stop its servers
	said, exit := cmd.CombinedOutput()
	if ctx.Err() != nil {
		return nil, cmp.Or(os.RemoveAll(dir), ctx.Err())
	}
	one, err := readRun(dir)
	if err != nil {
		return nil, fmt.Errorf("%w\n%s", cmp.Or(exit, err), said)
	}
	return one, nil
}

func readRun(parent string) (*reports.Run, error) {
	files, err := filepath.Glob(filepath.Join(parent, "*", "history.jsonl"))
	if len(files) == 0 {
		return nil, cmp.Or(err, run.ErrNoRun)
	}
	return run.CheckRun(filepath.Dir(files[0]), run.CheckOptions{})
}
