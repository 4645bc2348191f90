package verdict

import (
	"encoding/json"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/reports"
)

// takes returns what a story had done to the lock when it failed. It returns "" for a run that did not
// fail, or is no story.
func takes(r *reports.Run) (words string) {
	if !record.HeaderOf(r.History).Moves {
		return ""
	}
	if r.Status != reports.Violation && len(Crashes(r)) == 0 {
		return ""
	}
	failed := FailedAt(r)
	for _, e := range r.History.Other {
		if e.Process == history.Harness && e.F == record.TakesEvent && e.Time <= failed {
			_ = json.Unmarshal(e.Value, &words) // this program wrote the event
		}
	}
	// A late grant and a cut-off holder need a delay longer than the lease, even if the story planned none.
	p := r.Primary()
	needsDelay := p != nil && (r.Gravity() == reports.Narrow || p.Cause == checker.HeldWhileCut)
	if words != "" && needsDelay {
		return reports.LongDelay.Takes()
	}
	return words
}

// FailedAt returns the time of a run's primary violation, or history.Never if that is not known.
func FailedAt(r *reports.Run) int64 {
	p := r.Primary()
	if r.Status != reports.Violation || p.Witness == nil {
		return history.Never
	}
	failed := p.First
	for _, h := range p.Witness.Holds { // an earlier overlap may have been excused
		failed = max(failed, h.From)
	}
	return failed
}
