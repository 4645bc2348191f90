package explore

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/virtual/bubble"
	"github.com/lockcheck/lockcheck/reports"
)

// Pass returns smaller variants of a trial that has failed, the most promising first.
type Pass func(*Trial) []Candidate

// Candidate is a smaller variant of a case.
type Candidate struct {
	Case
	Key string // the same for equal candidates
	// Random means that its runs differ, so that it may fail by luck. Shrinking takes it only if it fails twice.
	Random bool
}

// rarity is a real failure that does not return reliably. It becomes a finding at the end of the search,
// unless a later case shows the same more reliably.
type rarity struct {
	*Finding
	examined int
}

// examine handles a failed trial that no finding stands for. It makes a finding of it, or keeps it as a
// rarity, or changes its fate.
func (s *search) examine(ctx context.Context, t *Trial) {
	i := slices.IndexFunc(s.rare, func(r *rarity) bool { return r.group() == t.group() })
	if i >= 0 {
		if s.rare[i].examined++; s.rare[i].examined >= s.MostExaminations && s.MostExaminations > 0 {
			return
		}
	}
	f, again := s.reduce(ctx, t, i < 0)
	t.Again = again
	if f != nil && t.calmLease == 0 {
		f.clearSlow()
	}
	// A violation that has returned is kept if the end of the test prevents its confirmation.
	cutShort := ctx.Err() != nil && again.Hits > 0 && t.Run.Status == reports.Violation
	// A replay cannot refute a rare failure. But this one may be the machine's, or its repeats were cut off.
	mayNotBeRare := t.calmLease > 0 || ctx.Err() != nil
	switch stands := again.Hits >= t.Needs || cutShort; {
	case f != nil && !t.reviewed && s.needsReview(f.Trial):
		f.Group = t.Group
		s.addReview(ctx, t, f) // a rarity stays, because this failure may be refuted
	case f != nil:
		if i >= 0 {
			s.release(s.rare[i])
			s.rare = slices.Delete(s.rare, i, i+1)
		}
		f.Group = t.Group
		s.found(ctx, t, f)
	case mayNotBeRare && s.needsReview(t):
		if i < 0 {
			s.addReview(ctx, t, nil)
		}
	case stands && i < 0:
		t.held, s.rare = true, append(s.rare, &rarity{Finding: &Finding{Trial: t, Rate: again}})
	case stands && len(t.Scenario.Moves) < len(s.rare[i].Scenario.Moves):
		s.release(s.rare[i])
		t.held, s.rare[i].Finding = true, &Finding{Trial: t, Rate: again}
	case i < 0:
		s.test.withdraw(t, again)
		if t.Fate = Unproved; t.Run.Status == reports.Violation {
			t.Fate, s.unexamined = Unconfirmed, s.unexamined || ctx.Err() != nil
		}
		if !t.reviewed && !t.isReplay { // otherwise the kind has learnt of the case already
			s.retry(t, NotConfirmed)
		}
	}
}

func (s *search) release(r *rarity) {
	r.held = false
	s.fail(r.Discard())
}

// reportRare reports the failures that replays could not reproduce reliably. Each report shows the original run.
// A failure that appeared only on shared servers is skipped if another violation was found, the likely cause.
func (s *search) reportRare(ctx context.Context) {
	explains := func(f *Finding) bool { return f.Run.Status == reports.Violation && f.Run.Gravity() != reports.Narrow }
	for _, r := range s.rare {
		replaced := s.Production != nil && s.hasFinding(r.Trial)
		if replaced || r.NeedsNeighbours() && slices.ContainsFunc(s.Findings, explains) {
			s.release(r)
			continue
		}
		r.Run.Seen = &reports.Rate{Hits: 1 + r.Hits, Runs: 1 + r.Runs}
		r.Case = s.standalone(r.Trial)
		s.found(ctx, r.Trial, r.Finding)
	}
}

