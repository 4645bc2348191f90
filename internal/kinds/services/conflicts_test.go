package services

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/lockcheck/lockcheck/internal/explore"
)

// The recordings have the stories of the whole plan, so both plans can be played on them.
func TestTheReducedPlanFindsWhatTheWholeOneFinds(t *testing.T) {
	var played [2]atomic.Int64
	t.Cleanup(func() {
		if t.Logf("the reduced plan has played %d of %d stories", played[0].Load(), played[1].Load()); played[0].Load() > played[1].Load() {
			t.Error("the reduced plan is the longer one")
		}
	})
	eachSubject(t, func(x instance) bool { return x.spec(t, false).Program.IsService() }, func(t *testing.T, x instance) {
		var found [2][]string
		for i, whole := range []bool{false, true} {
			result := runTest(t, x.goesOn, func(ctx context.Context, test *explore.Test) error {
				recorded := newRerun(test, readRecording(t, x.file()+".jsonl.gz", slices.Clone))
				s := newSearch(test, recorded)
				s.wholePlan = whole
				defer func() { played[i].Add(int64(len(recorded.played))) }()
				return s.run(ctx)
			}, x.spec(t, false))
			found[i] = []string{fmt.Sprint(result.Status())}
			for _, f := range result.Findings {
				found[i] = append(found[i], verdictOf(f.Run), causeOf(f.Run))
			}
		}
		if !slices.Equal(found[0], found[1]) {
			t.Errorf("the reduced plan finds %q, and the whole one %q", found[0], found[1])
		}
	})
}
