// Package explore has the one loop of all tests. It proposes cases, plays them, retries those that a
// slow machine has spoilt, shrinks and confirms those that fail, and counts them. A [Kind] supplies the
// cases and the [Rules]. A [Test] runs searches, and its [Result] has the status.
package explore

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/virtual/bubble"
	"github.com/lockcheck/lockcheck/reports"
)

// Kind is a kind of test. Only Next is required. Play is called concurrently, and the other functions
// one at a time.
type Kind struct {
	Rules
	// Played are trials from [Test.Once] that count first.
	Played []*Trial
	// Fallback is a failed trial from [Test.Once], or nil. It becomes a finding if the search has no conclusive one.
	Fallback *Trial
	// Planned is the number of cases, for the display of progress; 0 means that it is not known.
	Planned int

	// Next proposes a case, and reports whether it has one now. It is asked again after each trial.
	Next func(Moment) (Case, bool)
	// Prepare returns a case as it is to be played this time. It also sees retries and repeats.
	Prepare func(Case) Case
	// Play plays a trial's case. The default is [Test.Play].
	Play func(context.Context, *Trial) (*run.Played, error)
	// Room returns how many cases may be in progress now. The default is Test.Crowd, or DefaultParallel.
	Room func() int
	// Roomier receives when Room may have grown, or Next may have a case, although no trial has ended.
	Roomier <-chan struct{}
	// Recheck is how often to ask Room again, if it also grows as time passes; 0 means never.
	Recheck time.Duration
	// Yields reports whether a case must wait beside those in progress, as long as the kind has other cases.
	Yields func(c Case, inProgress []Case) bool
	// Assess corrects what the search has concluded from a trial's run. It also sees retries and repeats.
	Assess func(*Trial)
	// Notice is called with each trial that counts, before a failure is examined.
	Notice func(*Trial)
	// Explain is called with the trial of each finding before its folder is written. It may play further
	// runs, which do not count, and add what they show with [Trial.Note]. See also [Trial.Meanwhile].
	Explain func(context.Context, *Trial)
	// Learn is called with the last trial of each case, before it is counted.
	Learn func(*Trial)

	// Smaller has the passes of shrinking. Each is repeated until none of its candidates fails.
	Smaller []Pass
	// Standalone returns the case of a failed trial in the form in which users get it, as a file.
	Standalone func(*Trial) (Case, error)

	// Production says how replays confirm the failures that depend on time. It is nil if each counts at its own lease.
	Production *Production

	// Conclude completes the total, which the result then has in place of the trials that passed.
	Conclude func(*Total)
	// Sample is an earlier run of the subject, or nil. With it, the total is reported even if no trial has passed.
	Sample *reports.Run
}

// Moment is the state of a search when it asks for a case.
type Moment struct {
	Idle  bool            // all earlier cases have ended
	Left  time.Duration   // of Rules.Time, without what is kept for replays; the largest duration if there is no limit
	Limit reports.Gravity // a case must take less than this
	// Decided means that Test.FailFast has a finding, so the kind must not add cases to its plan.
	Decided bool
}

// Each returns a function for Kind.Next that proposes the given cases.
func Each(all ...Case) func(Moment) (Case, bool) {
	return func(Moment) (c Case, ok bool) {
		if ok = len(all) > 0; ok {
			c, all = all[0], all[1:]
		}
		return c, ok
	}
}

// Spread orders what to try for a search that may not have time for all of it. Each theme comes once before
// any comes again, because alike cases find alike failures. The seed decides the rest.
func Spread[T any](all []T, seed int64, theme func(T) string) {
	rand.New(rand.NewPCG(uint64(seed), 0)).Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	Alternate(all, theme)
}

