package explore

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/reports"
)

// This file decides what the replays of a failure have shown. The failure is a finding if one replay shows it again,
// and a note if every replay rules it out. Otherwise it is not confirmed, and the test is inconclusive.

// endReplay judges a replay, and ends its review if that needs no further replay.
func (s *search) endReplay(ctx context.Context, one replay) {
	defer func() { s.fail(one.Discard()) }()
	r := one.review
	r.open--
	s.reviews.open--
	if r.outcome != undecided {
		return
	}
	if one.err == nil {
		s.assess(ctx, one.Trial)
	}
	switch {
	case !one.showsFlaw():
		s.noteObstacle(ctx, one)
	case verdict.WithinDelay(one.Run): // the machine explains this violation at any lease
	case one.Symptom == r.failed.Symptom:
		s.noteReturn(ctx, one)
	default:
		s.noteObstacle(ctx, one)
		s.examineReplay(ctx, one)
	}
	if r.outcome == undecided && r.open == 0 {
		s.endReview(ctx, r)
	}
}

// showsFlaw reports whether a replay has a violation, or a client that crashed.
func (one replay) showsFlaw() bool { return one.hasVerdict() && one.Symptom != "" }

// noteReturn handles a replay that has shown the failure again. The replay may itself need a replay, because it had
// longer delays, or because its lease does not stand for production.
func (s *search) noteReturn(ctx context.Context, one replay) {
	r := one.review
	r.failed.returnedAt = append(r.failed.returnedAt, one.Run.TTL)
	next := s.Production.leaseAfter(one.Trial)
	if s.failsInProduction(r) {
		next = one.calmLease
	}
	switch {
	case next > 0 && slices.Contains(r.leases, next):
	case next > 0:
		s.beginReplays(r, one.of, next)
	case one.of == r.shown():
		s.uphold(ctx, r, s.proofOf(one))
	case r.unshrunk == nil:
		one.held = true
		r.unshrunk = one.Trial
	}
}

// failsInProduction reports whether a failure has shown more than once, and once at exactly the production lease.
func (s *search) failsInProduction(r *review) bool {
	production := s.Production.Lease
	return slices.Contains(r.failed.returnedAt, production) || r.finding != nil && r.finding.Run.TTL == production
}

// proofOf returns the finding for a replay that proves a failure. If only the machine was in doubt, that is the
// shrunk failure itself, which is quicker to repeat.
func (s *search) proofOf(one replay) *Finding {
	if f := one.review.finding; f != nil && s.Production.productionLease(f.Run) == f.Run.TTL {
		return f
	}
	return seenOnce(one.Trial)
}

func seenOnce(t *Trial) *Finding {
	return &Finding{Trial: t, Rate: reports.Rate{Hits: 1, Runs: 1}, Confirmed: true}
}

// noteObstacle handles a replay that has not shown the failure. If the replay does not rule the failure out either,
// it gets a second chance.
func (s *search) noteObstacle(ctx context.Context, one replay) {
	r := one.review
	obstacle := s.obstacleOf(ctx, one)
	failedOtherwise := one.showsFlaw() && one.calmLease == 0
	ofShrunk := r.isShrunk() && one.of != r.failed
	switch {
	case obstacle == "":
	case !one.second && !failedOtherwise && ctx.Err() == nil:
		s.beginReplay(replay{review: r, of: one.of, second: true}, one.Spec.TTL)
	case ofShrunk && one.hasVerdict() && !s.failsInProduction(r):
		// Shrinking may have made a story that needs the short lease. The whole case decides.
	default:
		r.obstacle = cmp.Or(r.obstacle, fmt.Sprintf("the replay at %v %s", one.Spec.TTL, obstacle))
	}
}

