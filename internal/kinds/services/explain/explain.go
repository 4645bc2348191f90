// Package explain finds the two calls between which a finding happens, and their lines in the user's source.
// Package race names the cause from that evidence.
package explain

import (
	"context"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/judge/cause/race"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/reports"
)

// These constants limit the time for measuring one window. A race gets more, because naming its cause needs the window.
// Other findings get less, because each of their stories may wait for a lease or for the start of a copy.
const (
	raceAllowance  = 3 * time.Minute
	otherAllowance = 20 * time.Second
)

// Prober makes the further runs that an explanation needs.
type Prober interface {
	// Probe plays a story. It returns nil if the run leaves open whether the story does harm.
	Probe(context.Context, plan.Story) *reports.Run
	// Locate returns the source lines that it can find for the calls.
	Locate(context.Context, []execute.Blamed) []servicelog.Origin
}

// Finding is a violation to be explained.
type Finding struct {
	Story    plan.Story
	Run      *reports.Run
	Log      *servicelog.Log
	Harm     checker.Harm  // the part of the run's harm that no earlier finding covers
	TimeLeft time.Duration // the rest of the budget, or 0 without a budget
}

// Explainer explains the findings of one round.
type Explainer struct {
	plan    *plan.Plan
	harms   map[string][]checker.Harm // the harm of each played story, by plan.Story.Key
	classes []class
}

// class is a set of stories that all end alike. For a large request, only one story of each class is played.
type class struct {
	has   func(plan.Story) bool
	harms []checker.Harm
}

// New returns an explainer for the stories of a plan.
func New(p *plan.Plan) *Explainer {
	return &Explainer{plan: p, harms: map[string][]checker.Harm{}}
}

// Remember notes the harm of a story, so that no explanation plays the story again.
func (e *Explainer) Remember(s plan.Story, r *reports.Run) {
	var harms []checker.Harm
	for _, p := range verdict.Flaws(r) {
		harms = append(harms, *p.Harm)
	}
	e.harms[s.Key()] = harms
	if s.Theme == plan.Overtake && e.plan.IsLarge() && r.Status.Conclusive() {
		isEquivalent := e.plan.EquivalentTo(s, servicelog.Read(r.History.Other))
		e.classes = append(e.classes, class{has: isEquivalent, harms: harms})
	}
}

func (e *Explainer) recall(s plan.Story) (harms []checker.Harm, known bool) {
	if harms, known := e.harms[s.Key()]; known {
		return harms, true
	}
	for _, c := range e.classes {
		if c.has(s) {
			return c.harms, true
		}
	}
	return nil, false
}

// Explain fills in f.Log.Inquiry: the tables, the window and the source lines of the finding.
func (e *Explainer) Explain(ctx context.Context, f Finding, prober Prober) {
	f.Log.Tables = e.plan.Tables.Only(f.Log.Calls.Objects())
	if len(f.Harm.Data) > 0 {
		f.Log.Lead = f.Harm.Data[0]
	}
	hold := f.Story.HoldIndex()
	if hold == 0 || (hold > 0 && f.Story.Theme == plan.QueuedWork) {
		f.Log.Window = e.measureWindow(ctx, f, prober)
	}
	if blamed := e.blamedCalls(f); blamed != nil && ctx.Err() == nil {
		f.Log.Origins = prober.Locate(ctx, blamed)
	}
}

func (e *Explainer) blamedCalls(f Finding) (blamed []execute.Blamed) {
	for _, c := range race.Blamed(f.Log, f.Run.Primary().Name) {
		sender := f.Story.Pair[0]
		if c.Copy == learn.Second || !e.plan.Requests[sender].Has(c) {
			sender = f.Story.Pair[1]
		}
		blamed = append(blamed, execute.Blamed{Call: c, Request: sender})
	}
	return blamed
}

func (e *Explainer) measureWindow(ctx context.Context, f Finding, prober Prober) *servicelog.Window {
	deadline := time.Now().Add(f.allowance() - f.Run.Duration)
	recall := func(s plan.Story) (harmful, ok bool) {
		harms, known := e.recall(s)
		return f.Harm.CoveredBy(harms...), known
	}
	try := func(s plan.Story) (harmful, ok bool) {
		if _, known := e.recall(s); !known && ctx.Err() == nil && time.Now().Before(deadline) {
			f.Log.Stories++
			if r := prober.Probe(ctx, s); r != nil {
				e.Remember(s, r)
			}
		}
		return recall(s)
	}
	calls, offset := e.plan.CallsAroundHold(f.Story)
	return windowSearch{story: f.Story, calls: calls, offset: offset, recall: recall, try: try}.window()
}

func (f Finding) allowance() time.Duration {
	allowance := otherAllowance
	if f.Story.IsRace() && f.Harm.Kind != servicelog.Stuck {
		allowance = raceAllowance
	}
	if f.TimeLeft != 0 {
		return min(allowance, f.TimeLeft)
	}
	return allowance
}
