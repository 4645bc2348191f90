package stories

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/shard"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/hooks"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/reports"
)

// sharedLines stands for hooks in which the lines with "shared" touch shared state.
type sharedLines struct{}

func (sharedLines) TouchesSharedState(line string) bool { return strings.Contains(line, "shared") }

// surveyed returns the pauses of a lock whose works all run the same lines, and some more in their first use.
func surveyed(part shard.Part, threads int) *pauses {
	ps := newPauses(&moves.Lock{Can: []string{"actors"}, Pauses: true}, sharedLines{}, 1, part)
	for p := ps.take(allTime); p != nil && p.line == ""; p = ps.take(allTime) {
		lines := []string{"plain:1", "shared:2", "after:3", "plain:4", "plain:1"}
		if p.During == moves.FirstAcquire {
			lines = append(lines, "first-shared:5")
		}
		seen := moves.Paused{Threads: threads}
		for _, line := range lines {
			seen.Steps = append(seen.Steps, hooks.Step{Thread: "1", Line: line})
		}
		ps.end(p, &explore.Trial{Fate: explore.Passed, Run: &reports.Run{}}, seen)
		if ps.surveyed == len(ps.races) {
			break
		}
	}
	return ps
}

func namesOf(ps *pauses) (names []string) {
	for _, p := range ps.queue {
		names = append(names, p.line+" "+p.String())
	}
	return names
}

func TestPausesBeginWithAFirstUseAndWithSharedState(t *testing.T) {
	var order []string
	for _, p := range surveyed(shard.Part{}, 2).queue {
		if p.During == moves.FirstAcquire && p.line != "first-shared:5" {
			t.Errorf("%s gets new processes, although each acquire runs it", p.line)
		}
		kind, _, _ := strings.Cut(p.line, ":")
		order = append(order, strings.Replace(kind, "after", "shared", 1))
	}
	if got := slices.Compact(order); !slices.Equal(got, []string{"first-shared", "shared", "plain"}) {
		t.Errorf("the order is %q", got)
	}
}

func TestTheTasksOfOneThreadGetNoPause(t *testing.T) {
	if names := namesOf(surveyed(shard.Part{}, 1)); names != nil {
		t.Error(names)
	}
}

func TestShardsSplitThePauses(t *testing.T) {
	whole := namesOf(surveyed(shard.Part{}, 2))
	var parts []string
	for n := 1; n <= 3; n++ {
		part := namesOf(surveyed(shard.Part{N: n, Of: 3}, 2))
		if len(part) == 0 || len(part) > len(whole)/2 {
			t.Errorf("shard %d has %d of %d", n, len(part), len(whole))
		}
		parts = append(parts, part...)
	}
	slices.Sort(whole)
	slices.Sort(parts)
	if !slices.Equal(whole, parts) {
		t.Errorf("the shards have %q, want %q", parts, whole)
	}
}

func TestPausesKeepToTheirShareAndSayWhatIsLeft(t *testing.T) {
	ps := surveyed(shard.Part{}, 2)
	ps.earned = storiesPerPause * 10 * time.Hour
	for p := ps.take(usualShare); p != nil; p = ps.take(usualShare) {
		ps.end(p, &explore.Trial{Fate: explore.Passed, Run: &reports.Run{Duration: time.Hour}}, moves.Paused{Overlap: moves.Finished})
	}
	var total explore.Total
	ps.describe(&total) // the two pauses of a first use come on top
	if total.Pauses.Finished != 12 || len(total.Skipped) != 1 || !strings.HasPrefix(total.Skipped[0], "26 of 38 pauses of one thread (8 of them near shared state") {
		t.Errorf("%+v, and not tested: %q", total.Pauses, total.Skipped)
	}
}

func TestAPauseWithoutAnOverlapGetsASecondStoryAndNeverCountsAsTested(t *testing.T) {
	ps := surveyed(shard.Part{}, 2)
	stories := 0
	for p := ps.take(allTime); p != nil; p = ps.take(allTime) {
		stories++
		ps.end(p, &explore.Trial{Fate: explore.Passed, Run: &reports.Run{}}, moves.Paused{})
	}
	var total explore.Total
	ps.describe(&total)
	got := total.Pauses
	if stories != 2*got.Planned || got.Finished+got.Blocked > 0 || !strings.Contains(strings.Join(total.Skipped, ""), "38 pauses of one thread (nothing overlapped") {
		t.Errorf("%d stories give %+v, and not tested: %q", stories, got, total.Skipped)
	}
}

func TestABlockedThreadGetsASecondStoryAndCountsOnce(t *testing.T) {
	ps := surveyed(shard.Part{}, 2)
	for p := ps.take(allTime); p != nil; p = ps.take(allTime) {
		seen := moves.Paused{Overlap: moves.Blocked}
		if p.again && p.line == "shared:2" {
			seen.Overlap = moves.Finished
		}
		ps.end(p, &explore.Trial{Fate: explore.Passed, Run: &reports.Run{}}, seen)
	}
	if want := (reports.Pauses{Planned: 38, Played: 38, Finished: 9, Blocked: 29}); ps.count() != want {
		t.Errorf("%#v, want %#v", ps.count(), want)
	}
}

func TestARenewalThatMeetsAnotherWorkByChanceAddsNoLines(t *testing.T) {
	steps := func(lines string) (all []hooks.Step) {
		for line := range strings.FieldsSeq(lines) {
			all = append(all, hooks.Step{Line: line})
		}
		return all
	}
	acquire := &race{During: "acquire", steps: steps("ask set-timer tick renew note set-timer")}
	ps := &pauses{races: []*race{acquire, {During: moves.Renewal, steps: steps("tick renew set-timer")}}}
	ps.dropStrayRenewals()
	if !slices.Equal(acquire.steps, steps("ask set-timer note")) || len(ps.races[1].steps) != 3 {
		t.Errorf("the acquire has %v, and the renewal %v", acquire.steps, ps.races[1].steps)
	}
}

func TestASurveyThatTheMachineMayHaveSpoiltStillGivesItsLines(t *testing.T) {
	ps := newPauses(&moves.Lock{Can: []string{"actors"}, Pauses: true}, sharedLines{}, 1, shard.Part{})
	seen := moves.Paused{Steps: []hooks.Step{{Line: "plain:1"}}}
	slow, broken := ps.take(allTime), ps.take(allTime)
	ps.end(slow, &explore.Trial{Fate: explore.Failed, Doubts: explore.Slow}, seen)
	ps.end(broken, &explore.Trial{Fate: explore.Failed}, seen)
	var total explore.Total
	ps.describe(&total)
	if len(slow.steps) != 1 || broken.steps != nil || !strings.HasPrefix(total.Skipped[0], "pauses of one thread in 1 race") {
		t.Errorf("the lines are %v and %v, and not tested: %q", slow.steps, broken.steps, total.Skipped)
	}
}
