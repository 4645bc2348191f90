package stories

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/config/shard"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// playProgram plays a program with seven threads on a testLock, in virtual time.
func playProgram(t *testing.T, kind, program string) *run.Played {
	t.Helper()
	return playProgramOn(t, virtualStories(t, kind, false), program)
}

func playProgramOn(t *testing.T, s virtualTest, program string) *run.Played {
	t.Helper()
	text := "name: x\nclients: [A, B, C, A2, B2, A3, B3]\nnodes: {A2: A, B2: B, A3: A, B3: B}\nmoves: [{move: random-program, program: " + program + "}]"
	sc, err := scenarios.Parse("story.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	r, err := playVirtual(sc, run.Options{Spec: s.Spec, Serve: s.Serve})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestAProgramFindsAFlawOfScaleAndIsShrunkToAFile(t *testing.T) {
	s := virtualStories(t, "crowded try", true)
	s.FailFast = true
	findings := tell(t, s).Findings
	if len(findings) == 0 {
		t.Fatal("no finding")
	}
	f := findings[0]
	saved, err := scenarios.Load(filepath.Join(f.Run.Dir, run.SourceFile))
	if err != nil {
		t.Fatal(err)
	}
	p := moves.ProgramOf(saved)
	// How far the program shrinks is a matter of luck. But it cannot fail without nest, and needs no write.
	isShrunk := p != nil && len(p.Faults) == 0 && slices.Contains(p.Operations, "nest") && !slices.Contains(p.Operations, "write")
	if f.Property() != checker.Liveness || !f.Confirmed || !isShrunk || f.Run.Gravity() != reports.NoFault {
		t.Fatalf("%s, in %d of %d runs\n%s", f.Run.Primary().Signature(), f.Hits, f.Runs, saved.Source)
	}
	r, err := playVirtual(saved, run.Options{Spec: s.Spec, Serve: serveTestLock("crowded try", false)})
	if err != nil || r.Status != reports.Pass {
		t.Errorf("a correct lock does not pass the saved story: %v, %s", err, r.Headline())
	}
}

func TestThreadsStandStillWhileAWaiterSleepsBesideAFreeLock(t *testing.T) {
	r := playProgramOn(t, virtualStories(t, "crowded wait", true), "{seed: 1, calls: 3000, keys: 512, holds: 32, operations: [wait-long, nest]}")
	if r.Status != reports.Violation || r.Primary().Cause != checker.NoProgress {
		t.Error(r.Headline())
	}
}

func TestACorrectLockPassesAProgramUnderEachFault(t *testing.T) {
	for _, fault := range []string{"pause", "partition", "withhold", "reset", "kill", "cancel", "overrun"} {
		r := playProgram(t, "cancel", "{seed: 3, calls: 300, keys: 4, holds: 8, operations: [wait, wait-long, nest, release-again], faults: ["+fault+"]}")
		if hit := r.Faults > 0 || fault == "overrun"; r.Status != reports.Pass || !hit || r.Operations < 300 {
			t.Errorf("%s: %d faults, %d operations: %s", fault, r.Faults, r.Operations, r.Headline())
		}
	}
}

func TestAProgramStaysWithinWhatALockCanDo(t *testing.T) {
	r := playProgram(t, "one at a time", "{calls: 300, keys: 64, holds: 32, operations: [nest]}")
	if limits := moves.TraceOf(r.History).Limits; r.Status != reports.Pass || limits.Holds != 1 {
		t.Errorf("%+v: %s", limits, r.Headline())
	}
	for kind, rejected := range map[string]bool{"ascii": true, "actors": false} {
		r = playProgram(t, kind, "{names: unicode}")
		used := slices.ContainsFunc(r.History.Ops, func(op history.Op) bool { return strings.Contains(r.History.Keys[op.Key], "ü") })
		told := strings.Contains(strings.Join(r.Remarks, "\n"), "rejects unicode names, so the program has plain ones: a name must be ASCII")
		if r.Status != reports.Pass || used == rejected || told != rejected {
			t.Errorf("%s: used %t, remarks %q: %s", kind, used, r.Remarks, r.Headline())
		}
	}
}

func TestTheTotalNamesTheNamesThatALockRejects(t *testing.T) {
	s := virtualStories(t, "ascii", false)
	s.Spec = s.Spec.Shortened()
	s.Spec.Seed = 4 // its first program has such names
	if skipped := strings.Join(tell(t, s).Totals[0].Skipped, "\n"); !strings.Contains(skipped, "unicode names of locks (the client rejects them") {
		t.Errorf("not tested:\n%s", skipped)
	}
}

func TestAWrittenProgramMustHappenAsWritten(t *testing.T) {
	for program, why := range map[string]string{
		"{operations: [renew]}": `does not declare "renew"`, "{faults: [cancel]}": "the fault cancel is not available",
	} {
		if r := playProgram(t, "actors", program); r.Status != reports.Inconclusive || !strings.Contains(r.Headline(), why) {
			t.Errorf("%s: %s", program, r.Headline())
		}
	}
}

func TestOnlyACancellationShowsAGrantThatOutlivesItsCaller(t *testing.T) {
	s := virtualStories(t, "cancel", true)
	s.Faults = []string{"cancel"}
	s.FailFast = true
	findings := tell(t, s).Findings
	if len(findings) == 0 {
		t.Fatal("no finding")
	}
	if f := findings[0]; f.Run.Primary().Signature() != "liveness: never freed (acquire: cancelled)" || len(f.Scenario.Moves) > 2 {
		t.Errorf("%s\n%s", f.Run.Primary().Signature(), f.Source())
	}
	s.Faults = []string{}
	if findings := tell(t, s).Findings; len(findings) > 0 {
		t.Errorf("without cancellations: %s", findings[0].Run.Headline())
	}
}

// A program with faults takes each deciding call for that of the baseline, so the plan must tell the calls apart.
func TestABaselineHidesNoFlawWithTheSameCauseAtAnotherCall(t *testing.T) {
	s := virtualStories(t, "cancel", true)
	s.Faults = []string{"cancel"}
	s.FailFast = true
	s.Spec.Known = []string{"liveness: never freed (release: HDEL)"}
	findings := tell(t, s).Findings
	if len(findings) == 0 || findings[0].Run.Primary().Signature() != "liveness: never freed (acquire: cancelled)" {
		t.Errorf("the flaw at the acquire is not the first of %d findings", len(findings))
	}
}

func TestShardsDivideThePrograms(t *testing.T) {
	var numbers []int
	for n := 1; n <= 5; n++ {
		ps := newPrograms(1, moves.Scope{Shard: shard.Part{N: n, Of: 5}})
		for ; ps.next.Number < 40; ps.advance() {
			numbers = append(numbers, ps.next.Number)
		}
	}
	slices.Sort(numbers)
	if len(numbers) != 40 || len(slices.Compact(numbers)) != 40 {
		t.Errorf("the shards play the programs %v", numbers)
	}
}

func TestProgramsWithoutAVerdictAreMissingFromThePlan(t *testing.T) {
	ps := newPrograms(1, moves.Scope{})
	ps.done = 5
	total := &explore.Total{Coverage: reports.Coverage{Grid: reports.Grid{}, Missing: map[string]int{}}}
	ps.describe(total)
	if want := "7 of 12 pairs of state and move (random-program 7)"; total.Untested() != want {
		t.Errorf("got %q, want %q", total.Untested(), want)
	}
}