// reduce repeats a failed trial, shrinks it and confirms the result. It returns nil unless the failure
// returns reliably. again counts the repeats of the whole case. With withPast, earlier cases on the same
// processes may have caused the failure.
func (s *search) reduce(ctx context.Context, t *Trial, withPast bool) (_ *Finding, again reports.Rate) {
	count := func(r repeats) { again.Hits, again.Runs = again.Hits+r.Hits, again.Runs+r.Runs }
	if t.Doubts&Slow == 0 {
		s.test.Announce(t)
	}
	tooLong := s.ShrinkTime > 0 && t.Run.Duration > s.ShrinkTime // one run would use up the time for shrinking
	notWorthIt := t.Minimal && t.Run.Duration > s.ShrinkTime/4
	if tooLong || notWorthIt {
		f, r := s.confirm(ctx, t, t.Symptom)
		if count(r); f != nil {
			return f, again
		}
	}
	whole := t
	if s.Repeat.Runs > 0 {
		r := s.repeat(ctx, s.Repeat, t.Symptom, false, t.Case)[0]
		if count(r); r.Hits == 0 && withPast && t.WithPast != nil { // any hit would make it a matter of luck
			r = s.repeat(ctx, s.Repeat, t.Symptom, false, *t.WithPast)[0]
			count(r)
		}
		if r.Hits < s.Repeat.Hits {
			return nil, again
		}
		whole = r.shown
	}
	s.test.Announce(t)
	// A candidate that is not confirmed was accepted by luck, so go back halfway to the whole case.
	trail := s.shrink(ctx, whole)
	for at := len(trail) - 1; ; at /= 2 {
		f, r := s.confirm(ctx, trail[at], t.Symptom)
		if f != nil {
			return f, again
		}
		if at == 0 {
			count(r)
			return nil, again
		}
	}
}

// confirm repeats a trial as users get it. It returns a finding if enough runs have the symptom, or else nil.
func (s *search) confirm(ctx context.Context, t *Trial, symptom string) (*Finding, repeats) {
	r := s.repeat(ctx, s.Confirm, symptom, true, s.standalone(t))[0]
	if r.Hits >= s.Confirm.Hits && r.shown != nil {
		return &Finding{Trial: r.shown, Rate: r.Rate, Confirmed: true}, r
	}
	s.fail(r.shown.Discard())
	return nil, r
}

func (s *search) standalone(t *Trial) Case {
	if s.Standalone == nil {
		return t.Case
	}
	c, err := s.Standalone(t)
	if s.fail(err); err != nil {
		return t.Case
	}
	return c
}

// shrink returns a trail of ever smaller trials that fail alike, from the whole one on. It is greedy, so
// the last need not be the smallest possible.
func (s *search) shrink(ctx context.Context, whole *Trial) (trail []*Trial) {
	if !s.test.until.IsZero() { // the overtime is for the confirmation
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, s.shrinkDeadline(whole))
		defer cancel()
	}
	began, tried := time.Now(), map[string]bool{}
	goesOn := func() bool {
		return ctx.Err() == nil && s.err == nil && (s.ShrinkTime == 0 || time.Since(began) < s.ShrinkTime) && (s.MostCandidates == 0 || len(tried) < s.MostCandidates)
	}
	trail = []*Trial{whole}
	for _, pass := range s.Smaller {
		for left := pass(trail[len(trail)-1]); goesOn(); {
			if left = slices.DeleteFunc(left, func(c Candidate) bool { return tried[c.Key] }); len(left) == 0 {
				break
			}
			var some []Case
			for _, c := range left[:min(len(left), s.Shrink.room())] {
				some = append(some, c.Case)
			}
			for i, r := range s.repeat(ctx, s.Shrink, whole.Symptom, false, some...) {
				fails := r.Hits >= s.Shrink.Hits
				if fails && left[i].Random {
					fails = s.repeat(ctx, s.Shrink, whole.Symptom, false, some[i])[0].Hits >= s.Shrink.Hits
				}
				if fails {
					trail, left = append(trail, r.shown), pass(r.shown)
					s.test.Progress.Shrunk(r.shown.Case)
					break
				}
				tried[left[i].Key] = true
			}
		}
	}
	return trail
}

// shrinkDeadline returns when the budget leaves no more time to shrink a failure.
func (s *search) shrinkDeadline(t *Trial) time.Time {
	if s.needsReview(t) {
		return s.test.until.Add(-s.Production.reserve(s.Time))
	}
	return s.test.until
}

