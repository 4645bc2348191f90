package summary

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/reports"
)

// verdict returns the result in a few words, and what it means for the purpose; the meaning may be "".
func (s *Summary) verdict() (word, meaning string) {
	word, meaning = s.plainVerdict()
	for _, l := range s.ofServers {
		switch {
		case l.Headline == "":
		case meaning == "":
			meaning = l.Headline
		case word == "Passed":
			meaning += ", but " + l.Headline
		default:
			meaning += "; " + l.Headline
		}
	}
	return word, meaning
}

// plainVerdict is verdict without the limits of the servers.
func (s *Summary) plainVerdict() (word, meaning string) {
	word, meaning = "Passed", "safe to "+s.Purpose
	switch part := s.partTested(); {
	case s.Status == reports.Violation && s.onlyNarrow():
		word, meaning = "Failed in one narrow case", "not "+meaning+" if the answer to an acquire takes longer than the lease"
		if part != "" {
			meaning += "; " + part
		}
	case s.Status == reports.Violation:
		word, meaning = "Failed", "not "+meaning
	case s.Stopped:
		word, meaning = "Not finished", "not shown to be "+meaning
	case s.Status == reports.Error:
		word, meaning = "Error", "not shown to be "+meaning
	case s.Status == reports.Inconclusive:
		word, meaning = "Inconclusive", "not shown to be "+meaning
	case s.known && part != "":
		return "Passed in part, with known violations", strings.TrimSuffix(part+"; "+s.acceptedKinds(), "; ")
	case s.accepted != nil:
		routes, _ := s.routesTested()
		return "Passed, with known violations", strings.TrimPrefix(routes+"; "+s.acceptedKinds(), "; ")
	case s.known:
		word, meaning = "Passed, with known violations", "not "+meaning
	case part != "":
		return "Passed in part", part
	case len(s.Untested)+len(s.ungated)+len(s.findings) > 0:
		meaning = "no problem found with using it to " + s.Purpose
	}
	if s.Purpose == "" {
		meaning, _ = s.routesTested()
	}
	return word, meaning
}

// acceptedKinds names the kinds of harm that occurred and were accepted, or returns "".
func (s *Summary) acceptedKinds() string {
	var kinds []string
	for _, h := range s.accepted {
		kinds = withNew(kinds, h.Kind)
	}
	if kinds == nil {
		return ""
	}
	return "accepted " + strings.Join(kinds, ", ")
}

// onlyNarrow reports whether the suite has ended, and a late grant is all that it found.
func (s *Summary) onlyNarrow() bool {
	other := func(f *finding) bool { return f.run.Gravity() != reports.Narrow }
	return !s.Stopped && !s.known && len(s.findings) > 0 && !slices.ContainsFunc(s.findings, other)
}

// partTested says what keeps a pass from being whole, or returns "".
func (s *Summary) partTested() string {
	const most = 3
	var gaps []string
	if s.absent != nil {
		gaps = append(gaps, strings.Join(s.absent, ", ")+" did not start")
	}
	hosts := strings.Join(s.unseen[:min(most, len(s.unseen))], ", ")
	if len(s.unseen) > most {
		hosts += fmt.Sprintf(" and %d more", len(s.unseen)-most)
	}
	if hosts != "" {
		gaps = append(gaps, "the calls to "+hosts+" were not seen")
	}
	if gaps == nil {
		return s.partCovered()
	}
	routes, _ := s.routesTested()
	return strings.TrimPrefix(cmp.Or(s.partCovered(), routes)+"; "+strings.Join(gaps, "; "), "; ")
}

// partCovered says how little the stories have covered, or returns "" if they left out little.
func (s *Summary) partCovered() string {
	var sum reports.Coverage
	for _, c := range s.Coverage {
		sum.Covered, sum.Planned = sum.Covered+c.Covered, sum.Planned+c.Planned
	}
	if text, whole := s.routesTested(); !whole {
		return text
	}
	if !slices.ContainsFunc(s.Coverage, reports.Coverage.Partial) {
		return ""
	}
	return fmt.Sprintf("only %d of %d planned %s were tested", sum.Covered, sum.Planned, s.Coverage[0].Unit())
}
