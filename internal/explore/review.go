package explore

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/reports"
)

// This file plays the one experiment that confirms a failure which depends on time: the same case at a longer lease.
// A search shortens the lease, but neither the delays of the machine nor the timeouts of the client. So a search can
// cause failures that no deployment has. A real flaw returns at a lease that dwarfs both.
//
// Each failed case gets its own review: if one of them is refuted, another with the same symptom may still be true.

// How often a failure is replayed, if one replay may miss it.
const (
	unsteadyReplays = 3 // only some of its repeats have shown it
	luckyReplays    = 8 // see verdict.NeedsLuck; half of the replays miss the late notice of etcd's client
)

// review is a failure with its replays.
type review struct {
	failed  *Trial
	finding *Finding // the shrunk failure; nil if the failure did not return reliably, or was not examined
	rare    bool     // the machine may explain it, and it did not return reliably
	times   int      // how often its story is replayed at each lease

	leases   []time.Duration // of its replays; none until it has begun
	open     int             // replays that have not ended
	unshrunk *Trial          // a replay that proves the failure, and counts unless the shrunk story proves it too
	obstacle string          // why a replay has proved nothing, or ""
	others   []string        // the groups of other failures that its replays have shown
	outcome  outcome

	ctx    context.Context // of its replays
	cancel context.CancelFunc
}

// outcome is how a review has ended.
type outcome int

const (
	undecided outcome = iota
	upheld            // a finding stands for the failure, or the search needs no further finding
	refuted
	unconfirmed
)

// replay is one run of a review.
type replay struct {
	*Trial
	review *review
	of     *Trial // the run whose case it plays
	second bool   // it replaces a replay that proved nothing
}

// reviews are those of a search.
type reviews struct {
	all   []*review
	open  int // replays that have not ended
	room  chan struct{}
	ended chan replay
	newly map[string]int // how often replays have newly shown a failure, by its group
}

// shown returns the trial that describes the failure best.
func (r *review) shown() *Trial {
	if r.finding != nil {
		return r.finding.Trial
	}
	return r.failed
}

// isShrunk reports whether the finding has fewer moves than the failed case.
func (r *review) isShrunk() bool {
	return !slices.Equal(r.shown().Scenario.Moves, r.failed.Scenario.Moves)
}

// needsReview reports whether a replay at another lease may refute a failure.
func (s *search) needsReview(t *Trial) bool {
	return s.Production != nil && !t.reviewed && s.Production.leaseAfter(t) > 0
}

// firstReview returns the first review of a reliable failure in the group of a trial, or nil.
func (s *search) firstReview(t *Trial) *review {
	for _, r := range s.reviews.all {
		if r.finding != nil && r.failed.group() == t.group() {
			return r
		}
	}
	return nil
}

// addReview keeps a failed trial for its replays, which collectReplays begins. f is its finding, or nil.
func (s *search) addReview(ctx context.Context, t *Trial, f *Finding) {
	if s.reviews.all == nil {
		s.reviews = reviews{room: make(chan struct{}, s.Production.Room), ended: make(chan replay), newly: map[string]int{}}
	}
	r := &review{failed: t, finding: f, rare: f == nil && t.calmLease > 0 && t.Again.Hits < t.Again.Runs}
	r.times = s.timesFor(r)
	r.ctx, r.cancel = context.WithCancel(ctx)
	s.reviews.all = append(s.reviews.all, r)
	t.held = true
	t.reviewed = true
}

// timesFor returns how many replays must pass before a new review may refute its failure.
func (s *search) timesFor(r *review) int {
	seen := r.failed.Again
	if f := r.finding; f != nil {
		seen = reports.Rate{Hits: seen.Hits + f.Hits, Runs: seen.Runs + f.Runs}
	}
	switch first := s.firstReview(r.failed); {
	case first != nil:
		return min(first.times, unsteadyReplays)
	case r.finding != nil && verdict.NeedsLuck(r.finding.Run):
		return luckyReplays
	case seen.Hits > 0 && seen.Hits < seen.Runs:
		return unsteadyReplays
	}
	return 1
}

