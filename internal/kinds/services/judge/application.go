package judge

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/judge/baseline"
	"github.com/lockcheck/lockcheck/reports"
)

// This file concludes the test of an application.

// Recorded describes the run of an application's own tests.
type Recorded struct {
	Requests int      // all that were sent
	Skipped  int      // those that did not fit into the recording
	Failed   bool     // the tests have failed, and the user does not allow that
	Unread   []string // the databases that lockcheck cannot read
	Phases   reports.Phases
	// ShortBudget says where the time has gone if the budget has ended before the plan, and is "" otherwise.
	ShortBudget string
}

func (t *Tally) concludeApplication(total *explore.Total, result *explore.Result, e Ending) {
	lost := t.addLostRoutes(e.WritesBaseline)
	t.Routes.addCoverage(total, e.RoundsLeft+t.Routes.interrupted)
	total.Recorded.Untested += e.Recorded.Skipped
	if e.Recorded.Failed { // the tests may have left out the request with a known finding
		total.Requests = nil
	}
	total.Phases = e.Recorded.Phases
	t.Gate.addFindings(total)
	result.Untested = append(t.Routes.obstacles(), result.Untested...)
	result.Scope = t.scope(total, e)
	if e.Recorded.ShortBudget != "" {
		result.Notes = append(result.Notes, e.Recorded.ShortBudget)
	}
	if total.Failed > 0 {
		total.Reasons = nil // a finding stands, whatever else is missing
		return
	}
	var reasons []string
	if e.Recorded.Failed {
		reasons = append(reasons, "the tests failed: they may have left out routes, so repair them, or add --allow-failed-tests")
	}
	if lost != nil {
		reasons = append(reasons, "the baseline covers "+strings.Join(lost, ", ")+", which this run has not tested: "+
			"if a route is gone for good, write the baseline again")
	}
	if total.Stories == 0 {
		total.Reasons = []string{cmp.Or(e.Recorded.ShortBudget, t.Routes.whyNoStory(e.Recorded.Requests, e.Recorded.Unread))}
	}
	total.Reasons = append(reasons, total.Reasons...)
}

// addLostRoutes returns the routes that the baseline has tested, and this test has not. It lists them as not tested.
// A test that writes a baseline loses no route, because that is how the user accepts such a change.
func (t *Tally) addLostRoutes(writesBaseline bool) (lost []string) {
	if t.Gate.Earlier == nil || writesBaseline {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(t.Gate.Earlier.Routes)) {
		if !t.Gate.Earlier.Routes[name].Tested || !t.isOwned(name) {
			continue
		}
		r := t.Routes.find(name)
		switch {
		case r == nil:
			missing := reports.Route{Name: name, Reason: "the baseline covers it, but no request of the tests has reached its data"}
			t.Routes.all = append(t.Routes.all, &route{Route: missing, owned: true})
		case r.hasVerdict():
			continue
		case r.report().Result == reports.RouteReads:
			r.Reason = "the baseline covers it, but its requests no longer change data"
		}
		lost = append(lost, name)
	}
	return lost
}

// isOwned reports whether the user wants this test to cover a route, which need not have been recorded.
func (t *Tally) isOwned(name string) bool {
	if r := t.Routes.find(name); r != nil {
		return r.owned
	}
	return t.config.Chooses(name) && t.config.Owns(name)
}

// scope returns what a new baseline covers. It has no routes if no story had a verdict.
// It keeps the earlier entries of the routes that were left out, or that failed tests may have missed.
func (t *Tally) scope(total *explore.Total, e Ending) *baseline.Scope {
	if total.Passed()+total.Failed == 0 {
		return &baseline.Scope{}
	}
	earlier := cmp.Or(t.Gate.Earlier, &baseline.Scope{}).Routes
	covered := map[string]baseline.Route{}
	for name, entry := range earlier {
		if e.Recorded.Failed || !t.isOwned(name) {
			covered[name] = entry
		}
	}
	for _, r := range t.Routes.all {
		entry := r.baselineEntry()
		entry.Unreached = t.Gate.unreachedOf(r.Name)
		if !r.owned || len(entry.Operations)+len(entry.Unreached) == 0 {
			continue
		}
		// A whole test replaces the entry, because it also removes the findings that only the earlier test has reached.
		wasCutShort := r.Reason == "" && !slices.Contains(total.Requests, r.Name)
		if before, found := earlier[r.Name]; found && wasCutShort {
			entry = entry.After(before)
		}
		covered[r.Name] = entry
	}
	return &baseline.Scope{Scenario: t.config.Title(), Backend: t.config.Backend, Seed: total.Spec.Seed, Routes: covered}
}

func (r *route) baselineEntry() (entry baseline.Route) {
	for _, o := range r.operations {
		if !o.Changed {
			continue
		}
		entry.Operations = append(entry.Operations, o.Digest())
		if !o.Routine { // another order of the tests would give a routine write to another route
			entry.Tested = r.hasVerdict() && r.isDone()
		}
	}
	slices.Sort(entry.Operations)
	entry.Operations = slices.Compact(entry.Operations)
	return entry
}
