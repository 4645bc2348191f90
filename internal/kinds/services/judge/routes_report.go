package judge

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/reports"
)

// report returns the route with its result.
func (r *route) report() reports.Route {
	shown := r.Route
	gravestFirst := servicelog.HarmKinds()
	slices.SortFunc(shown.Harms, func(x, y string) int { return slices.Index(gravestFirst, x) - slices.Index(gravestFirst, y) })
	if r.modelled && r.Protection == nil {
		shown.Protection = []string{"nothing"}
	}
	switch {
	case r.Harms != nil:
		shown.Result = reports.RouteFailed
	case r.isDone() && r.Stories == 0 && r.uncompared == "":
		shown.Result = reports.RouteReads
	case !r.owned:
		shown.Result = reports.RouteLeftOut
		shown.Reason = ""
	case !r.isDone():
		shown.Result = reports.RouteUntested
		shown.Reason = cmp.Or(r.Reason, "the test ended early")
	case r.uncompared != "" && !r.modelled:
		shown.Result = reports.RouteUncompared
		shown.Reason = r.uncompared
	default:
		shown.Result = reports.RoutePassed
	}
	for _, o := range r.operations {
		shown.Requests.Add(r.countRequests(o))
	}
	if shown.Requests.Untested > 0 {
		shown.Reason = cmp.Or(shown.Reason, r.uncompared, "the test ended early")
	}
	return shown
}

// countRequests says what has become of the requests of one of the route's operations.
func (r *route) countRequests(o *operation) reports.RequestCounts {
	n := len(o.Requests)
	isAlwaysRefused := r.Reason != "" && !slices.ContainsFunc(r.operations, func(other *operation) bool { return other.Changed })
	needsRace := o.Changed || isAlwaysRefused
	if o.uncompared { // beside a raced request, one that only renews a timestamp is as good as a read
		needsRace = !r.modelled
	}
	switch {
	case !needsRace:
		return reports.RequestCounts{Reading: n}
	case !r.owned:
		return reports.RequestCounts{Skipped: n}
	case o.raced || o.damaged:
		return reports.RequestCounts{Raced: 1, Alike: n - 1}
	}
	return reports.RequestCounts{Untested: n}
}

// hasVerdict reports whether the route counts as tested.
func (r *route) hasVerdict() bool {
	result := r.report().Result
	return result == reports.RoutePassed || result == reports.RouteFailed
}

// isDone reports whether all main rounds of the route have ended without an obstacle.
func (r *route) isDone() bool { return r.open == 0 && r.Reason == "" }

// obstacles returns a line for each route and each round that was not tested.
func (rs *Routes) obstacles() (lines []string) {
	for _, r := range rs.all {
		if reason := r.report().Reason; reason != "" {
			lines = append(lines, r.Name+": "+reason)
		}
	}
	return append(lines, rs.lostLines...)
}

// addCoverage writes the routes into total. It lists a route in total.Requests only if all its rounds were played,
// because a baseline treats a finding as repaired if its request is listed and the finding is absent.
func (rs *Routes) addCoverage(total *explore.Total, roundsLeft int) {
	total.Unmet = roundsLeft + rs.lost
	total.Requests = nil
	total.Recorded = reports.RequestCounts{Reading: rs.idle}
	for _, r := range rs.all {
		shown := r.report()
		total.Routes = append(total.Routes, shown)
		total.Recorded.Add(shown.Requests)
		wasTested := r.owned && r.isDone() && r.Stories > 0
		if wasTested && !r.lostRound && roundsLeft == 0 {
			asSecondRequest := servicelog.Model{Titles: []string{r.Name, r.Name}}.Name(1)
			total.Requests = append(total.Requests, r.Name, asSecondRequest)
		}
	}
	if tested, _ := total.RoutesTested(); tested == 0 && total.Failed == 0 {
		total.Reasons = append(total.Reasons, "no route was tested to its end")
	}
}

// whyNoStory explains a test without any story, given the number of recorded requests and the unreadable databases.
func (rs *Routes) whyNoStory(recorded int, unread []string) string {
	switch obstacles := rs.obstacles(); {
	case obstacles != nil:
		return "no route could be tested: " + obstacles[0]
	case unread != nil:
		return fmt.Sprintf("the service uses %s, which lockcheck cannot read, so it cannot restore the data of a request: "+
			"test it with PostgreSQL, MySQL, MariaDB, Redis or etcd", strings.Join(unread, " and "))
	case rs.changing > 0:
		return "--only and --skip have left no route that changes data"
	}
	return fmt.Sprintf("the %s changed no data that lockcheck reads, so there is nothing to race: "+
		"give the program {url} or {data.url}, and let the tests write something", reports.Counted(recorded, "recorded request"))
}
