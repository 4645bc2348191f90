package explore

import (
	"strings"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/reports"
)

// Expectation decides whether runs show what was expected of them.
type Expectation interface {
	Judge(Case, *reports.Run) Judgement
}

// Judgement says whether a run is as expected.
type Judgement struct {
	OK       bool
	Word     string // the result, in a word or two
	Doubtful bool   // whether a result that is not OK may be due to other runs at the same time
}

// Gate expects runs without violations.
type Gate struct{}

// Judge implements Expectation.
func (Gate) Judge(_ Case, r *reports.Run) Judgement {
	word := string(r.Status)
	if known := ViolatedAsKnown(r); len(known) > 0 {
		word += ", known: " + strings.Join(known, ", ")
	}
	inconclusive := r.Status == reports.Inconclusive
	overloaded := r.Status == reports.Error && len(verdict.Crashes(r)) == 0 // a server or client may have started too slowly
	return Judgement{r.Status == reports.Pass, word, inconclusive || overloaded}
}

// ViolatedAsKnown returns the violated properties whose violation is in the baseline. They
// do not count.
func ViolatedAsKnown(r *reports.Run) (known []string) {
	for _, p := range r.Known {
		if r.Verdict(p) == checker.Violated {
			known = append(known, p)
		}
	}
	return known
}

// Conclusive expects only that runs prove something.
type Conclusive struct{}

// Judge implements Expectation.
func (Conclusive) Judge(_ Case, r *reports.Run) Judgement {
	inconclusive := r.Status == reports.Inconclusive
	return Judgement{OK: !inconclusive, Word: r.Outline(), Doubtful: inconclusive}
}

// Reproduced expects the violation that the scenario names, or another one that the
// scenario file expects for the lock.
type Reproduced struct{}

// Judge implements Expectation.
func (Reproduced) Judge(c Case, r *reports.Run) Judgement {
	if r.Verdict(c.Scenario.Violates) == checker.Violated || r.Status == reports.Violation && len(verdict.Unexpected(c.Scenario, r)) == 0 {
		return Judgement{OK: true, Word: "reproduced"}
	}
	return Judgement{Word: "not reproduced", Doubtful: r.Status == reports.Inconclusive}
}

// AsExpected expects what the scenario's file expects of the backend and the resource.
type AsExpected struct{}

// Judge implements Expectation.
func (AsExpected) Judge(c Case, r *reports.Run) Judgement {
	if wrong := verdict.Unexpected(c.Scenario, r); len(wrong) > 0 {
		return Judgement{
			Word:     "not as expected: " + reports.Printable(strings.Join(wrong, ", ")),
			Doubtful: r.Status != reports.Error && !verdict.Refuted(c.Scenario, r),
		}
	}
	return Judgement{OK: true, Word: "as expected"}
}
