package summary

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/judge/baseline"
	"github.com/lockcheck/lockcheck/internal/library"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/reports"
)

const (
	departuresHeading = "The adapter departs from the library's defaults"
	knownLabel        = "known in this version"
)

var kindWords = map[string]string{library.Defect: "a defect", library.Limit: "a documented limit"}

// Departures returns the block that says where the adapter of a library departs from its defaults, or "".
func Departures(l library.Lock) string { return block(departuresHeading, l.Departures) }

// labelled is a fact about a finding.
type labelled struct{ Label, Text string }

// entriesFor returns the entries that a baseline needs to accept a failed story. It returns none for another run.
func entriesFor(r *reports.Run) []baseline.KnownViolation {
	if r.Scenario != record.Stories || r.Status != reports.Violation {
		return nil
	}
	return new(baseline.Baseline).After([]*reports.Run{r}).Violations
}

// fromCatalogue says which violations of a finding the catalogue knows, and how to accept them. Beside a known one,
// it names those that are new.
func (s *Summary) fromCatalogue(f *finding) (facts []labelled) {
	if s.isKnownCrash(f.run) {
		return []labelled{{knownLabel, kindWords[library.Defect] + ". " + s.Library.Crash}}
	}
	var unknown []labelled
	for _, entry := range f.entries {
		p := checker.Property{Name: entry.Property, Cause: entry.Cause, Call: entry.Call}
		known, ok := s.Library.WithVariant(entry.Variant).Known(p.Signature())
		if !ok || !s.Library.ExpectsOn(entry.Backend) {
			unknown = append(unknown, labelled{"not " + knownLabel, p.Signature()})
			continue
		}
		why := fmt.Sprintf("%s. %s See %s.", kindWords[known.Kind], known.Why, known.Source)
		line, _ := json.Marshal(entry) // strings can always be encoded
		facts = withNew(facts, labelled{knownLabel, why}, labelled{"accept it in your baseline", string(line)})
	}
	if facts == nil {
		return nil
	}
	return append(facts, unknown...)
}

// isKnownCrash reports whether a client has ended under a fault, as the catalogue says that it does.
func (s *Summary) isKnownCrash(r *reports.Run) bool {
	expected := s.Library.Crash != "" && s.Library.ExpectsOn(r.Backend)
	failedUnderFault := r.Status == reports.Error && r.Faults > 0
	return expected && failedUnderFault && slices.ContainsFunc(r.Reasons, library.IsCrash)
}

func (s *Summary) catalogueLines(f *finding) (lines []string) {
	for _, fact := range s.fromCatalogue(f) {
		lines = append(lines, "  "+fact.Label+": "+fact.Text)
	}
	return lines
}
