package search

import (
	"context"
	"errors"
	"os"
	"slices"

	"github.com/lockcheck/lockcheck/internal/batch"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/reports"
)

// This file decides which failed stories become findings.

// rarity is a real failure that does not return reliably on new processes. It becomes a finding at the
// end of the search, unless a later story shows the same more reliably.
type rarity struct {
	*job
	symptom  string
	seen     Rate // in this story, with its first run
	examined int
}

// mostExaminations limits the stories that are examined for one rarity.
const mostExaminations = 8

// suspect handles a story with a symptom that no finding has, and reports whether it has really failed.
func (t *telling) suspect(ctx context.Context, j *job, symptom string, found func(*Finding)) (failed bool, err error) {
	same := func(r *rarity) bool { return r.symptom == symptom }
	i := slices.IndexFunc(t.rare, same)
	if i >= 0 {
		if t.rare[i].examined++; t.rare[i].examined >= mostExaminations {
			return true, nil
		}
	}
	f, again, err := t.examine(ctx, j, symptom)
	seen := Rate{Hits: 1 + again.Hits, Runs: 1 + again.Runs}
	switch {
	case f != nil:
		t.rare = slices.DeleteFunc(t.rare, same)
		t.report(f, found)
	case !t.stands(j, again):
		return i >= 0, err
	case i < 0:
		t.rare = append(t.rare, &rarity{job: j, symptom: symptom, seen: seen})
	case len(j.scenario.Moves) < len(t.rare[i].scenario.Moves):
		t.rare[i].job, t.rare[i].seen = j, seen
	}
	return true, err
}

// stands reports whether the failure of a story counts although it does not return reliably. A violation
// does, unless a delay that was measured in its run explains it.
func (t *telling) stands(j *job, again Rate) bool {
	switch r := j.played.Run; {
	case t.virtual:
		return true
	case r.Status == reports.Violation:
		return !verdict.MayBeTooSlow(r)
	default: // a client that exits on purpose may do so because of the story before
		return len(verdict.Crashes(r)) > 0 && (again.Hits > 0 || !slices.Contains(t.lock.Can, client.CanExit))
	}
}

// report adds a finding. It leaves a narrow one to reportRest, so that it hides no other.
func (t *telling) report(f *Finding, found func(*Finding)) {
	t.Findings = append(t.Findings, f)
	if f.Run.Gravity() < reports.Narrow {
		found(f)
	}
}

// reportRest reports the failures that were not confirmed, as they happened, and then the narrow findings.
func (t *telling) reportRest(found func(*Finding)) (err error) {
	for _, rare := range t.rare {
		rare.played.Seen = &reports.Rate{Hits: rare.seen.Hits, Runs: rare.seen.Runs}
		r, unkept := rare.played.Keep()
		if err = errors.Join(err, unkept); unkept == nil {
			f := newFinding(batch.Case{Scenario: rare.scenario, Spec: t.specOf(rare.scenario)}, r)
			f.symptom = rare.symptom
			t.report(f, found)
		}
	}
	switch {
	case t.opening == nil:
	case t.decided(): // the plan has the same story, and shows its flaw better
		err = errors.Join(err, os.RemoveAll(t.opening.Run.Dir))
	default:
		t.report(t.opening, found)
	}
	slices.SortStableFunc(t.Findings, func(a, b *Finding) int { return reports.WorstFirst(a.Run, b.Run) })
	for _, f := range t.Findings {
		if f.Run.Gravity() == reports.Narrow {
			found(f)
		}
	}
	return err
}
