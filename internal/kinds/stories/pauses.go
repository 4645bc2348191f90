package stories

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/shard"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/hooks"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// This file decides when a search plays its pauses, and counts them.

const (
	// storiesPerPause is the time that other stories get for each part of time that pauses take.
	storiesPerPause = 5
	// failuresPerRace ends a race, because one defect may show at each of its lines.
	failuresPerRace = 3
	// firstUsesAtOnce and mostEarlyFirstUses limit the stories that start their own processes.
	firstUsesAtOnce    = 2
	mostEarlyFirstUses = 16
)

// pauses tracks the pauses of one search. The explore.Case of a pause has its *plannedPause in Data.
type pauses struct {
	lines lineTable
	seed  int64
	shard shard.Part

	races    []*race
	surveyed int             // races whose survey has ended
	unlearnt int             // those of them that get no pause, because their survey did not pass
	planned  []*plannedPause // all but the surveys
	queue    []*plannedPause // the surveys, and then the pauses
	open     []*plannedPause

	spent, earned time.Duration // by the stories with a pause, and by all others
	threads       int           // the most that ran hooked lines in one survey
}

// lineTable knows the code of the hooked lines.
type lineTable interface{ TouchesSharedState(line string) bool }

// race is a pair of works, with what its survey has shown.
type race struct {
	scenarios.Pause
	steps    []hooks.Step
	flaws    []string // the known ones, without their deciding calls
	failures int
}

// plannedPause is a race with a line, or its survey.
type plannedPause struct {
	*race
	line     string        // "" for the survey
	rank     int           // the lowest goes first
	again    bool          // the other thread did not finish in its first story
	played   bool          // a story of it has a verdict
	overlap  moves.Overlap // the most so far
	proposed time.Time
}

func newPauses(lock *moves.Lock, lines lineTable, seed int64, part shard.Part) *pauses {
	ps := &pauses{lines: lines, seed: seed, shard: part}
	if !lock.Pauses {
		return ps
	}
	for _, p := range lock.Races() {
		r := &race{Pause: p}
		ps.races = append(ps.races, r)
		ps.queue = append(ps.queue, &plannedPause{race: r})
	}
	return ps
}

// allowance is how much time the pauses may take.
type allowance int

const (
	usualShare allowance = iota
	shareOfBudget
	allTime
)

// isDue reports whether there is time for a pause. Surveys, and the first races of a first use, are few
// and always due.
func (ps *pauses) isDue(next *plannedPause, allowed allowance) bool {
	spent := ps.spent
	for _, p := range ps.open {
		if p.rank > rankOfFirstUse {
			spent += time.Since(p.proposed)
		}
	}
	switch {
	case next.rank <= rankOfFirstUse || allowed == allTime:
		return true
	case allowed == shareOfBudget && next.rank == rankOfShared && !next.again: // a budget may end long before the plan
		return spent < ps.earned
	}
	return storiesPerPause*spent < ps.earned
}

// take removes the next pause from the queue, or returns nil if none may begin now.
func (ps *pauses) take(allowed allowance) *plannedPause {
	firstUses := 0
	for _, p := range ps.open {
		if p.During == moves.FirstAcquire {
			firstUses++
		}
	}
	i := slices.IndexFunc(ps.queue, func(p *plannedPause) bool { return p.During != moves.FirstAcquire || firstUses < firstUsesAtOnce })
	if i < 0 || !ps.isDue(ps.queue[i], allowed) {
		return nil
	}
	p := ps.queue[i]
	ps.queue = slices.Delete(ps.queue, i, i+1)
	p.proposed = time.Now()
	ps.open = append(ps.open, p)
	return p
}

// nextPause returns the case of the next pause, if one may begin. With planIsOver, the pauses get all the time.
func (s *search) nextPause(limit reports.Gravity, planIsOver bool) (explore.Case, bool) {
	if limit <= reports.NoFault {
		return explore.Case{}, false
	}
	allowed := usualShare
	if planIsOver {
		allowed = allTime
	} else if s.test.Budget > 0 {
		allowed = shareOfBudget
	}
	p := s.pauses.take(allowed)
	if p == nil {
		return explore.Case{}, false
	}
	pause := p.Pause
	pause.Before = p.line
	sc := s.lock.PauseStory(pause)
	c := s.caseOf(sc, max(sc.TTL.Time, s.spec.Lease(sc)))
	c.Data = p
	c.Optional = c.Spec.TTL != s.spec.Lease(moves.Opening()) // the lock may take only the lease of the opening
	c.Spec.Known = slices.Concat(c.Spec.Known, p.flaws)
	return c, true
}

