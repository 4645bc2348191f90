package services

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/kinds/services/replicas"
	"github.com/lockcheck/lockcheck/internal/kinds/services/tour"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/reports"
)

// routes adds up the visits of an application by route.
type routes struct {
	all      []*route
	changing int                 // how many of them change data
	stories  map[*tour.Kind]int  // those without a fault that came to a verdict
	damaged  map[*tour.Kind]bool // it has shown damage in a race with itself
	barren   map[*tour.Kind]bool // that race had an obstacle, or could show nothing
	hindered []string            // the obstacles that do not cost a whole route
}

type route struct {
	reports.Route
	open    int  // its kinds that have yet to meet themselves
	owned   bool // it belongs to this shard
	studied bool // its calls are known
	unsure  bool // one of its further meetings had an obstacle
}

func newRoutes(c *program.Config, t *tour.Tour) routes {
	all := routes{stories: map[*tour.Kind]int{}, damaged: map[*tour.Kind]bool{}, barren: map[*tour.Kind]bool{}}
	for _, name := range t.Routes() {
		r := &route{Route: reports.Route{Name: name, Result: reports.RouteReads}, owned: c.Chooses(name) && c.Owns(name)}
		kinds := slices.DeleteFunc(slices.Clone(t.Kinds), func(k *tour.Kind) bool { return k.Route != name })
		if r.open = len(slices.DeleteFunc(slices.Clone(kinds), func(k *tour.Kind) bool { return !k.Changed })); r.open > 0 {
			all.changing++
		} else if !slices.ContainsFunc(kinds, func(k *tour.Kind) bool { return !k.Refused() || !k.MayChange() }) {
			r.Reason = "each of its requests in the tests was refused, or failed"
		}
		all.all = append(all.all, r)
	}
	// A shard without a route could not pass, so it repeats one of another shard.
	if !slices.ContainsFunc(all.all, func(r *route) bool { return r.owned && r.open > 0 }) {
		if i := slices.IndexFunc(all.all, func(r *route) bool { return c.Chooses(r.Name) && r.open > 0 }); i >= 0 {
			all.all[i].owned = true
		}
	}
	return all
}

func (all *routes) find(name string) *route {
	return all.all[slices.IndexFunc(all.all, func(r *route) bool { return r.Name == name })]
}

func (all *routes) owns(name string) bool { return all.find(name).owned }

// check returns an error unless an entry of --only or --skip matches a route.
func (all *routes) check(pattern string) error {
	if slices.ContainsFunc(all.all, func(r *route) bool { return program.MatchesRoute(pattern, r.Name) }) {
		return nil
	}
	var names []string
	for _, r := range all.all {
		if r.open > 0 {
			names = append(names, r.Name)
		}
	}
	return fmt.Errorf("%q matches no route. These routes change data: %s", pattern, strings.Join(names, ", "))
}

// isMain reports whether a visit decides that its route is tested.
func (v visit) isMain() bool { return v.Stage == tour.Itself && !v.faults && v.extra == nil }

// hinder notes the obstacle that has ended a visit.
func (all *routes) hinder(v visit, reason string) {
	r := all.find(v.Routes()[0])
	if v.isMain() {
		r.Reason, all.barren[v.Kinds[0]] = cmp.Or(r.Reason, reason), true
		return
	}
	what := strings.Join(v.Routes(), " with ") + map[tour.Stage]string{tour.LastUnit: " at its last unit"}[v.Stage]
	if v.faults {
		what += " under faults"
	}
	if !slices.ContainsFunc(v.Kinds, func(k *tour.Kind) bool { return all.find(k.Route).Reason != "" }) { // otherwise that reason says it all
		all.hindered = withNew(all.hindered, what+": "+reason)
	}
	r.unsure = true
}

// dismiss ends a visit whose requests cannot race.
func (all *routes) dismiss(v visit) {
	if v.isMain() {
		all.find(v.Kinds[0].Route).open--
		all.barren[v.Kinds[0]] = true
	}
}

// needsNoMore reports whether an earlier visit has made one pointless: its request has no effect or an obstacle,
// or would only repeat its damage. A pair has other data than its requests had alone, so it is always tried.
func (all *routes) needsNoMore(v visit, exhaustive bool) bool {
	return (v.Stage != tour.Pair || v.faults) && slices.ContainsFunc(v.Kinds, func(k *tour.Kind) bool { return all.barren[k] || all.damaged[k] && !exhaustive })
}

