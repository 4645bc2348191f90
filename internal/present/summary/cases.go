package summary

import (
	"strings"

	"github.com/lockcheck/lockcheck/reports"
)

// Groups of the cases that are no runs.
const (
	routesGroup    = "routes"
	gapsGroup      = "gaps"
	unreachedGroup = "not reached by the baseline"
)

// Cases returns what continuous integration shows beside the runs: each route, each other gap, and each finding that
// the baseline never reached. None of them is failed, because a finding that counts has the case of its run.
func (s *Summary) Cases() (all []reports.Case) {
	for _, r := range s.routes() {
		all = append(all, s.routeCase(r))
	}
	for _, g := range s.gapsBesideRoutes() {
		all = append(all, s.gapCase(gapsGroup, g))
	}
	for _, h := range s.unreached() {
		c := skippedCase(unreachedGroup, harmLine(h), s.unreachedAdvice())
		c.Warning = true
		all = append(all, c)
	}
	return all
}

func skippedCase(group, title, message string) reports.Case {
	return reports.Case{Group: group, Title: reports.Printable(title), Outcome: reports.Skipped, Message: reports.Printable(message)}
}

func (s *Summary) gapCase(group string, g gap) reports.Case {
	c := skippedCase(group, g.name, g.text)
	c.Warning = true
	if s.Strict {
		c.Outcome = reports.Errored
		c.Message = "inconclusive: " + c.Message + "; " + strictDemand
	}
	return c
}

func (s *Summary) routeCase(r reports.Route) reports.Case {
	if hasGap(r) {
		return s.gapCase(routesGroup, gap{r.Name, routeMessage(r)})
	}
	c := skippedCase(routesGroup, r.Name, routeMessage(r))
	switch {
	case r.Result == reports.RouteFailed:
		c.Message += "; the case of its finding counts the failure"
	case r.Result != reports.RoutePassed:
	case s.unreachedKinds(r) != nil:
		c.Message += "; it has a finding that the baseline never reached"
	case r.Accepted == nil:
		c.Outcome = reports.Passed
	}
	return c
}

// routeMessage returns the result of a route, with its reason and the counts of its requests.
func routeMessage(r reports.Route) string {
	text := string(r.Result)
	if r.Harms != nil {
		text += " with " + strings.Join(r.Harms, ", ")
	} else if r.Accepted != nil {
		text += " with accepted " + strings.Join(r.Accepted, ", ")
	}
	if isPartlyTested(r) {
		text += ", and partly not tested"
	}
	if r.Reason != "" {
		text += ": " + r.Reason
	}
	if r.Requests.Total() > 0 {
		text += " (" + r.Requests.String() + ")"
	}
	return text
}
