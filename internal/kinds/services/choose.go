package services

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/replicas"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
)

// most returns how many stories like one are in the usual plan. It limits those whose number is
// quadratic, and those that wait for a lease or start a copy again.
func (p plan) most(like story) int {
	if worklog.HitsServers(like.theme) { // each needs new servers and copies
		return 2 * len(p.Requests)
	}
	if p.config.Records() {
		return min(p.mostOfMeeting(like), p.strategy().most(p, like))
	}
	return p.strategy().most(p, like)
}

// isLarge reports whether the plan is for recorded requests with so many calls that one finding must do.
func (p plan) isLarge() bool {
	return p.config.Records() && slices.ContainsFunc(p.Requests, func(r learn.Profile) bool { return len(r.All()) > learn.ManyCalls })
}

// mostOfMeeting gives each theme of a meeting some calls to spend, so that small requests get all their stories. It
// counts calls and not time, or a busy machine would play another plan.
func (p plan) mostOfMeeting(like story) int {
	const forRaces, forOthers, fewestRaces = 2000, 150, 8
	calls := max(1, 2*len(p.Steps())/len(p.Requests))
	switch like.theme {
	case overtake, queuedWork:
		return max(fewestRaces, forRaces/calls)
	case replicas.Terminate, replicas.Kill:
		if p.Start > learn.SlowStart {
			return 0
		}
	}
	return max(1, forOthers/calls)
}

func (p plan) mostOfQuick(like story) int {
	const sequels, waiting = 40, 20 * time.Second
	within := func(each time.Duration) int { return max(1, int(waiting/each)) * len(p.Requests) }
	switch like.theme {
	case replicas.Terminate, replicas.Kill:
		return within(p.Start + p.realWait(like))
	case lateHalf:
		return within(max(waiting/sequels, p.realWait(like)))
	case halfway:
		return sequels * len(p.Requests)
	}
	return math.MaxInt
}

func (p plan) mostOfJob(like story) int {
	return p.mostOfSlow(like, 3*p.Requests[0].Took+100*time.Millisecond, 8*time.Second)
}

// mostOfDaemon uses no measured time of the work, or a busy machine would play fewer stories.
func (p plan) mostOfDaemon(like story) int {
	return p.mostOfSlow(like, 3*p.Period+time.Second, 2*time.Minute)
}

// mostOfSlow returns how many stories of a theme fit into some time, if each takes long.
func (p plan) mostOfSlow(like story, each, all time.Duration) int {
	const overtakings, fewest, fewestSequels = 200, 4, 12
	switch {
	case like.theme == overtake:
		return overtakings
	case like.theme == halfway:
		return max(fewestSequels, int(all/each))
	case !like.isRace():
		each += cmp.Or(p.Lease, p.realWait(like))
	}
	return max(fewest, int(all/each))
}

// realWait returns the longest lease of a story that cannot be ended early, or 0.
func (p plan) realWait(s story) time.Duration {
	r := p.Requests[s.pair[0]]
	if slices.ContainsFunc(r.Steps, func(step learn.Step) bool { return step.Holds.InRow }) {
		return r.Lease()
	}
	return 0
}

// bisect spreads the stories with a fault, because a fault matters most between two writes.
func (p plan) bisect(all []story) {
	if len(all) == 0 || all[0].outlasts() || all[0].theme == halfway || worklog.HitsServers(all[0].theme) {
		p.writesFirst(all)
		return
	}
	if all[0].isRace() {
		return
	}
	spread(all)
}

// spread orders some stories so that the last comes first, then the middle one, and so on.
func spread(all []story) {
	if len(all) == 0 {
		return
	}
	var ordered []story
	for parts := [][]story{all[:len(all)-1]}; len(parts) > 0; parts = parts[1:] {
		if part, half := parts[0], len(parts[0])/2; len(part) > 0 {
			ordered, parts = append(ordered, part[half]), append(parts, part[:half], part[half+1:])
		}
	}
	copy(all, append([]story{all[len(all)-1]}, ordered...))
}

// writesFirst orders stories so that those at a write come first. A late write does harm even if the
// service looks at its clock, so the real wait that confirms it is not in vain.
func (p plan) writesFirst(all []story) {
	rank := func(s story) int {
		// No other story can replace a collision. Harm that needs no hold in queued work would be blamed on any such hold.
		if s.moves[len(s.moves)-1].Name == replicas.Collide || s.theme == queuedWork && s.holdIndex() < 0 {
			return -1
		}
		if s.holdIndex() < 0 {
			return 1
		}
		r := p.Requests[s.pair[0]]
		c := r.All()[s.step]
		onlyQueue := s.theme == queuedWork && slices.ContainsFunc(r.Work, func(poll *servicelog.Call) bool { return poll.Polled && c.Affects(poll) })
		if c.Role == servicelog.Writes && !onlyQueue {
			return 0
		}
		return 1
	}
	slices.SortStableFunc(all, func(x, y story) int { return rank(x) - rank(y) })
	if p.isLarge() { // only a few stories fit, so they must not all be at the beginning of the request
		writes := len(slices.DeleteFunc(slices.Clone(all), func(x story) bool { return rank(x) > 0 }))
		spread(all[:writes])
		spread(all[writes:])
	}
}
