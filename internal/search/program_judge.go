package search

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/copies"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/reports"
)

// judge counts the last run of a story, and reports it if it is a new finding. alone says that no
// other story was in progress.
func (t *programTest) judge(ctx context.Context, o outcome, alone bool) error {
	if o.Kind == worklog.Overtaking && o.log != nil && copies.Guarded(o.log) {
		t.guarded = append(t.guarded, o.At)
	}
	symptom, known := symptomOf(o.run)
	switch {
	case symptom == "" || known:
		t.total.count(o)
		return nil
	case !o.run.Status.Conclusive():
		t.total.countUnproved(o)
		if copies.Missed(o.Story, o.log) && o.run.Status == reports.Inconclusive || t.hasFinding(o) {
			return discard(o)
		}
		t.report(o)
		return nil
	case t.hasFinding(o) || t.Cut:
		t.total.count(o)
		return discard(o)
	}
	if !isCertain(o, alone) {
		again, err := t.playAgain(ctx, o, symptom)
		if again.run == nil {
			t.total.countUnconfirmed(o)
			if o.run.Verdict(checker.State) == checker.Violated && ctx.Err() == nil {
				t.total.doubt = fmt.Sprintf("the invariant failed while other stories were in progress, but not in %d repeats alone (see %s): "+
					"either the defect is rare, or the stories share a file or a port. Run again with --parallel 1", repeats, o.run.Dir)
				return err
			}
			return errors.Join(err, discard(o))
		}
		if err := errors.Join(err, discard(o)); err != nil {
			return err
		}
		o = again
	}
	t.total.count(o)
	t.report(o)
	return nil
}

// isCertain reports whether neither a slow machine nor another story can explain a violation.
func isCertain(o outcome, alone bool) bool {
	switch p, _ := verdict.FirstFlaw(o.run); p.Name {
	case checker.Mutex:
		byFar := func(overlap worklog.Overlap) bool { return overlap.WentOn-overlap.Blamed >= int64(time.Second) }
		return slices.ContainsFunc(o.log.Overlaps(), byFar) || !o.log.Leased && o.IsRace()
	case checker.State:
		return alone
	}
	return false
}

// playAgain repeats a story alone, and returns the first run with the symptom, if any has it.
func (t *programTest) playAgain(ctx context.Context, first outcome, symptom string) (outcome, error) {
	t.Expect(0)
	for range repeats {
		o, err := t.playOne(ctx, first.Story)
		if o.run == nil {
			return o, err
		}
		if shown, _ := symptomOf(o.run); shown == symptom {
			return o, err
		}
		if err := errors.Join(err, discard(o)); err != nil {
			return outcome{}, err
		}
	}
	return outcome{}, nil
}

func (t *programTest) hasFinding(o outcome) bool {
	return slices.ContainsFunc(t.Findings, func(f *Finding) bool { return f.symptom == likeness(o) })
}

var numbers = regexp.MustCompile(`\d+`)

// likeness returns a key that groups runs into findings. Overlaps are grouped by their fault, because
// each needs its own repair. Failed checks are grouped by whether the story was a race, and failed
// later runs also by their message.
func likeness(o outcome) string {
	p, _ := verdict.FirstFlaw(o.run)
	switch {
	case o.run.Status != reports.Violation:
		return string(o.run.Status)
	case p.Name == checker.Mutex:
		return p.Identity()
	case p.Name == checker.State:
		return fmt.Sprint(p.Name, o.IsRace())
	}
	return fmt.Sprint(p.Name, o.IsRace(), numbers.ReplaceAllString(p.Why, "0"))
}
