// This program uses the result of Trials.Batch. It imports no internal package, so type parameters stand
// for the types that it cannot name.
package batch_test

import (
	"context"
	"log"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/lab/mutants"
	_ "github.com/lockcheck/lockcheck/locktest" // lets this binary serve as the guard
	"github.com/lockcheck/lockcheck/reports"
)

// TestMain also serves as the client: a case starts this binary with the arguments "mutant NAME".
func TestMain(m *testing.M) {
	if len(os.Args) == 1 || strings.HasPrefix(os.Args[1], "-") {
		os.Exit(m.Run())
	}
	client, err := mutants.Find(os.Args[len(os.Args)-1])
	if err == nil {
		err = client.Serve(context.Background(), os.Stdin, os.Stdout, nil)
	}
	if err != nil {
		log.Fatal(err)
	}
}

// trials returns n cases that pass, with the seeds 1 to n.
func trials(t *testing.T, n int) *mutants.Trials {
	client, err := mutants.Find("correct-redis")
	if err != nil {
		t.Fatal(err)
	}
	all, err := mutants.Plan([]mutants.Mutant{client}, "no-fault", n, nil)
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// collect returns a function for Run that appends each run, with its history.
func collect[Case, Judgement any](_ func(Case, *reports.Run) Judgement, runs *[]reports.Run) func(Case, *reports.Run, Judgement) {
	return func(_ Case, r *reports.Run, _ Judgement) { *runs = append(*runs, *r) }
}

// pop returns a function for Next that takes the last of the cases.
func pop[Case any](cases *[]Case) func() (Case, bool) {
	return func() (c Case, ok bool) {
		if n := len(*cases); n > 0 {
			c, ok, *cases = (*cases)[n-1], true, (*cases)[:n-1]
		}
		return c, ok
	}
}

type follower struct {
	events atomic.Int64
	place  int
	ended  []int // places
}

func (f *follower) Observe(history.Event)  { f.events.Add(1) }
func (f *follower) Leave(string)           {}
func (f *follower) End(string, bool, bool) { f.ended = append(f.ended, f.place) }

func follow[Case, Follower any](field *func(Case, int) Follower, f *follower) {
	*field = func(_ Case, place int) Follower {
		f.place = place
		return any(f).(Follower)
	}
}

func hasMessages(r reports.Run) bool {
	return slices.ContainsFunc(r.History.Other, func(e history.Event) bool { return e.F == "messages" })
}

func TestNextAndFollow(t *testing.T) {
	p := trials(t, 2).Batch(t.TempDir())
	left := p.Cases
	p.Next, p.Repeat, p.Keep = pop(&left), 3, []reports.Status{reports.Pass, reports.Inconclusive}
	var f follower
	follow(&p.Follow, &f)
	var runs []reports.Run
	if outcome, err := p.Run(t.Context(), collect(p.Expect.Judge, &runs)); err != nil || outcome.Cut || len(runs) != 2 {
		t.Fatalf("%d runs, %+v, %v; want each case of Next once", len(runs), outcome, err)
	}
	for i, r := range runs {
		if _, err := os.Stat(r.Dir + "/run.json"); err != nil || r.Seed != int64(2-i) || !hasMessages(r) {
			t.Errorf("run %d: %s, seed %d, %v; want the seed %d, a folder and messages", i, r.Status, r.Seed, err, 2-i)
		}
	}
	if !slices.Equal(f.ended, []int{1, 2}) || f.events.Load() == 0 {
		t.Errorf("the follower saw %d events and the ends of %v; want both runs", f.events.Load(), f.ended)
	}
}

func TestKeepAndNoMessages(t *testing.T) {
	p := trials(t, 1).Batch(t.TempDir())
	p.Keep, p.NoMessages = []reports.Status{}, true
	var runs []reports.Run
	if _, err := p.Run(t.Context(), collect(p.Expect.Judge, &runs)); err != nil || len(runs) != 1 {
		t.Fatalf("%d runs, %v; want one", len(runs), err)
	}
	if left, _ := os.ReadDir(p.Out); len(left) > 0 || runs[0].Dir != "" {
		t.Errorf("the run has the folder %q, and has left %v", runs[0].Dir, left)
	}
	if runs[0].Grants == 0 || hasMessages(runs[0]) {
		t.Errorf("%d grants; want a history with grants and without messages", runs[0].Grants)
	}
}

func TestAStopUsesUpNoCase(t *testing.T) {
	p := trials(t, 2).Batch(t.TempDir())
	left := p.Cases
	p.Next, left[1].Spec.Client = pop(&left), []string{"/bin/sh", "-c", "exit 1"}
	var runs []reports.Run
	if outcome, err := p.Run(t.Context(), collect(p.Expect.Judge, &runs)); err != nil || !outcome.Cut || len(runs) != 1 || len(left) != 1 {
		t.Errorf("%d runs, %d cases left, %+v, %v; want a cut after the first of two cases", len(runs), len(left), outcome, err)
	}
}

func TestChecks(t *testing.T) {
	p := trials(t, 1).Batch(t.TempDir())
	if err := p.Cases[0].CheckFaults(); err != nil {
		t.Error(err)
	}
	if wrong, err := p.CheckAdapter(t.Context()); wrong != nil || err != nil {
		t.Errorf("a correct client: %v, %v", wrong, err)
	}
	p.Cases[0].Spec.Client = []string{"/bin/sh", "-c", "exit 1"}
	if wrong, err := p.CheckAdapter(t.Context()); wrong == nil || err != nil {
		t.Errorf("a client that exits: %v, %v; want its run", wrong, err)
	}
}