// learn ends the case of a pause.
func (ps *pauses) learn(t *explore.Trial, p *plannedPause) {
	var seen moves.Paused
	if hasVerdict(t) {
		seen = traceOf(t).Paused
	}
	ps.end(p, t, seen)
}

func hasVerdict(t *explore.Trial) bool { return t.Fate == explore.Passed || t.Fate == explore.Failed }

// end records the result of a story. It may queue the pause once more, or drop the other pauses of a race that keeps failing.
func (ps *pauses) end(p *plannedPause, t *explore.Trial, seen moves.Paused) {
	ps.open = slices.DeleteFunc(ps.open, func(other *plannedPause) bool { return other == p })
	if t.Fate == explore.Failed {
		p.failures++
	}
	if p.line == "" {
		ps.learnSurvey(t, p.race, seen)
		return
	}
	if t.Run != nil && p.rank > rankOfFirstUse {
		ps.spent += t.Run.Duration
	}
	if p.failures >= failuresPerRace {
		ps.queue = slices.DeleteFunc(ps.queue, func(other *plannedPause) bool { return other.race == p.race })
	}
	if hasVerdict(t) {
		p.played = true
		p.overlap = max(p.overlap, seen.Overlap)
	}
	// A thread that seems to be blocked may only have been slow.
	if p.overlap != moves.Finished && !p.again && p.failures < failuresPerRace {
		p.again = true
		ps.enqueue(p)
	}
}

// count returns how far the planned pauses have come.
func (ps *pauses) count() reports.Pauses {
	count := reports.Pauses{Planned: len(ps.planned)}
	for _, p := range ps.planned {
		if p.played {
			count.Played++
		}
		switch p.overlap {
		case moves.Finished:
			count.Finished++
		case moves.Blocked:
			count.Blocked++
		}
	}
	return count
}

// enqueue adds a pause after those of its rank.
func (ps *pauses) enqueue(p *plannedPause) {
	at, _ := slices.BinarySearchFunc(ps.queue, p.rank+1, func(other *plannedPause, rank int) int { return other.rank - rank })
	ps.queue = slices.Insert(ps.queue, at, p)
}

// describe adds the pauses to a total.
func (ps *pauses) describe(t *explore.Total) {
	count := ps.count()
	t.Pauses = count
	left := count.Planned - count.Played
	if missed := count.Played - count.Finished - count.Blocked; missed > 0 {
		t.Skipped = append(t.Skipped, reports.Counted(missed, "pause")+" of one thread (nothing overlapped: the line did not run, or no other thread did)")
	}
	if ps.unlearnt > 0 {
		t.Skipped = append(t.Skipped, "pauses of one thread in "+reports.Counted(ps.unlearnt, "race")+" (the story did not pass even without a pause)")
	}
	switch {
	case ps.surveyed < len(ps.races):
		t.Skipped = append(t.Skipped, "pauses of one thread (the test ended before it had learnt their lines)")
	case left > 0:
		t.Skipped = append(t.Skipped, fmt.Sprintf("%d of %s of one thread (%s; --budget and --shard make room for more)",
			left, reports.Counted(count.Planned, "pause"), ps.describeLeft()))
	}
}

func (ps *pauses) describeLeft() string {
	shared := 0
	for _, p := range ps.queue {
		if p.rank < rankOfRest && !p.played {
			shared++
		}
	}
	if shared == 0 {
		return "none of them near shared state"
	}
	return fmt.Sprintf("%d of them near shared state", shared)
}

// withoutPause is the pass for a story whose failure may not need its pause.
func withoutPause(t *explore.Trial) (all []explore.Candidate) {
	for i, m := range t.Scenario.Moves {
		if m.Pause == nil || m.Pause.Before == "" {
			continue
		}
		plain := slices.Clone(t.Scenario.Moves)
		plain[i].Pause = new(*m.Pause)
		plain[i].Pause.Before = ""
		c := t.Case
		c.Scenario = withMoves(t.Scenario, plain)
		all = append(all, explore.Candidate{Case: c, Key: describe(c.Scenario), Random: true})
	}
	return all
}