// obstacleOf says why a replay does not refute its failure, or returns "".
func (s *search) obstacleOf(ctx context.Context, one replay) string {
	switch {
	case !one.hasVerdict() && OutOfTime(ctx):
		return "did not finish, because the budget ended: " + longerBudget
	case !one.hasVerdict() && ctx.Err() != nil:
		return "did not finish, because the test was interrupted"
	case one.err != nil:
		return "did not finish: " + one.Spec.Secrets().Hide(one.err.Error())
	case !rulesOut(one.Run, one.of.Run):
		return "ended in another way: " + one.Run.Outline()
	case !s.Production.Whole(one.of.Run, one.Run):
		return "did not make all moves"
	case one.Run.TTL > s.Production.Lease && s.failsInProduction(one.review):
		return "passed, but this machine is too slow to judge the production lease: run fewer other programs"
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

// examineReplay treats a replay that has failed in a new way like any other failed case. The limit ends two
// failures whose replays keep showing each other.
func (s *search) examineReplay(ctx context.Context, one replay) {
	group := one.group()
	one.review.others = append(one.review.others, group)
	s.reviews.newly[group]++
	if s.MostExaminations > 0 && s.reviews.newly[group] > s.MostExaminations {
		return
	}
	one.Fate = Failed
	s.handleFailure(ctx, one.Trial)
	s.count(one.Trial)
	s.stopAfter(one.Trial)
}

// endReview ends a review whose replays have all ended.
func (s *search) endReview(ctx context.Context, r *review) {
	switch {
	case r.unshrunk != nil:
		s.uphold(ctx, r, seenOnce(r.unshrunk))
	case r.obstacle == "":
		s.dismiss(r, refuted, Passed)
	case r.failed.Run.Status == reports.Violation:
		s.dismiss(r, unconfirmed, Unproved)
	default:
		s.letStand(ctx, r)
	}
}

// uphold makes a finding of a failure that a replay has proved.
func (s *search) uphold(ctx context.Context, r *review, f *Finding) {
	if !s.hasFinding(f.Trial) {
		f.Group = r.failed.Group
		s.found(ctx, r.failed, f)
	}
	s.settle(r, upheld)
	s.stopAfter(r.failed)
}

// letStand reports a story that proved nothing, because its replays proved nothing either.
func (s *search) letStand(ctx context.Context, r *review) {
	t := r.failed
	t.unreplayed = r.obstacle
	if r.finding != nil {
		s.found(ctx, t, r.finding)
	} else {
		s.examine(ctx, t)
	}
	if t.Fate != Failed {
		s.Total.retract(t)
	}
	s.settle(r, upheld)
	s.stopAfter(t)
}

// dismiss ends a review without a finding, and gives its trial another fate.
func (s *search) dismiss(r *review, o outcome, fate Fate) {
	t := r.failed
	t.Fate = fate
	s.Total.retract(t)
	if t.Run.Gravity() == reports.Narrow {
		s.narrow--
	}
	s.settle(r, o)
}

// concludeReviews describes one dismissed failure of each group that has no finding. A failure that is not confirmed
// keeps the test from passing, unless its own replay has given a finding.
func (s *search) concludeReviews() {
	dismissed := map[string]*review{}
	for _, r := range s.reviews.all {
		group := r.failed.group()
		if r.outcome == upheld || s.hasFindingIn(group) {
			continue
		}
		if first := dismissed[group]; first == nil || s.doubts(r) && !s.doubts(first) {
			dismissed[group] = r
		}
	}
	for _, group := range slices.Sorted(maps.Keys(dismissed)) {
		s.describeDismissal(dismissed[group])
		s.Violations = slices.DeleteFunc(s.Violations, func(identity string) bool { return identity == group })
	}
}

func (s *search) hasFindingIn(group string) bool {
	return slices.ContainsFunc(s.Findings, func(f *Finding) bool { return f.group() == group })
}

// doubts reports whether a review has left a failure unexplained.
func (s *search) doubts(r *review) bool {
	return r.outcome == unconfirmed && !slices.ContainsFunc(r.others, s.hasFindingIn)
}

func (s *search) describeDismissal(r *review) {
	shown := r.shown().Run
	seen := fmt.Sprintf("%s at a lease of %v", shown.Outline(), shown.TTL)
	switch {
	case s.doubts(r):
		s.Reasons = append(s.Reasons, fmt.Sprintf("not confirmed: %s (moves: %s); %s", seen, shown.Summary, r.obstacle))
	case r.outcome == unconfirmed:
		s.Refuted = append(s.Refuted, fmt.Sprintf("%s, but %s; moves: %s", seen, r.obstacle, shown.Summary))
	default:
		last := r.leases[len(r.leases)-1]
		s.Refuted = append(s.Refuted, fmt.Sprintf("%s, but not at %s; moves: %s", seen, s.Production.describeLease(last), shown.Summary))
	}
}
