// Package explain finds the two calls between which a finding happens, and their lines in the user's source.
// It also tries the repairs that fit them.
// Package race names the cause from that evidence.
package explain

import (
	"context"
	"slices"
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
	plan     *plan.Plan
	outcomes map[string]outcome // of each played story, by plan.Story.Key
	classes  []class
	earlier  []blamedStory // the findings of the round so far
}

// outcome is what a story has shown.
type outcome struct {
	harms   []checker.Harm
	results map[servicelog.Place]uint32 // of the calls of A and the companions
	order   []servicelog.Place          // of the same calls, apart from those that may belong to the second request
}

// class is a set of stories that all end alike, so only one of them needs to be played.
type class struct {
	plan.Class
	outcome
}

// New returns an explainer for the stories of a plan.
func New(p *plan.Plan) *Explainer {
	return &Explainer{plan: p, outcomes: map[string]outcome{}}
}

// Remember notes the outcome of a story, so that no explanation plays the story or an equivalent one again.
func (e *Explainer) Remember(s plan.Story, r *reports.Run) {
	var o outcome
	for _, p := range verdict.Flaws(r) {
		o.harms = append(o.harms, *p.Harm)
	}
	if log := servicelog.Read(r.History.Other); log != nil && r.Status.Conclusive() {
		own := log.Calls.Where(isOfFirst)
		o.results = resultsOf(own)
		shared := e.plan.CompanionsOfRival(s)
		isCertainlyOwn := func(c *servicelog.Call) bool { return !slices.Contains(shared, c.Copy) }
		o.order = placesOf(own.Where(isCertainlyOwn).ByEffect())
		if holds, ok := e.plan.ClassOf(s, log); ok {
			e.classes = append(e.classes, class{Class: holds, outcome: o})
		}
	}
	e.outcomes[s.Key()] = o
}

func isOfFirst(c *servicelog.Call) bool { return c.Copy != learn.Second }

func resultsOf(calls servicelog.Calls) map[servicelog.Place]uint32 {
	results := map[servicelog.Place]uint32{}
	for _, c := range calls {
		results[c.Place()] = c.Result
	}
	return results
}

func placesOf(calls servicelog.Calls) (places []servicelog.Place) {
	for _, c := range calls {
		places = append(places, c.Place())
	}
	return places
}

func (e *Explainer) recall(s plan.Story) (_ outcome, known bool) {
	if o, known := e.outcomes[s.Key()]; known {
		return o, true
	}
	for _, c := range e.classes {
		if c.Has(s) {
			return c.outcome, true
		}
	}
	return outcome{}, false
}

// rememberSerialRun notes that the holds before the first call that matters are harmless.
// It does nothing if failed is one of them, because the results then do not explain that story.
func (e *Explainer) rememberSerialRun(failed plan.Story) {
	holds, ok := e.plan.SerialClass(failed.Pair)
	if ok && failed.Theme == plan.Overtake && !holds.Has(failed) {
		calls := e.plan.Requests[failed.Pair[0]].After[failed.Pair[1]].Calls
		e.classes = append(e.classes, class{Class: holds, outcome: outcome{results: resultsOf(calls)}})
	}
}

// FindWindow fills in the tables and the window of f.Log.Inquiry. The other steps of an explanation need them.
// Each damaged table may have its own window. FindWindow names the first one that no earlier finding covers as the lead.
func (e *Explainer) FindWindow(ctx context.Context, f Finding, prober Prober) {
	f.Log.Tables = e.plan.Tables.Only(f.Log.Calls.Objects())
	if len(f.Harm.Data) > 0 {
		f.Log.Lead = f.Harm.Data[0]
	}
	hold := f.Story.HoldIndex()
	if hold == 0 || (hold > 0 && f.Story.Theme == plan.QueuedWork) {
		f.Log.Window = e.measureWindow(ctx, f, prober)
	}
	if f.Story.Theme == plan.OneCopy {
		f.Log.NeedsOneCopy = e.isHarmlessOnTwoCopies(ctx, f, prober)
	}
}

// isHarmlessOnTwoCopies reports whether the finding's harm goes away if the rival request runs on B instead of A.
// It plays that story if the search has not done so, even if the plan has skipped the story as equivalent to another.
func (e *Explainer) isHarmlessOnTwoCopies(ctx context.Context, f Finding, prober Prober) bool {
	calls, offset := e.plan.CallsAroundHold(f.Story)
	twin, ok := e.plan.Overtaking(f.Story.Pair, calls[f.Story.Step-offset].Place())
	if _, isPlayed := e.outcomes[twin.Key()]; ok && !isPlayed && ctx.Err() == nil {
		if r := prober.Probe(ctx, twin); r != nil {
			e.Remember(twin, r)
		}
	}
	o := e.outcomes[twin.Key()]
	hasVerdict := o.results != nil
	return hasVerdict && !f.Harm.CoveredBy(o.harms...)
}

// FindLines fills in the source lines of f.Log.Inquiry: those of the blamed calls, and of the calls that the repair locks.
func (e *Explainer) FindLines(ctx context.Context, f Finding, prober Prober) {
	locate := func(calls ...*servicelog.Call) {
		if len(calls) > 0 && ctx.Err() == nil {
			f.Log.Origins = append(f.Log.Origins, prober.Locate(ctx, e.withRequests(f, calls))...)
		}
	}
	property := f.Run.Primary().Name
	locate(race.Blamed(f.Log, property)...)
	for _, c := range race.Locked(f.Log, property) {
		locate(c)
	}
}

func (e *Explainer) withRequests(f Finding, calls servicelog.Calls) (blamed []execute.Blamed) {
	for _, c := range calls {
		blamed = append(blamed, execute.Blamed{Call: c, Request: e.senderOf(f, c)})
	}
	return blamed
}

// senderOf returns the index of the request that has sent a call. The story is better evidence than the serial runs,
// because a request may send a call only in a race, while the other request always sends the same text.
func (e *Explainer) senderOf(f Finding, c *servicelog.Call) int {
	first, second := f.Story.Pair[0], f.Story.Pair[1]
	servedFirst := slices.ContainsFunc(f.Log.Requests, isServedBy(c.Copy, first))
	servedSecond := slices.ContainsFunc(f.Log.Requests, isServedBy(c.Copy, second))
	if servedFirst && !servedSecond {
		return first
	}
	if c.Copy == learn.Second || !e.plan.Requests[first].Has(c) {
		return second
	}
	return first
}

func isServedBy(copyName string, index int) func(servicelog.Request) bool {
	return func(r servicelog.Request) bool { return r.Copy == copyName && r.Index == index }
}

func (e *Explainer) measureWindow(ctx context.Context, f Finding, prober Prober) *servicelog.Window {
	e.Remember(f.Story, f.Run)
	e.rememberSerialRun(f.Story)
	deadline := time.Now().Add(f.allowance() - f.Run.Duration)
	recall := func(s plan.Story) (harmful, ok bool) {
		o, known := e.recall(s)
		return f.Harm.CoveredBy(o.harms...), known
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
	order := func(s plan.Story) []servicelog.Place { return e.outcomes[s.Key()].order }
	calls, offset := e.plan.CallsAroundHold(f.Story)
	search := windowSearch{story: f.Story, calls: calls, offset: offset, recall: recall, try: try, order: order}
	window := search.window()
	if window != nil && window.Opens != (servicelog.Place{}) {
		harmless, _ := e.recall(search.movedTo(slices.Index(calls, calls.At(window.Opens))))
		window.Read = decidingRead(f.Log.Calls.Where(isOfFirst), *window, harmless.results)
	}
	return window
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
