package summary

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/reports"
)

const strictDemand = "--strict demands a whole test"

// gap is something that keeps a pass from being whole. Its name is the same in every test.
type gap struct{ name, text string }

// Outcome returns the status of the test. It differs from Status only if Strict turns a partial pass into inconclusive.
func (s *Summary) Outcome() reports.Status {
	if s.Strict && s.Status == reports.Pass && s.partTested() != "" {
		return reports.Inconclusive
	}
	return s.Status
}

// Judged returns the record of a total as Strict judges it: inconclusive, if its search has a gap. r is not changed.
func (s *Summary) Judged(r *reports.Run) *reports.Run {
	alone := *s
	alone.Status = r.Status
	alone.Coverage = []reports.Coverage{*r.Coverage}
	judged := *r
	judged.Status = alone.Outcome()
	if judged.Status != r.Status {
		judged.Reasons = []string{alone.partTested() + "; " + strictDemand}
	}
	return &judged
}

// Missing returns the gaps of the test and its runs without a verdict, a line each, whatever its status is.
func (s *Summary) Missing() (lines []string) {
	if s.testsFailed && s.Status == reports.Violation { // without a finding, the total has this reason
		lines = append(lines, "the tests failed")
	}
	if s.Shard.Of > 0 {
		lines = append(lines, "the test was only "+s.shardName())
	}
	for _, r := range s.routes() {
		if hasGap(r) {
			lines = append(lines, r.Name+": "+routeMessage(r))
		}
	}
	for _, g := range s.gapsBesideRoutes() {
		lines = append(lines, g.text)
	}
	for _, f := range s.findings {
		if !f.run.Status.Conclusive() {
			lines = append(lines, f.run.Title()+": "+reports.JudgedBy(f.run).Message)
		}
	}
	return lines
}

// partTested says what keeps a pass from being whole, or returns "".
func (s *Summary) partTested() string {
	routes, whole := s.routesTested()
	plan := s.planGaps()
	outside := slices.Concat(s.variantGaps(), s.outsideGaps())
	var parts []string
	switch {
	case whole && plan != nil:
		parts = append(parts, plan[0].text)
	case !whole, routes != "" && outside != nil:
		parts = append(parts, routes)
	}
	for _, g := range outside {
		parts = append(parts, g.text)
	}
	return strings.Join(parts, "; ")
}

// hasGap reports whether a route has requests that should have a verdict, and have none.
func hasGap(r reports.Route) bool {
	return r.Result == reports.RouteUntested || r.Result == reports.RouteUncompared || isPartlyTested(r)
}

func isPartlyTested(r reports.Route) bool {
	hasVerdict := r.Result == reports.RouteFailed || r.Result == reports.RoutePassed
	return hasVerdict && r.Requests.Untested > 0
}

func (s *Summary) gapsBesideRoutes() []gap {
	var races []gap
	if c, _ := s.application(); c.Unmet > 0 {
		races = []gap{{"races between requests", reports.Counted(c.Unmet, "race") + " not reached"}}
	}
	return slices.Concat(races, s.planGaps(), s.variantGaps(), s.outsideGaps())
}

// planGaps says how little the stories have covered, or returns nil if they left out little.
func (s *Summary) planGaps() []gap {
	if !slices.ContainsFunc(s.Coverage, reports.Coverage.Partial) {
		return nil
	}
	var covered, planned int
	for _, c := range s.Coverage {
		covered += c.Covered
		planned += c.Planned
	}
	text := fmt.Sprintf("only %d of %d planned %s were tested", covered, planned, s.Coverage[0].Unit())
	return []gap{{"the rest of the plan", text}}
}

// outsideGaps returns the parts of a program that no story could observe.
func (s *Summary) outsideGaps() (gaps []gap) {
	const most = 3
	if s.absent != nil {
		gaps = append(gaps, gap{"other services", strings.Join(s.absent, ", ") + " did not start"})
	}
	hosts := strings.Join(s.unseen[:min(most, len(s.unseen))], ", ")
	if len(s.unseen) > most {
		hosts += fmt.Sprintf(" and %d more", len(s.unseen)-most)
	}
	if hosts != "" {
		gaps = append(gaps, gap{"outside calls", "the calls to " + hosts + " were not seen"})
	}
	if n := s.unrecorded(); n > 0 {
		gaps = append(gaps, gap{"the rest of the recording", reports.Counted(n, "request") + " did not fit into the recording"})
	}
	return gaps
}

// unrecorded returns the number of untested requests that belong to no route.
func (s *Summary) unrecorded() int {
	c, _ := s.application()
	n := c.Recorded.Untested
	for _, r := range c.Routes {
		n -= r.Requests.Untested
	}
	return n
}
