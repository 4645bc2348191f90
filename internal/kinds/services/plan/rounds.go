package plan

import (
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/candidate"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
)

// Round is the stories that share one model. An application has a round for the races of each candidate, and later
// rounds for faults. Any other program has a single round, which is the zero value.
type Round struct {
	candidate.Candidate
	Phase Phase
	Extra []Story // if not nil, the round plays these stories instead of the usual plan

	urgent bool // the round comes before all rounds that are not urgent
}

// Phase says which themes a round has.
type Phase int

// The phases.
const (
	AllThemes Phase = iota
	Races
	Faults
)

func (p Phase) has(theme string) bool { return p == AllThemes || isRace(theme) == (p == Races) }

// ID returns the name under which stored stories refer to the round, such as post-orders+last-unit+faults.
func (r Round) ID() string {
	if r.Phase == Faults {
		return r.Name + move.WithFaults
	}
	return r.Name
}

// WithFaults returns the round for the faults of the same candidate.
func (r Round) WithFaults() Round {
	return Round{Candidate: r.Candidate, Phase: Faults, urgent: r.urgent}
}

// HasRoutes reports whether the round's requests were recorded.
func (r Round) HasRoutes() bool { return r.Operations != nil }

// IsMain reports whether the round races an operation against itself. A route counts as tested once its main rounds end.
func (r Round) IsMain() bool { return r.Type == candidate.Self && r.Phase == Races && r.Extra == nil }

// cost guesses the relative duration of a round. Most pairs and last units turn out to need no story.
func (r Round) cost() int {
	if r.Type == candidate.Self || r.Phase == Faults || r.Extra != nil {
		return 4
	}
	return 1
}

func (r Round) stories(p *Plan) []Story {
	if r.Extra != nil { // drop the holds past a request's last call, because the new model may have fewer calls
		return slices.DeleteFunc(slices.Clone(r.Extra), func(s Story) bool { return s.Step >= len(p.Requests[s.Pair[0]].All()) })
	}
	if r.Type == candidate.Sequence {
		return sequenceStories(p, r.Table)
	}
	if !r.Type.IsPair() {
		return p.Stories()
	}
	return slices.DeleteFunc(p.Stories(), func(s Story) bool {
		needsOneRequest := r.Phase == Faults && !s.OutlastsLease()
		return s.hasEqualRequests() || needsOneRequest
	})
}

// needsFaults reports whether a round with faults must follow r.
func (r Round) needsFaults(q *Queue) bool {
	if !r.isUsualRace() || r.Type == candidate.Sequence || q.SkipsRepeats() {
		return false
	}
	p := q.Plan
	if !slices.ContainsFunc(p.Stories(), func(s Story) bool { return !s.IsRace() }) {
		return false
	}
	if r.Type.IsPair() { // the end of a lease is the only fault that needs two different requests
		return slices.ContainsFunc(p.Requests, func(one learn.Profile) bool { return one.Lease() > 0 })
	}
	return !p.isAtomic(0)
}

// Schedule has the rounds that have not begun. The zero value has none.
type Schedule struct {
	usual []Round
	extra []Round // the rounds beyond the usual plan
	spent int     // the cost of the rounds that have begun
}

// Add schedules the races of a candidate. If urgent is true, those races and their faults precede all other rounds.
func (s *Schedule) Add(c candidate.Candidate, urgent bool) {
	s.insert(Round{Candidate: c, Phase: Races, urgent: urgent})
}

func (s *Schedule) insert(r Round) {
	at := len(s.usual)
	for r.urgent && at > 0 && !s.usual[at-1].urgent {
		at--
	}
	s.usual = slices.Insert(s.usual, at, r)
}

// Peek returns the next round. The rounds beyond the usual plan come last, and only with a budget.
func (s *Schedule) Peek(hasBudget bool) (next Round, ok bool) {
	switch {
	case len(s.usual) > 0:
		return s.usual[0], true
	case hasBudget && len(s.extra) > 0:
		return s.extra[0], true
	}
	return Round{}, false
}

// Pop removes the round that Peek has returned.
func (s *Schedule) Pop() {
	rounds := &s.usual
	if len(s.usual) == 0 {
		rounds = &s.extra
	}
	s.spent += (*rounds)[0].cost()
	*rounds = (*rounds)[1:]
}

// AddExtra schedules the unplayed extra stories of r as further rounds, which run only with a budget.
// The implied stories of all rounds come last.
func (s *Schedule) AddExtra(r Round, stories []Story) {
	var untested, implied []Story
	for _, story := range stories {
		if story.Implied {
			implied = append(implied, story)
		} else {
			untested = append(untested, story)
		}
	}
	if untested != nil {
		at := len(s.extra)
		for at > 0 && s.extra[at-1].Extra[0].Implied {
			at--
		}
		r.Extra = untested
		s.extra = slices.Insert(s.extra, at, r)
	}
	if implied != nil {
		r.Extra = implied
		s.extra = append(s.extra, r)
	}
}

// AddFaults schedules the faults for a round whose races have ended, and reports whether it needs any.
func (s *Schedule) AddFaults(r Round, q *Queue) bool {
	if !r.needsFaults(q) {
		return false
	}
	if r.Type == candidate.LastUnit { // drop the operation's other fault rounds: a fault does most harm at the last unit
		s.usual = slices.DeleteFunc(s.usual, func(other Round) bool {
			return other.Phase == Faults && slices.Equal(other.Operations, r.Operations)
		})
	}
	s.insert(r.WithFaults())
	return true
}

// Left returns how many rounds of the usual plan have not begun, and the extra stories that have not been played.
func (s *Schedule) Left() (rounds int, extra []Story) {
	for _, r := range s.extra {
		extra = append(extra, r.Extra...)
	}
	return len(s.usual), extra
}

// TimeLeft estimates the duration of the rest of the usual plan, from the time that has elapsed so far.
func (s *Schedule) TimeLeft(elapsed time.Duration) time.Duration {
	cost := 0
	for _, r := range s.usual {
		cost += r.cost()
	}
	return elapsed / time.Duration(max(1, s.spent)) * time.Duration(cost)
}
