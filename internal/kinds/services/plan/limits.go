package plan

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
)

// This file limits the themes that have very many stories, or whose stories wait for a lease or restart a copy.
// Each function takes the first story of a theme, and returns how many stories of the theme are in the usual plan.

// mostHalfwayIfLarge limits the halfway stories of a recorded request with many calls. They grow with the square of the
// calls that matter, and each takes seconds.
const mostHalfwayIfLarge = 4

func (p *Plan) limit(first Story) int {
	if worklog.HitsServers(first.Theme) { // allow only a few, because each story needs new servers and copies
		return 2 * len(p.Requests)
	}
	return p.rules.limit(p, first)
}

func serviceLimit(p *Plan, first Story) int {
	const (
		mostHalfway = 40
		allowance   = 20 * time.Second
	)
	fitting := func(each time.Duration) int { return max(1, int(allowance/each)) * len(p.Requests) }
	switch first.Theme {
	case move.Terminate, move.Kill:
		return fitting(p.Start + p.realWait(first))
	case LateHalfway:
		return fitting(max(allowance/mostHalfway, p.realWait(first)))
	}
	return math.MaxInt
}

// applicationLimit limits the themes that results cannot reduce. It ignores time, so that a busy machine gets the same plan.
// A large request, which has more than learn.ManyCalls calls, gets only one story of most themes, because each takes seconds.
func applicationLimit(p *Plan, first Story) int {
	const (
		mostWithWork = 40
		mostIfSmall  = 8
	)
	limit := mostIfSmall
	switch {
	case first.Theme == QueuedWork:
		limit = mostWithWork
	case first.Theme == Burst:
	case p.restartsSlowly(first):
		return 0
	case p.IsLarge():
		limit = 1
	}
	return min(limit, serviceLimit(p, first))
}

// restartsSlowly reports whether s ends a copy that takes long to start.
func (p *Plan) restartsSlowly(s Story) bool {
	return (s.Theme == move.Kill || s.Theme == move.Terminate) && p.Start > learn.SlowStart
}

func jobLimit(p *Plan, first Story) int {
	return slowLimit(p, first, 3*p.Requests[0].Took+100*time.Millisecond, 8*time.Second)
}

// daemonLimit ignores how long the work took, so that a busy machine plays as many stories as an idle one.
func daemonLimit(p *Plan, first Story) int {
	return slowLimit(p, first, 3*p.Period+time.Second, 2*time.Minute)
}

// slowLimit returns how many stories fit into allowance. storyTime is the time of a story without a fault.
func slowLimit(p *Plan, first Story, storyTime, allowance time.Duration) int {
	const (
		mostOvertakings = 200
		fewestHalfway   = 12
		fewest          = 4
	)
	switch {
	case first.Theme == Overtake:
		return mostOvertakings
	case first.Theme == Halfway:
		return max(fewestHalfway, int(allowance/storyTime))
	case !first.IsRace():
		storyTime += cmp.Or(p.Lease, p.realWait(first))
	}
	return max(fewest, int(allowance/storyTime))
}

// realWait returns the lease of a story's first request if that lease cannot be ended early, and otherwise 0.
func (p *Plan) realWait(s Story) time.Duration {
	r := p.Requests[s.Pair[0]]
	if slices.ContainsFunc(r.Steps, func(step learn.Step) bool { return step.Holds.InRow }) {
		return r.Lease()
	}
	return 0
}
