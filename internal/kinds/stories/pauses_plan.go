package stories

import (
	"hash/crc32"
	"slices"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/hooks"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
)

// This file plans before which lines a search pauses a thread. Each race is first played without a pause.
// That survey shows the lines of its work, and what goes wrong anyway.

func (ps *pauses) learnSurvey(t *explore.Trial, r *race, seen moves.Paused) {
	ps.threads = max(ps.threads, seen.Threads)
	switch {
	case t.Fate == explore.Passed:
		r.steps = seen.Steps
		for _, flaw := range verdict.Flaws(t.Run) {
			r.flaws = append(r.flaws, flaw.Identity())
		}
	case t.Fate == explore.Failed && t.Doubts&explore.Slow != 0: // a replay may refute the failure
		r.steps = seen.Steps
	default: // a race that fails anyway needs no pause
		ps.unlearnt++
	}
	ps.surveyed++
	if ps.surveyed == len(ps.races) && ps.threads > 1 { // the tasks of one thread switch only where they wait
		ps.plan()
	}
}

// Ranks of pauses. A survey has 0.
const (
	rankOfFirstUse      = iota + 1 // the line runs only in a first use, and is near shared state
	rankOfShared                   // the line touches shared state, or follows one that does
	rankOfLaterFirstUse            // beyond mostEarlyFirstUses
	rankOfRest
)

// plan fills the queue from the surveys.
func (ps *pauses) plan() {
	ps.dropStrayRenewals()
	usual := map[string]bool{}
	for _, r := range ps.races {
		for _, step := range r.steps {
			usual[step.Line] = usual[step.Line] || r.During != moves.FirstAcquire
		}
	}
	for _, r := range ps.races {
		for _, p := range ps.pausesOf(r) {
			isFirstUse := r.During == moves.FirstAcquire
			if isFirstUse && p.rank == rankOfShared {
				p.rank = rankOfFirstUse
			}
			// Shards may learn other lines, so a pause's own name decides on its shard.
			place := crc32.ChecksumIEEE([]byte(r.String() + p.line))
			if ps.shard.Takes(int(place>>1)) && !(isFirstUse && usual[p.line]) {
				ps.queue = append(ps.queue, p)
			}
		}
	}
	explore.Spread(ps.queue, ps.seed, func(p *plannedPause) string { return p.line })
	firstUses := 0
	for _, p := range ps.queue {
		if p.rank != rankOfFirstUse {
			continue
		}
		firstUses++
		if firstUses > mostEarlyFirstUses {
			p.rank = rankOfLaterFirstUse
		}
	}
	slices.SortStableFunc(ps.queue, func(a, b *plannedPause) int { return a.rank - b.rank })
	ps.planned = slices.Clone(ps.queue)
}

// dropStrayRenewals removes the steps of a renewal from the surveys of other works. The timer has fired there by
// chance, so a pause would wait in vain for those lines.
func (ps *pauses) dropStrayRenewals() {
	all := map[string]bool{}   // lines of a renewal
	first := map[string]bool{} // those with which one begins
	for _, r := range ps.races {
		if r.During != moves.Renewal {
			continue
		}
		for i, step := range r.steps {
			all[step.Line] = true
			first[step.Line] = first[step.Line] || i == 0
		}
	}
	for _, r := range ps.races {
		began := slices.IndexFunc(r.steps, func(step hooks.Step) bool { return first[step.Line] })
		if r.During != moves.Renewal && began >= 0 {
			others := slices.DeleteFunc(r.steps[began:], func(step hooks.Step) bool { return all[step.Line] })
			r.steps = r.steps[:began+len(others)]
		}
	}
}

// pausesOf returns a pause for each line of a race.
func (ps *pauses) pausesOf(r *race) (all []*plannedPause) {
	byLine := map[string]*plannedPause{}
	previous := map[string]string{} // by thread
	for _, step := range r.steps {
		p := byLine[step.Line]
		if p == nil {
			p = &plannedPause{race: r, line: step.Line, rank: rankOfRest}
			byLine[step.Line] = p
			all = append(all, p)
		}
		if ps.lines.TouchesSharedState(step.Line) || ps.lines.TouchesSharedState(previous[step.Thread]) {
			p.rank = rankOfShared
		}
		previous[step.Thread] = step.Line
	}
	return all
}
