package search

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/batch"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/internal/virtual/bubble"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Symptoms of stories that violate nothing, and yet do not pass.
const (
	crash        = "crash"
	failure      = "error"
	inconclusive = "inconclusive"
)

// symptomOf says how a story failed, without names and times, or returns "". Stories with the same
// symptom count as one finding. known means that the baseline has it.
func symptomOf(r *reports.Run) (symptom string, known bool) {
	flaw, known := verdict.FirstFlaw(r)
	switch {
	case len(verdict.Crashes(r)) > 0 && r.Status != reports.Violation:
		return crash, false
	case flaw != nil && (r.Status == reports.Violation || known):
		return flaw.Identity(), known
	case r.Status == reports.Error:
		return failure, false
	case r.Status == reports.Inconclusive:
		return inconclusive, false
	}
	return "", false
}

// repeats is how often a story is played on new processes to confirm it. Most must fail.
const repeats = 3

// shrinkTime limits the shrinking of a story.
const shrinkTime = time.Minute

// examine shrinks a story that has failed, and confirms it on new processes. It returns nil unless
// the failure returns reliably. again counts the runs of the whole story.
func (t *telling) examine(ctx context.Context, j *job, symptom string) (_ *Finding, again Rate, err error) {
	// Kept processes keep what earlier stories did to them.
	for _, whole := range slices.Compact([]*scenarios.Scenario{j.scenario, joined(j.earlier, j.scenario)}) {
		runs, err := t.show(ctx, symptom, false, slices.Repeat([]*scenarios.Scenario{whole}, repeats))
		if err != nil || ctx.Err() != nil {
			return nil, again, err
		}
		hits := len(slices.DeleteFunc(runs, isMiss))
		again.Hits, again.Runs = again.Hits+hits, again.Runs+repeats
		if 2*hits > repeats {
			f, err := t.reduce(ctx, whole, j.played.Run, symptom)
			return f, again, err
		}
		if hits > 0 || slices.ContainsFunc(t.rare, func(r *rarity) bool { return r.symptom == symptom }) {
			break // it is a matter of luck, not of earlier stories
		}
	}
	return nil, again, nil
}

// reduce returns the finding for the smallest part of a story that is confirmed, or nil.
func (t *telling) reduce(ctx context.Context, whole *scenarios.Scenario, like *reports.Run, symptom string) (*Finding, error) {
	end := time.Now().Add(shrinkTime)
	trail, err := shrinkMoves(whole, func(candidates []*scenarios.Scenario) ([]*reports.Run, error) {
		if time.Now().After(end) || ctx.Err() != nil {
			return nil, nil
		}
		return t.show(ctx, symptom, false, candidates)
	})
	var f *Finding
	if err == nil {
		err = stepBack(ctx, trail, func(sc *scenarios.Scenario) (_ bool, err error) {
			f, err = t.confirm(ctx, sc, like, symptom)
			return f != nil, err
		})
	}
	return f, err
}

func isHit(r *reports.Run) bool  { return r != nil }
func isMiss(r *reports.Run) bool { return r == nil }

// joined returns one story that plays several in a row. It leaves out those with other clients.
func joined(earlier []*scenarios.Scenario, last *scenarios.Scenario) *scenarios.Scenario {
	var all []scenarios.Move
	for _, sc := range earlier {
		if slices.Equal(sc.Clients, last.Clients) {
			all = append(append(all, sc.Moves...), scenarios.Move{Name: moves.BeginAgain})
		}
	}
	if all == nil {
		return last
	}
	return withMoves(last, append(all, last.Moves...))
}

func withMoves(sc *scenarios.Scenario, all []scenarios.Move) *scenarios.Scenario {
	changed := *sc
	changed.Moves = all
	return &changed
}

// describe lists the moves of a story in one line.
func describe(sc *scenarios.Scenario) string {
	var all []string
	for _, m := range sc.Moves {
		all = append(all, m.String())
	}
	return strings.Join(all, ", ")
}

// confirm repeats a story as a scenario file, and returns the finding if enough runs show the
// symptom. like is the run that showed it first.
func (t *telling) confirm(ctx context.Context, sc *scenarios.Scenario, like *reports.Run, symptom string) (*Finding, error) {
	saved := *sc
	saved.Summary, saved.For.Backends, saved.Resources = describe(sc), []string{like.Backend}, []string{like.Resource}
	if like.Status == reports.Violation {
		saved.Violates = like.Primary().Name
	}
	runs, err := t.show(ctx, symptom, true, slices.Repeat([]*scenarios.Scenario{&saved}, repeats))
	runs = slices.DeleteFunc(runs, isMiss)
	slices.SortStableFunc(runs, reports.WorstFirst) // a slow run may have taken more than the story needs
	var f *Finding
	if 2*len(runs) > repeats {
		f = newFinding(batch.Case{Scenario: &saved, Spec: t.specOf(sc)}, runs[0])
		f.Rate, f.symptom, runs = Rate{Hits: len(runs), Runs: repeats}, symptom, runs[1:]
	}
	for _, r := range runs {
		err = errors.Join(err, os.RemoveAll(r.Dir))
	}
	return f, err
}

