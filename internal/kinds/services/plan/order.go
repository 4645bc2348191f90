package plan

import (
	"slices"
	"sort"

	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
)

// This file orders the stories of one theme. A limit cuts off the last ones.

func orderSlowStories(p *Plan, stories []Story) {
	if len(stories) == 0 {
		return
	}
	switch first := stories[0]; {
	case first.OutlastsLease(), first.Theme == Halfway, worklog.HitsServers(first.Theme):
		orderWritesFirst(p, stories)
	case !first.IsRace(): // a fault matters most between two writes, so the first stories should lie far apart
		orderByBisection(stories)
	}
}

// orderByBisection puts the last story first, and then bisects the others breadth first: 1 2 3 4 5 6 7 8 becomes 8 4 2 6 1 3 5 7.
func orderByBisection(stories []Story) {
	if len(stories) == 0 {
		return
	}
	last := len(stories) - 1
	ordered := []Story{stories[last]}
	for parts := [][]Story{stories[:last]}; len(parts) > 0; parts = parts[1:] {
		part := parts[0]
		if len(part) == 0 {
			continue
		}
		middle := len(part) / 2
		ordered = append(ordered, part[middle])
		parts = append(parts, part[:middle], part[middle+1:])
	}
	copy(stories, ordered)
}

// The ranks of orderWritesFirst.
const (
	rankUrgent = iota
	rankWrite
	rankOther
)

// orderWritesFirst puts the holds at writes first. A held write does harm even if the program checks its lease before it writes.
func orderWritesFirst(p *Plan, stories []Story) {
	slices.SortStableFunc(stories, func(x, y Story) int { return rankOf(p, x) - rankOf(p, y) })
	if p.IsLarge() { // spread the holds over the request, because only a few stories are played
		writes := sort.Search(len(stories), func(i int) bool { return rankOf(p, stories[i]) == rankOther })
		orderByBisection(stories[:writes])
		orderByBisection(stories[writes:])
	}
}

func rankOf(p *Plan, s Story) int {
	hasHold := s.HoldIndex() >= 0
	switch {
	case s.lastMove().Name == move.Collide: // no other story can replace a collision
		return rankUrgent
	case s.Theme == QueuedWork && !hasHold: // if a story with a hold came first, the report would wrongly blame that hold
		return rankUrgent
	case !hasHold:
		return rankOther
	}
	r := p.Requests[s.Pair[0]]
	held := r.All()[s.Step]
	isFed := func(poll *servicelog.Call) bool { return poll.Polled && held.Affects(poll) }
	writesQueue := s.Theme == QueuedWork && slices.ContainsFunc(r.Work, isFed)
	if held.Role == servicelog.Writes && !writesQueue {
		return rankWrite
	}
	return rankOther
}