func (all *routes) begin(v visit, p plan) {
	if r := all.find(v.Routes()[0]); v.isMain() {
		r.studied, r.Protection = true, withNew(r.Protection, protectionOf(p.Requests[0], p.Tables)...)
	}
}

// count counts a story for the routes of its visit.
func (all *routes) count(v visit, t *explore.Trial) {
	if t.Fate != explore.Passed && t.Fate != explore.Failed {
		return
	}
	if v.isMain() {
		all.stories[v.Kinds[0]]++
	}
	for _, name := range v.Routes() {
		all.find(name).Stories++
	}
	for _, p := range verdict.Flaws(t.Run) {
		accepted := slices.Contains(t.Run.Known, p.Name)
		if !accepted && !v.faults && v.Stage != tour.Pair && p.Harm.Kind == servicelog.Damage && logOf(t).Ignorable() == nil {
			all.damaged[v.Kinds[0]] = true
		}
		for _, name := range v.Routes() {
			if r := all.find(name); !slices.Contains(p.Harm.Requests, name) && len(v.Routes()) > 1 {
				continue
			} else if accepted {
				r.Accepted = withNew(r.Accepted, p.Harm.Kind)
			} else {
				r.Harms = withNew(r.Harms, p.Harm.Kind)
			}
		}
	}
}

func (all *routes) end(v visit) {
	if r := all.find(v.Routes()[0]); v.isMain() && all.stories[v.Kinds[0]] == 0 {
		all.hinder(v, "no story came to a verdict")
	} else if v.isMain() {
		r.open--
	}
}

// progress returns how many of the shard's routes have met themselves, and how many will.
func (all *routes) progress() (done, planned int) {
	for _, r := range all.all {
		if r.owned && (r.open > 0 || r.Stories > 0) {
			if planned++; r.open == 0 || r.Reason != "" {
				done++
			}
		}
	}
	return done, planned
}

// report returns the routes with their results.
func (all *routes) report() (list []reports.Route) {
	for _, r := range all.all {
		shown := r.Route
		slices.SortFunc(shown.Harms, func(a, b string) int {
			return slices.Index(servicelog.HarmKinds(), a) - slices.Index(servicelog.HarmKinds(), b)
		})
		if r.studied && r.Protection == nil {
			shown.Protection = []string{"nothing"}
		}
		switch {
		case r.Harms != nil:
			shown.Result = reports.RouteFailed
		case r.open == 0 && r.Stories == 0 && r.Reason == "":
		case !r.owned:
			shown.Result, shown.Reason = reports.RouteLeftOut, ""
		case r.open > 0 || r.Reason != "":
			shown.Result, shown.Reason = reports.RouteUntested, cmp.Or(r.Reason, "the test ended early")
		default:
			shown.Result = reports.RoutePassed
		}
		list = append(list, shown)
	}
	return list
}

// obstacles returns a line for each route and each meeting that was not tested.
func (all *routes) obstacles() (lines []string) {
	for _, r := range all.report() {
		if r.Reason != "" {
			lines = append(lines, r.Name+": "+r.Reason)
		}
	}
	return append(lines, all.hindered...)
}

// whollyTested returns the names of the requests whose findings would all have shown. A baseline may drop the others' only with evidence.
func (all *routes) whollyTested(unvisited []visit) (names []string) {
	for _, r := range all.all {
		if r.owned && r.open == 0 && r.Stories > 0 && r.Reason == "" && !r.unsure && len(unvisited) == 0 {
			names = append(names, r.Name, servicelog.Model{Titles: []string{r.Name, r.Name}}.Name(1))
		}
	}
	return names
}

// whyNone says why no story was played.
func (all *routes) whyNone(r replicas.Recording, unread []string) string {
	text := fmt.Sprintf("the %s changed no data that lockcheck reads, so there is nothing to race: give the program {url} or {data.url}, and let the tests write something", reports.Counted(r.Requests, "recorded request"))
	if lines := all.obstacles(); lines != nil {
		text = "no route could be tested:\n  " + strings.Join(lines, "\n  ")
	} else if unread != nil {
		text = fmt.Sprintf("the service uses %s, which lockcheck cannot read, so it cannot restore the data of a request: test it with PostgreSQL, MySQL, MariaDB, Redis or etcd", strings.Join(unread, " and "))
	} else if all.changing > 0 {
		text = "--only and --skip have left no route that changes data"
	}
	return text
}