// show plays each story on new processes, several at a time. The result has the run of each story
// that shows the symptom, and nil for the others. With keep, these runs keep their folders, and a
// slow machine is ruled out.
func (t *telling) show(ctx context.Context, symptom string, keep bool, stories []*scenarios.Scenario) (hits []*reports.Run, err error) {
	p := t.Plan
	p.Repeat, p.Budget, p.FailFast, p.Follow, p.Expect = 1, 0, false, nil, batch.Unviolated{}
	p.Patient, p.NoMessages, p.Keep, p.Cases = keep && !t.virtual, !keep, []reports.Status{}, nil
	if keep {
		p.Keep = nil
	}
	for _, sc := range stories {
		p.Cases = append(p.Cases, batch.Case{Scenario: t.complete(sc, sc.TTL.Time), Spec: t.specOf(sc)})
	}
	hits = make([]*reports.Run, len(stories))
	var removed error
	outcome, err := p.Run(ctx, func(c batch.Case, r *reports.Run, _ batch.Judgement) {
		if shown, _ := symptomOf(r); shown != symptom {
			removed = errors.Join(removed, os.RemoveAll(r.Dir))
			return
		}
		kept := *r // with its history
		hits[slices.IndexFunc(p.Cases, func(other batch.Case) bool { return other.Scenario == c.Scenario })] = &kept
	})
	for _, r := range outcome.TooSlow {
		removed = errors.Join(removed, os.RemoveAll(r.Dir))
	}
	if errors.Is(err, bubble.ErrStopped) || errors.Is(err, bubble.ErrLeft) {
		err = nil // that run has no result, but others may
	}
	return hits, errors.Join(err, removed)
}

// shrinkMoves returns a trail of ever shorter stories that fail, from the whole one on. show tries
// candidates, and has a run for each that fails in the same way.
func shrinkMoves(sc *scenarios.Scenario, show func([]*scenarios.Scenario) ([]*reports.Run, error)) ([]*scenarios.Scenario, error) {
	trail, passed := []*scenarios.Scenario{sc}, map[string]bool{}
	for _, simpler := range []func([]scenarios.Move) [][]scenarios.Move{withoutOne, withoutTwo, withoutOne} {
		for {
			var candidates []*scenarios.Scenario
			for _, fewer := range simpler(sc.Moves) {
				if c := withMoves(sc, fewer); !passed[describe(c)] {
					candidates = append(candidates, c)
				}
			}
			next, err := firstShown(candidates, show)
			if err != nil {
				return nil, fmt.Errorf("shrink the story %q: %w", describe(sc), err)
			}
			if next == nil {
				for _, c := range candidates {
					passed[describe(c)] = true
				}
				break
			}
			sc, trail = next, append(trail, next)
		}
	}
	return trail, nil
}

// firstShown returns the first candidate that fails, or nil. It tries a few at a time.
func firstShown(candidates []*scenarios.Scenario, show func([]*scenarios.Scenario) ([]*reports.Run, error)) (*scenarios.Scenario, error) {
	for some := range slices.Chunk(candidates, batch.DefaultParallel()) {
		hits, err := show(some)
		if err != nil {
			return nil, err
		}
		if i := slices.IndexFunc(hits, isHit); i >= 0 {
			return withMoves(some[i], possible(some[i], hits[i])), nil
		}
	}
	return nil, nil
}

// possible returns the moves that a run has made. Leaving out one move often rules out later ones.
func possible(sc *scenarios.Scenario, r *reports.Run) (made []scenarios.Move) {
	if trace := moves.TraceOf(r.History); trace != nil {
		for i, m := range trace.Moves {
			if m.Pair != "" {
				made = append(made, sc.Moves[i])
			}
		}
	}
	if made == nil {
		return []scenarios.Move{{Name: "visit", Client: sc.Clients[0]}} // only the ending matters, but a scenario needs a move
	}
	return made
}

// withoutOne returns the stories that lack a run of moves, the longest first, or the disturbance
// of a message.
func withoutOne(all []scenarios.Move) (fewer [][]scenarios.Move) {
	for size := len(all) / 2; size > 0; size /= 2 {
		for at := 0; at+size <= len(all); at += size {
			fewer = append(fewer, slices.Delete(slices.Clone(all), at, at+size))
		}
	}
	for i, m := range all {
		if m.At != (scenarios.At{}) {
			plain := slices.Clone(all)
			plain[i].At = scenarios.At{}
			fewer = append(fewer, plain)
		}
	}
	return fewer
}

// withoutTwo returns the stories that lack two moves of one client in a row, such as a try and its
// release, or a fault and its end.
func withoutTwo(all []scenarios.Move) (fewer [][]scenarios.Move) {
	for i, m := range all {
		next := slices.IndexFunc(all[i+1:], func(later scenarios.Move) bool { return later.Client == m.Client })
		if next >= 0 && len(all) > 2 {
			fewer = append(fewer, slices.Concat(all[:i], all[i+1:i+1+next], all[i+2+next:]))
		}
	}
	return fewer
}