// Alternate is Spread without a seed. It keeps the order within each theme.
func Alternate[T any](all []T, theme func(T) string) {
	var rounds [][]T
	seen := map[string]int{}
	for _, one := range all {
		n := seen[theme(one)]
		if seen[theme(one)]++; n == len(rounds) {
			rounds = append(rounds, nil)
		}
		rounds[n] = append(rounds[n], one)
	}
	copy(all, slices.Concat(rounds...))
}

// Outcome is what one search adds to the result.
type Outcome struct {
	Findings []*Finding // the gravest first; none with Rules.EachRun
	*Total
	Cut bool // failures ended the search early
	// Hurried means that GraverTime ended while cases were left that take less than Findings[0].
	Hurried bool
}

// Search plays the cases of a kind until none or no time is left. The outcome is valid even after an error.
func (t *Test) Search(ctx context.Context, kind Kind) (*Outcome, error) {
	s := &search{schedule: t.newSchedule(kind), Outcome: Outcome{Total: newTotal()}}
	if kind.Sample != nil {
		s.like = settingsOf(kind.Sample)
	}
	t.Progress.Begin(kind.Planned, s.until, kind.EachRun)
	for trial := range s.trials(ctx) { // propose, play, retry
		s.handle(ctx, trial)
	}
	s.conclude(ctx)
	return &s.Outcome, s.err
}

// handle examines a trial if it has failed, and counts it.
func (s *search) handle(ctx context.Context, trial *Trial) {
	if s.Notice != nil && trial.Fate != Dropped {
		s.Notice(trial)
	}
	if trial.Fate == Failed {
		s.handleFailure(ctx, trial)
	}
	s.learn(trial)
	s.count(trial)
	if s.hasTooManyFailures() { // replays may refute them
		s.collectReplays(ctx, true)
	}
	s.stopAfter(trial)
	s.collectReplays(ctx, trial.isVirtual()) // in virtual time, a seed must give the same result
}

// handleFailure finds out whether a failed trial is a new finding.
func (s *search) handleFailure(ctx context.Context, trial *Trial) {
	switch {
	case s.EachRun || s.hasFinding(trial):
	case trial.Certain || s.Confirm.Runs == 0:
		s.found(ctx, trial, &Finding{Trial: trial})
	case s.needsReview(trial) && s.firstReview(trial) != nil:
		s.addReview(ctx, trial, nil)
	default:
		s.examine(ctx, trial) // repeat, shrink, confirm
	}
}

func (s *search) hasTooManyFailures() bool {
	return s.MostFailures > 0 && s.Failed-s.narrow >= s.MostFailures
}

// search is one call of Search.
type search struct {
	*schedule
	Outcome
	rare     []*rarity
	reviews  reviews
	unproved *Trial // the first trial, while no trial has proved anything
	proved   bool
	narrow   int // failed trials that show only a late grant
}

// hasFinding reports whether a finding already stands for a trial.
func (s *search) hasFinding(t *Trial) bool {
	return slices.ContainsFunc(s.Findings, func(f *Finding) bool {
		return f.group() == t.group() && (!s.Graded || f.Run.Gravity() <= t.Run.Gravity())
	})
}

// found adds the finding that a trial has led to.
func (s *search) found(ctx context.Context, t *Trial, f *Finding) {
	if s.Explain != nil && f.Run.Status == reports.Violation {
		s.explain(ctx, f.Trial)
	}
	s.nameLease(t, f)
	if err := f.Keep(); err != nil {
		s.fail(err)
		return
	}
	t.Finding, s.Findings = f, append(s.Findings, f)
	if !s.defers(f) {
		s.fail(s.test.Report(f.Trial))
	}
}

// defers reports whether a finding is reported only at the end, so that it hides no graver one.
func (s *search) defers(f *Finding) bool { return s.Graded && f.Run.Gravity() == reports.Narrow }

