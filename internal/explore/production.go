package explore

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/reports"
)

// This file judges failures at the production lease. A search shortens the lease, but not the client's timeouts, so
// it can cause failures that no deployment has. Each failed case gets its own replay: if one of them is refuted,
// another with the same symptom may still be true.

// Production says how a kind replays the failures that depend on time.
type Production struct {
	// Lease is the one that the subject has in production, or 0 if nobody has stated it.
	Lease time.Duration
	// ReplayLease returns the lease of a replay that begins now: Lease, or a shorter one that stands for it.
	ReplayLease func() time.Duration
	// Whole reports whether a replay has done all that the failed run did.
	Whole func(failed, replay *reports.Run) bool
	// Room limits the replays in progress.
	Room int
}

// unsteadyReplays is how often a failure is replayed if some of its repeats have passed.
const unsteadyReplays = 3

// review is a failure whose replays are in progress.
type review struct {
	failed   *Trial
	finding  *Finding // the shrunk failure; nil if it was not examined, because an earlier review has its symptom
	lease    time.Duration
	open     int    // replays that have not ended
	obstacle string // why a replay has proved nothing, or ""
	violated bool   // at least one replay has violated some property
	settled  bool
	cancel   context.CancelFunc
}

// replay is one run of a review.
type replay struct {
	*Trial
	review *review
	of     *reports.Run
}

// reviews are those of a search.
type reviews struct {
	all     []*review
	open    int // replays that have not ended
	room    chan struct{}
	ended   chan replay
	refuted map[string]string // a note for each group with a refuted failure
}

// shown returns the trial that describes the failure best.
func (r *review) shown() *Trial {
	if r.finding != nil {
		return r.finding.Trial
	}
	return r.failed
}

// needsReview reports whether the production lease may refute a failure.
func (s *search) needsReview(t *Trial) bool {
	p := s.Production
	atAnotherLease := p != nil && p.Lease > 0 && t.Run.TTL != p.Lease
	return atAnotherLease && !t.reviewed && verdict.DependsOnTime(t.Run)
}

// hasReview reports whether a failure with the symptom of a trial has had a review.
func (s *search) hasReview(t *Trial) bool {
	return slices.ContainsFunc(s.reviews.all, func(r *review) bool { return r.failed.group() == t.group() })
}

// beginReview starts the replays of a failed trial, and of its finding unless that is nil. Shrinking may have turned
// a true failure into one that needs the short lease, so both must pass.
func (s *search) beginReview(ctx context.Context, t *Trial, f *Finding) {
	if s.reviews.all == nil {
		s.reviews = reviews{room: make(chan struct{}, s.Production.Room), ended: make(chan replay), refuted: map[string]string{}}
	}
	r := &review{failed: t, finding: f, lease: s.Production.ReplayLease()}
	ctx, r.cancel = context.WithCancel(ctx)
	s.reviews.all = append(s.reviews.all, r)
	t.held = true
	t.reviewed = true

	s.beginReplay(ctx, r, r.shown())
	if f == nil {
		return
	}
	s.test.tell(fmt.Sprintf("confirmed at a lease of %v: %s (%s); replaying it at %v", f.Run.TTL, f.Run.Title(), f.Run.Outline(), r.lease))
	if f.Hits < f.Runs || t.Again.Hits < t.Again.Runs {
		for range unsteadyReplays - 1 {
			s.beginReplay(ctx, r, f.Trial)
		}
	}
	if !slices.Equal(f.Scenario.Moves, t.Scenario.Moves) {
		s.beginReplay(ctx, r, t)
	}
}

// beginReplay plays the case of a failed trial in the background, on new processes.
func (s *search) beginReplay(ctx context.Context, r *review, failed *Trial) {
	c := s.standalone(failed)
	c.Spec.TTL = r.lease
	if s.Prepare != nil {
		c = s.Prepare(c)
	}
	one := replay{Trial: &Trial{Case: c, Fresh: true, complete: true, progress: unfollowed{}}, review: r, of: failed.Run}
	r.open++
	s.reviews.open++
	go func() {
		select {
		case s.reviews.room <- struct{}{}:
			one.played, one.err = s.Play(ctx, one.Trial)
			<-s.reviews.room
		case <-ctx.Done():
			one.err = ctx.Err()
		}
		s.reviews.ended <- one
	}()
}

// collectReplays handles the replays that have ended. With wait, it returns only when all have.
func (s *search) collectReplays(ctx context.Context, wait bool) {
	for s.dropNeedlessReviews(); s.reviews.open > 0; s.dropNeedlessReviews() {
		if wait {
			s.endReplay(ctx, <-s.reviews.ended)
			continue
		}
		select {
		case one := <-s.reviews.ended:
			s.endReplay(ctx, one)
		default:
			return
		}
	}
}

// dropNeedlessReviews ends the reviews that can add nothing to the findings.
func (s *search) dropNeedlessReviews() {
	for _, r := range s.reviews.all {
		if r.settled {
			continue
		}
		failedFast := s.hurry != nil && len(s.Findings) > 0 && r.shown().Run.Gravity() >= s.limit
		if failedFast || s.hasFinding(r.shown()) {
			s.settle(r)
		}
	}
}