// repeats is what the repeats of a case have shown.
type repeats struct {
	reports.Rate
	shown *Trial // the first of the gravest hits, or nil; a slow run may have taken more than the case needs
}

// room returns how many runs of a quorum may be in progress.
func (q Quorum) room() int {
	if q.Alone {
		return 1
	}
	return DefaultParallel()
}

// repeat plays each case on new processes as often as a quorum wants, and counts the runs with a symptom.
// With final, the histories list the messages, and the caller must keep or discard what is shown.
func (s *search) repeat(ctx context.Context, q Quorum, symptom string, final bool, cases ...Case) []repeats {
	if q.Alone {
		s.playing.Wait()
	}
	kind := Kind{Rules: Rules{Brief: s.Brief && !final}, Prepare: s.Prepare, Play: s.Play, Assess: s.Assess}
	all, err := s.test.repeat(ctx, kind, q, func(t *Trial) bool { return t.Symptom == symptom }, cases...)
	s.fail(err)
	for _, r := range all {
		if !final {
			s.fail(r.shown.Discard())
		}
	}
	return all
}

func (t *Test) repeat(ctx context.Context, kind Kind, q Quorum, hit func(*Trial) bool, cases ...Case) ([]repeats, error) {
	all, next := make([]repeats, len(cases)), 0
	var of []int // the index of the case, by the place of a trial
	kind.Order, kind.Retries, kind.Room = AsProposed, q.Retries, func() int { return min(q.room(), t.room()) }
	kind.Next = func(Moment) (Case, bool) {
		for ; next < len(cases)*q.Runs; next++ {
			if i := next / q.Runs; q.wants(all[i].Rate) {
				next, of = next+1, append(of, i)
				return cases[i], true
			}
		}
		return Case{}, false
	}
	s := t.newSchedule(kind)
	s.replay = true
	s.warm = q.Warm
	for trial := range s.trials(ctx) {
		r := &all[of[trial.place-1]]
		switch {
		case trial.retried:
		case errors.Is(trial.err, bubble.ErrStopped), errors.Is(trial.err, bubble.ErrLeft): // other runs may have a result
			r.Runs++
		case trial.Fate == Dropped:
			s.fail(trial.err)
		case hit(trial):
			r.Hits, r.Runs = r.Hits+1, r.Runs+1
			if r.shown == nil || showsBetter(trial, r.shown) {
				r.shown, trial = trial, r.shown
			}
		default:
			r.Runs++
		}
		s.fail(trial.Discard())
	}
	return all, s.err
}

// showsBetter reports whether a trial is graver than another one, or as grave with shorter delays.
func showsBetter(a, b *Trial) bool {
	return cmp.Or(reports.WorstFirst(a.Run, b.Run), cmp.Compare(a.calmLease, b.calmLease)) < 0
}

// Repeat plays a case on new processes as often as a quorum wants, and counts the runs with any violation.
// The finding has no trial if there was none. It is no part of the result.
func (t *Test) Repeat(ctx context.Context, c Case, q Quorum) (*Finding, error) {
	all, err := t.repeat(ctx, Kind{}, q, func(t *Trial) bool { return t.Run.Status == reports.Violation }, c)
	f := &Finding{Trial: all[0].shown, Rate: all[0].Rate, Confirmed: all[0].Hits >= q.Hits}
	if f.Trial != nil {
		err = errors.Join(err, f.Keep())
	}
	return f, err
}

// Once plays a case by itself, to learn from it before a search. The caller must discard the trial,
// report it, or pass it on in Kind.Played. It is nil if the case could not be played in time.
func (t *Test) Once(ctx context.Context, c Case, retries []Retry, assess func(*Trial)) (last *Trial, err error) {
	s := t.newSchedule(Kind{Rules: Rules{Retries: retries, EachRun: true}, Next: Each(c), Assess: assess, Room: func() int { return 1 }})
	s.replay = true
	for trial := range s.trials(ctx) {
		if trial.retried || trial.Fate == Dropped {
			s.fail(errors.Join(trial.err, trial.Discard()))
		} else {
			last = trial
		}
	}
	if last == nil && OutOfTime(ctx) {
		t.DoubtForTime(c.String())
	}
	if last != nil {
		last.Fate = fateOf(last)
	}
	return last, s.err
}
