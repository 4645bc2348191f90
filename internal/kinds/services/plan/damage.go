package plan

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
)

// This file skips the stories that would only repeat known damage. For example, if two requests lose an update without
// any fault, they lose it under each fault too, and the report would blame those faults.

// damage is a story that has damaged data.
type damage struct {
	Story
	withoutFault bool
}

// NoteDamage tells the queue that a story has damaged data.
func (q *Queue) NoteDamage(s Story, withoutFault bool) {
	q.damage = append(q.damage, damage{Story: s, withoutFault: withoutFault})
}

// NoteFinding tells the queue that a story has harm which the user has not accepted, of any kind.
// Two requests with many calls then get no halfway stories. Those are many, and most would repeat that harm.
func (q *Queue) NoteFinding(s Story) {
	if s.IsRace() && q.Plan.IsLarge() && !q.options.Exhaustive {
		q.skipsHalfway = true
	}
}

// SkipsHalfway reports whether NoteFinding has ended the halfway stories.
func (q *Queue) SkipsHalfway() bool { return q.skipsHalfway }

// HasDamage reports whether a story of this round has damaged data.
func (q *Queue) HasDamage() bool { return q.damage != nil }

// SkipsRepeats reports whether the queue skips stories because of damage.
func (q *Queue) SkipsRepeats() bool { return q.HasDamage() && !q.options.Exhaustive }

func (q *Queue) isRedundant(s Story) bool {
	if q.skipsHalfway && s.Theme == Halfway {
		return true
	}
	return q.SkipsRepeats() && slices.ContainsFunc(q.damage, func(d damage) bool { return q.repeats(s, d) })
}

func (q *Queue) repeats(s Story, d damage) bool {
	switch {
	case !s.hasRequestsOf(d.Story): // beside an unrelated request, a fault tests only the request that it hits
		hitsDamagingRequest := !s.IsRace() && d.Pair == [2]int{s.Pair[0], s.Pair[0]}
		return d.withoutFault && hitsDamagingRequest && q.Plan.areUnrelated(s.Pair)
	case worklog.HitsServers(s.Theme) && !d.withoutFault: // the user has asked for this fault by name
		return s.Theme == d.Theme
	}
	return q.Plan.rules.repeats(q, s, d)
}

func repeatsInService(q *Queue, s Story, d damage) bool {
	p := q.Plan
	if d.IsRace() {
		mayDamageOtherData := s.Theme == Overtake && changes(p.Requests[s.Pair[0]].Steps[s.Step].Call)
		return p.IsLarge() || !mayDamageOtherData
	}
	isSameFault := s.Theme == d.Theme || (s.OutlastsLease() && d.OutlastsLease())
	isTooSlow := p.restartsSlowly(s) && !q.options.HasBudget
	return isSameFault || isTooSlow
}

func repeatsInJob(q *Queue, s Story, d damage) bool {
	if d.IsRace() { // keep overtakings, as a migration may fail differently at each hold, and kills, which involve no race
		return s.Theme != Overtake && s.Theme != move.Kill
	}
	return repeatsInService(q, s, d)
}

func repeatsInDaemon(_ *Queue, s Story, d damage) bool { return d.withoutFault || !s.IsRace() }
