package stories

import (
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

func TestTheStandInIsWellAboveEveryTimeoutThatMayExist(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		reaction moves.Reaction
		after    time.Duration
		open     int
		want     time.Duration
		final    bool
	}{
		"measured":            {moves.GaveUp, 5 * s, 0, 15 * s, true},
		"very short":          {moves.GaveUp, s / 10, 0, moves.FailoverLease, true},
		"others are measured": {moves.GaveUp, 5 * s, 1, 32 * s, false},
		"only a retry":        {moves.SentAgain, s, 1, 32 * s, true},
		"never":               {moves.StillWaited, moves.UsualPatience, 1, 32 * s, true},
		"a long budget":       {moves.GaveUp, 60 * s, 0, 180 * s, true},
	} {
		ts := timeouts{open: c.open}
		ts.add([]moves.Timeout{{Call: "SET in acquire", Reaction: c.reaction, After: c.after}})
		if lease, final := ts.replayLease(), !ts.measuring(); lease != c.want || final != c.final {
			t.Errorf("%s: got %v and %v, want %v and %v", name, lease, final, c.want, c.final)
		}
	}
}

func TestAReplayLeavesOutOnlyTheWaitsThatFollowedItsFailure(t *testing.T) {
	sc, err := scenarios.Parse("story.yaml", []byte("name: x\nclients: [A, B, C]\nmoves: [{client: A, move: try}, {client: A, move: reset}]"))
	if err != nil {
		t.Fatal(err)
	}
	s := virtualStories(t, "plain", false)
	whole, err := playVirtual(sc, run.Options{Spec: s.Spec, Serve: s.Serve})
	if err != nil {
		t.Fatal(err)
	}
	ending := moves.EndingBegan(whole.History)
	for failedAt, wantShorter := range map[int64]bool{ending - 1: true, ending + 1: false} {
		failed := *whole.Run
		failed.Status = reports.Violation
		failed.Properties = map[string]*checker.Property{checker.Lease: {Name: checker.Lease, Verdict: checker.Violated, First: failedAt, Witness: &checker.Witness{}}}
		replay, err := run.Play(t.Context(), sc, run.Options{Spec: s.Spec, Serve: s.Serve, Player: shorten(explore.Case{Scenario: sc}, &failed).Player})
		if err != nil {
			t.Fatal(err)
		}
		shorter := replay.Duration < whole.Duration-whole.TTL/2
		if replay.Status != reports.Pass || shorter != wantShorter {
			t.Errorf("a failure at %d, with the ending at %d: %s after %v, and the whole story took %v", failedAt, ending, replay.Status, replay.Duration, whole.Duration)
		}
	}
}
