package summary

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/reports"
)

// Overview returns the headline and the counts, which all outputs share.
func (s *Summary) Overview() reports.Overview {
	headline, meaning := s.verdict()
	if meaning != "" {
		headline += ": " + meaning
	}
	c, _ := s.application()
	return reports.Overview{Headline: headline, Tally: s.tally(), Recorded: c.Recorded, Phases: c.Phases}
}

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
	if n := len(s.unreached()); n > 0 {
		meaning = clauses(meaning, reports.Counted(n, "finding")+" that the baseline never reached")
	}
	var scope []string
	if variants := s.onlyInVariants(); variants != "" {
		scope = append(scope, variants)
	}
	if s.Shard.Of > 0 {
		scope = append(scope, s.shardName())
	}
	if scope != nil {
		word += " (" + clauses(scope...) + ")"
	}
	return word, meaning
}

func (s *Summary) shardName() string { return fmt.Sprintf("shard %d of %d", s.Shard.N, s.Shard.Of) }

// plainVerdict is verdict without the limits of the servers and the unreached findings.
func (s *Summary) plainVerdict() (word, meaning string) {
	word, meaning = "Passed", "safe to "+s.Purpose
	routes, _ := s.routesTested()
	known := s.accepted != nil || s.known && s.unreached() == nil // the runs of unreached findings call them known too
	switch part := s.partTested(); {
	case s.Status == reports.Violation && s.defects() != nil:
		return "Failed", reports.Counted(len(s.defects()), "defect")
	case s.Status == reports.Violation:
		word, meaning = s.failedWord(), s.despiteFlaws()
	case s.Stopped:
		word, meaning = "Not finished", "not shown to be "+meaning
	case s.Status == reports.Error:
		word, meaning = "Error", "not shown to be "+meaning
	case s.Outcome() != s.Status:
		return "Inconclusive", clauses(part, s.acceptedKinds(), strictDemand)
	case s.Status == reports.Inconclusive && s.doubtOfApplication() != "":
		return "Inconclusive", clauses(s.doubtOfApplication(), routes)
	case s.Status == reports.Inconclusive:
		word, meaning = "Inconclusive", "not shown to be "+meaning
	case known && part != "":
		return "Passed in part, with known violations", clauses(part, s.acceptedKinds())
	case s.accepted != nil:
		return "Passed, with known violations", clauses(routes, s.acceptedKinds())
	case known:
		word, meaning = "Passed, with known violations", s.despiteFlaws()
	case part != "":
		return "Passed in part", part
	case s.Shard.Of > 0:
		return word, fmt.Sprintf("the lock passes only if all %d shards do", s.Shard.Of)
	default:
		meaning = s.withoutFlaws()
	}
	if s.Purpose == "" {
		meaning = routes
	}
	return word, meaning
}

// clauses joins the parts that are not empty.
func clauses(parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), "; ")
}

// doubtOfApplication returns the first clause of the reason why an application's total is inconclusive, or "".
func (s *Summary) doubtOfApplication() string {
	for _, f := range s.findings {
		if f.run.Coverage == nil || !isApplication(*f.run.Coverage) {
			continue
		}
		reason := f.run.Story().Text
		for _, end := range []string{": ", ":\n", ". ", "\n"} {
			reason, _, _ = strings.Cut(reason, end)
		}
		return strings.TrimSuffix(reason, ".")
	}
	return ""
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