// endReplay judges a replay. A violation in a replay is always a finding. The original failure is refuted
// once every replay has ruled that failure out.
func (s *search) endReplay(ctx context.Context, one replay) {
	defer func() { s.fail(one.Discard()) }()
	r := one.review
	r.open--
	s.reviews.open--
	if r.settled {
		return
	}
	if one.err == nil {
		one.Run = one.played.Run
		one.Judgement = s.test.judge(one.Case, one.Run)
		one.assess()
	}
	if one.err == nil && one.Run.Status == reports.Violation {
		s.uphold(ctx, one)
	}
	r.obstacle = cmp.Or(r.obstacle, s.obstacleOf(ctx, one))
	switch {
	case one.Symptom == r.failed.Symptom && one.Run.Status == reports.Violation:
	case r.open > 0:
		return
	case r.obstacle != "":
		s.letStand(ctx, r)
	default:
		s.refute(r)
	}
	s.settle(r)
}

// obstacleOf says why a replay does not refute its failure, or returns "".
func (s *search) obstacleOf(ctx context.Context, one replay) string {
	switch {
	case !one.hasVerdict() && OutOfTime(ctx):
		return "the budget ended: " + longerBudget
	case !one.hasVerdict() && ctx.Err() != nil:
		return "the test was interrupted"
	case one.err != nil:
		return one.Spec.Secrets().Hide(one.err.Error())
	case !rulesOut(one.Run, one.of):
		return one.Run.Outline()
	case !s.Production.Whole(one.of, one.Run):
		return "some of its moves did not happen"
	}
	return ""
}

// rulesOut reports whether a replay is free of the original failure: either the replay passed, or every property
// that the failed run violated has held. Another cause is not enough, because a property reports only one violation.
func rulesOut(replay, failed *reports.Run) bool {
	if replay.Status != reports.Violation || failed.Status != reports.Violation {
		return replay.Status == reports.Pass
	}
	flaws := verdict.Flaws(failed)
	for _, flaw := range flaws {
		if p := replay.Properties[flaw.Name]; p == nil || p.Verdict != checker.Held {
			return false
		}
	}
	return len(flaws) > 0
}

// uphold makes a finding of a replay with a violation.
func (s *search) uphold(ctx context.Context, one replay) {
	r := one.review
	r.violated = true
	if s.hasFinding(one.Trial) {
		return
	}
	one.Run.AtLease = s.describeLease(r.lease)
	s.Violations = withName(s.Violations, one.Symptom)
	s.found(ctx, r.failed, &Finding{Trial: one.Trial, Rate: reports.Rate{Hits: 1, Runs: 1}, Confirmed: true})
	s.stopAfter(r.failed)
}

// letStand treats a failure that could not be replayed as it would be treated without a production lease.
func (s *search) letStand(ctx context.Context, r *review) {
	t := r.failed
	t.unreplayed = fmt.Sprintf("the replay at %v did not refute it (%s)", r.lease, r.obstacle)
	if r.finding != nil {
		s.found(ctx, t, r.finding)
	} else {
		s.examine(ctx, t)
	}
	if t.Fate != Failed {
		s.Total.retract(t)
	}
	s.stopAfter(t)
}

// refute keeps a note of the first refuted failure in each group. The trial counts as passed if all replays passed.
func (s *search) refute(r *review) {
	t := r.failed
	shown := r.shown().Run
	if !r.violated {
		t.Fate = Passed
		s.Total.retract(t)
	}
	if t.Run.Gravity() == reports.Narrow {
		s.narrow--
	}
	if r.finding != nil || s.reviews.refuted[t.group()] == "" {
		s.reviews.refuted[t.group()] = fmt.Sprintf("%s at a lease of %v, but not at %s; moves: %s", shown.Outline(), shown.TTL, s.describeLease(r.lease), shown.Summary)
	}
}

// settle ends a review, and removes the folders that no finding needs.
func (s *search) settle(r *review) {
	r.settled = true
	r.cancel()
	r.failed.held = slices.ContainsFunc(s.rare, func(x *rarity) bool { return x.Trial == r.failed })
	s.fail(r.failed.Discard())
	if r.finding != nil {
		s.fail(r.finding.Discard())
	}
}

// concludeReviews notes the refuted failures of which no finding is left.
func (s *search) concludeReviews() {
	for _, group := range slices.Sorted(maps.Keys(s.reviews.refuted)) {
		if !slices.ContainsFunc(s.Findings, func(f *Finding) bool { return f.group() == group }) {
			s.Refuted = append(s.Refuted, s.reviews.refuted[group])
			s.Violations = slices.DeleteFunc(s.Violations, func(identity string) bool { return identity == group })
		}
	}
	if s.stopped && len(s.Findings) == 0 && len(s.Refuted) > 0 {
		s.Reasons = append(s.Reasons, "the search ended early, because so many stories fail only at its short lease: search with a longer --ttl")
	}
}

// describeLease says how the lease of a replay relates to the production lease.
func (s *search) describeLease(lease time.Duration) string {
	if lease == s.Production.Lease {
		return fmt.Sprintf("%v, the production lease", lease)
	}
	return fmt.Sprintf("%v, which stands for the production lease of %v", lease, s.Production.Lease)
}

// nameLease tells the reader of a finding that depends on time what is known of the production lease. t has led to it.
func (s *search) nameLease(t *Trial, f *Finding) {
	r := f.Run
	if s.Production == nil || r.AtLease != "" || !verdict.DependsOnTime(r) {
		return
	}
	switch production := s.Production.Lease; {
	case production == 0:
		r.AtLease = fmt.Sprintf("%v; to check this at your own lease, state it, as in --production-ttl 30s (in locktest: Config.ProductionTTL)", r.TTL)
	case production == r.TTL:
		r.AtLease = s.describeLease(r.TTL)
	case t.unreplayed != "":
		r.AtLease = fmt.Sprintf("%v; %s", r.TTL, t.unreplayed)
	default:
		r.AtLease = fmt.Sprintf("%v; it was not confirmed to fail reliably, so a replay at %v could not refute it", r.TTL, production)
	}
}