// hasReasonToWait reports whether the replays of a review may soon be shorter, or needless.
func (s *search) hasReasonToWait(r *review) bool {
	if first := s.firstReview(r.failed); first != nil && first != r && first.outcome == undecided {
		return true
	}
	run := r.shown().Run
	measuring := s.Production.Measuring != nil && s.Production.Measuring()
	return measuring && !r.rare && s.Production.productionLease(run) != run.TTL
}

// beginReviews begins the replays of the reviews that have none yet. Unless all is set, some of them wait.
func (s *search) beginReviews(all bool) {
	for _, r := range s.reviews.all {
		waits := r.outcome == undecided && r.leases == nil
		if waits && (all || !s.hasReasonToWait(r)) {
			s.beginReview(r)
		}
	}
}

// beginReview starts the replays of a failure. Shrinking may have turned a true failure into one that needs the
// short lease, so the whole case is replayed beside the shrunk one.
func (s *search) beginReview(r *review) {
	lease := s.firstLease(r)
	if f := r.finding; f != nil {
		s.test.tell(fmt.Sprintf("confirmed at a lease of %v: %s (%s); replaying it at %v", f.Run.TTL, f.Run.Title(), f.Run.Outline(), lease))
	}
	s.beginReplays(r, r.shown(), lease)
	if r.isShrunk() {
		s.beginReplay(replay{review: r, of: r.failed}, lease)
	}
}

// firstLease returns the lease with which a review begins. Most rare failures are the machine's, and the shortest
// lease that shows this is enough. A measured timeout may have made the failure's own lease long enough meanwhile.
func (s *search) firstLease(r *review) time.Duration {
	t := r.shown()
	production := s.Production.Lease
	switch {
	case !r.rare:
		return cmp.Or(s.Production.leaseAfter(t), t.Run.TTL)
	case production > t.Run.TTL:
		return min(t.calmLease, production)
	}
	return t.calmLease
}

// beginReplays replays the case of a failed trial as often as its review wants.
func (s *search) beginReplays(r *review, failed *Trial, lease time.Duration) {
	r.leases = append(r.leases, lease)
	for range r.times {
		s.beginReplay(replay{review: r, of: failed}, lease)
	}
}

// beginReplay plays the case of a failed trial in the background, on new processes.
func (s *search) beginReplay(one replay, lease time.Duration) {
	c := s.standalone(one.of)
	c.Spec.TTL = lease
	if s.Production.Shorten != nil {
		c = s.Production.Shorten(c, one.of.Run)
	}
	if s.Prepare != nil {
		c = s.Prepare(c)
	}
	one.Trial = &Trial{Case: c, Fresh: true, complete: true, isReplay: true, progress: unfollowed{}}
	one.review.open++
	s.reviews.open++
	ctx := one.review.ctx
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

// collectReplays begins replays, and handles those that have ended. With wait, it returns only when all have ended.
func (s *search) collectReplays(ctx context.Context, wait bool) {
	for {
		s.dropNeedlessReviews()
		s.beginReviews(wait)
		if s.reviews.open == 0 {
			return
		}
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
		if r.outcome != undecided {
			continue
		}
		failedFast := s.hurry != nil && len(s.Findings) > 0 && r.shown().Run.Gravity() >= s.limit
		if failedFast || s.hasFinding(r.shown()) {
			s.settle(r, upheld)
		}
	}
}

// settle ends a review, and removes the folders that no finding needs.
func (s *search) settle(r *review, o outcome) {
	r.outcome = o
	r.cancel()
	r.failed.held = slices.ContainsFunc(s.rare, func(x *rarity) bool { return x.Trial == r.failed })
	s.fail(r.failed.Discard())
	if r.finding != nil {
		s.fail(r.finding.Discard())
	}
	if r.unshrunk != nil {
		r.unshrunk.held = false
		s.fail(r.unshrunk.Discard())
	}
}
