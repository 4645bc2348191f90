// Package plan turns what was learnt about a program into stories, and decides in which order they are played.
// It touches no process, server or clock.
package plan

import (
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

const (
	a = learn.First
	b = learn.Second
)

// Plan makes the stories for the requests of one model.
type Plan struct {
	learn.Knowledge
	// Whole keeps the stories that cannot end differently from others. Tests compare that plan with the reduced one.
	Whole bool

	config *program.Config
	rules  kindRules
}

// New returns the plan for a program.
func New(c *program.Config, k learn.Knowledge) *Plan {
	return &Plan{Knowledge: k, config: c, rules: rulesOf(c)}
}

// Stories returns the stories that can be planned before any story has been played.
func (p *Plan) Stories() []Story { return p.rules.stories(p) }

// IsLarge reports whether a recorded request has so many calls that only a few of its stories can be played.
func (p *Plan) IsLarge() bool {
	hasManyCalls := func(r learn.Profile) bool { return len(r.All()) > learn.ManyCalls }
	return p.rules.recorded && slices.ContainsFunc(p.Requests, hasManyCalls)
}

// CallsAroundHold returns the calls among which a story has its hold: either those of its first request, or those of
// the request's queued work. offset is the Story.Step of calls[0].
func (p *Plan) CallsAroundHold(s Story) (calls servicelog.Calls, offset int) {
	r := p.Requests[s.Pair[0]]
	if s.Step < len(r.Steps) {
		return r.Calls(), 0
	}
	return r.Work, len(r.Steps)
}

// CompanionsOfRival returns the companions that serve the second request of a story. Such a companion may serve
// the first request too, and the log does not say which of its calls belong to which request.
func (p *Plan) CompanionsOfRival(s Story) []string {
	return p.Requests[s.Pair[1]].Calls().Companions()
}

// hasHoldOf reports whether the held call of a story still exists. When the model gains a timer, the last calls of a request
// may turn out to be the work of that timer.
func (p *Plan) hasHoldOf(s Story) bool {
	r := p.Requests[s.Pair[0]]
	if s.Theme == Overtake {
		return s.Step < len(r.Steps)
	}
	return s.Step < len(r.All())
}

// LearnLease uses the takeover time after a kill as the lease, if no lease is known. It ignores a takeover by the
// next poll or tick, which means that the lock was released when its connection closed.
func (p *Plan) LearnLease(takeover time.Duration) {
	const prompt = 700 * time.Millisecond
	if p.Lease == 0 && takeover > prompt+p.Period {
		p.Lease = takeover
	}
}

func (p *Plan) isReduced() bool { return p.rules.reduces && !p.Whole }

// followsResults reports whether s belongs to a theme that the results of earlier stories reduce. Such a theme needs no limit.
func (p *Plan) followsResults(s Story) bool {
	return p.rules.reduces && (s.Theme == Overtake || s.Theme == Halfway)
}