// learn tells the kind how a case has ended.
func (s *search) learn(t *Trial) {
	switch {
	case t.err == nil:
	case errors.Is(t.err, bubble.ErrStopped) && !s.EachRun:
		s.Stopped++
	case errors.Is(t.err, bubble.ErrLeft) && len(s.Findings) > 0: // the finding matters more
	case !t.retried && !t.Optional:
		s.fail(t.err)
	}
	if s.Learn != nil && !t.retried {
		s.Learn(t)
	}
}

// count counts a trial, and removes its folder unless somebody needs it: there may be thousands.
func (s *search) count(t *Trial) {
	defer func() { s.fail(t.Discard()) }()
	if t.Fate == Dropped {
		return
	}
	s.Total.add(t)
	s.fail(s.test.noteRetries(t))
	if s.Brief {
		s.test.Progress.Follow(t.Case, 0).End("", t.Run.Status == reports.Violation, !t.Run.Status.Conclusive())
	}
	if t.Run.Gravity() == reports.Narrow {
		s.narrow++
	}
	if t.Fate == Passed || t.Fate == Failed {
		s.proved = true
		s.test.enforce()
	}
	switch {
	case s.EachRun:
		s.fail(s.test.Report(t))
		t.Run.History = nil // the caller may keep thousands of runs
	case s.Conclude != nil || t.Finding != nil:
	case t.Fate == Passed || s.test.tolerates(t.Run.Status):
		s.test.Result.add(caseOf(t.Run), t.Run.Status)
	case s.Stories == 1 && t.Fate == Unproved:
		s.unproved, t.held = t, true
	}
}

// stopAfter ends the search if a trial leaves no reason to go on.
func (s *search) stopAfter(t *Trial) {
	shown := t.Finding
	if i := slices.IndexFunc(s.rare, func(r *rarity) bool { return r.Trial == t }); i >= 0 && s.Graded {
		shown = s.rare[i].Finding
	}
	failed := s.EachRun && t.Fate == Failed || shown != nil && t.Symptom != Inconclusive
	switch {
	case t.Fatal && t.Fate != Dropped, s.hasTooManyFailures():
		s.stop()
	case !failed || !s.test.FailFast:
	case s.Graded:
		if !t.NeedsNeighbours() { // otherwise any story may be the one that explains it
			s.limit = min(s.limit, shown.Run.Gravity())
		}
		if s.hurry == nil {
			s.hurry = time.AfterFunc(GraverTime, s.abort)
		}
	default:
		s.stop()
	}
}

// conclude reports what had to wait for the end, and adds the outcome to the result.
func (s *search) conclude(ctx context.Context) {
	s.Hurried = s.hurry != nil && !s.hurry.Stop() && !s.stopped
	s.collectReplays(ctx, true)
	s.reportRare(ctx)
	if t := s.Fallback; t != nil && !slices.ContainsFunc(s.Findings, func(f *Finding) bool { return f.Symptom != Inconclusive }) {
		if s.needsReview(t) {
			s.Total.add(t)
			s.addReview(ctx, t, &Finding{Trial: t})
			s.collectReplays(ctx, true)
		} else {
			s.found(ctx, t, &Finding{Trial: t})
		}
	}
	s.concludeReviews()
	slices.SortStableFunc(s.Findings, func(a, b *Finding) int { return reports.WorstFirst(a.Run, b.Run) })
	for _, f := range s.Findings {
		if s.defers(f) {
			s.fail(s.test.Report(f.Trial))
		}
	}
	if t := s.unproved; t != nil {
		if t.held = false; !s.proved { // somebody must be able to see why
			s.fail(s.test.Report(t))
		}
		s.fail(t.Discard())
	}
	s.Cut = s.cut() || s.Hurried
	if s.unexamined && OutOfTime(ctx) {
		s.Reasons = append(s.Reasons, "a run showed a violation that a slow machine may explain, and the budget left no time to find out: "+longerBudget)
	}
	if s.Stories == 0 && OutOfTime(ctx) {
		s.test.DoubtForTime("each part of the test")
	}
	s.test.addOutcome(&s.Outcome, s.Kind)
}
