package programs

import (
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/copies"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/reports"
)

// logOf returns what the copies did in a trial, or nil if its story could not begin.
func logOf(t *explore.Trial) *worklog.Log { return worklog.Read(t.Run.History.Other) }

func (s *search) assess(t *explore.Trial) {
	story, log := t.Data.(copies.Story), logOf(t)
	if t.Run.Status == reports.Inconclusive && copies.Missed(story, log) {
		t.Symptom = ""
	}
	t.Group, t.Needs, t.Doubts = likeness(t.Run, story), explore.Never, t.Doubts&^explore.Slow
	t.Certain = t.Run.Status != reports.Violation || isCertain(t, story, log)
	returned := t.Fresh && s.examined == checker.State && t.Run.Verdict(checker.State) == checker.Violated // perhaps with an overlap this time
	if p, _ := verdict.FirstFlaw(t.Run); t.Run.Status == reports.Violation && t.Symptom != "" && (p.Name == checker.State || returned) {
		t.Symptom, t.Needs = checker.State, 0 // damaged data is proof, with any fault and however rare
	}
}

// withoutFault proposes the story of a failed invariant without its fault, which the failure may not need.
func (s *search) withoutFault(t *explore.Trial) []explore.Candidate {
	if t.Symptom != checker.State || t.Data.(copies.Story).IsRace() {
		return nil
	}
	return []explore.Candidate{{Case: s.caseOf(s.plan.Calm()), Key: "no fault"}}
}

// notice keeps a fault from being blamed for an invariant that fails without one.
func (s *search) notice(t *explore.Trial) {
	if s.examined = t.Symptom; s.damaged && t.Symptom == checker.State && !s.test.Exhaustive {
		t.Fate = explore.Unproved
	}
}

// isCertain reports whether neither a slow machine nor another story can explain a violation.
func isCertain(t *explore.Trial, story copies.Story, log *worklog.Log) bool {
	switch p, _ := verdict.FirstFlaw(t.Run); p.Name {
	case checker.Mutex:
		byFar := func(overlap worklog.Overlap) bool { return overlap.WentOn-overlap.Blamed >= int64(time.Second) }
		return slices.ContainsFunc(log.Overlaps(), byFar) || !log.Leased && story.IsRace()
	case checker.State:
		return t.Alone && story.IsRace()
	}
	return false
}

var numbers = regexp.MustCompile(`\d+`)

// likeness returns a key that groups runs into findings. Overlaps are grouped by their fault, because
// each needs its own repair. Failed checks are grouped by whether the story was a race, and failed
// later runs also by their message.
func likeness(r *reports.Run, story copies.Story) string {
	p, _ := verdict.FirstFlaw(r)
	switch {
	case r.Status != reports.Violation:
		return string(r.Status)
	case p.Name == checker.Mutex:
		return p.Identity()
	case p.Name == checker.State:
		return fmt.Sprint(p.Name, story.IsRace())
	}
	return fmt.Sprint(p.Name, story.IsRace(), numbers.ReplaceAllString(p.Why, "0"))
}
