package explore

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/reports"
)

// This file chooses the lease of a replay, and tells the user what that lease stands for.

// Production says how a kind replays the failures that depend on time, so that only those of a deployment count.
type Production struct {
	// Lease is the one that the subject has in production, or 0 if nobody has stated it.
	Lease time.Duration
	// ReplayLease returns the shortest lease that stands for any longer one.
	ReplayLease func() time.Duration
	// Measuring reports whether cases in progress may still shorten ReplayLease. It may be nil.
	Measuring func() bool
	// Shorten returns the case of a replay without the slow parts that only followed the failure. It may be nil.
	Shorten func(c Case, failed *reports.Run) Case
	// Whole reports whether a replay has done all that the failed run did.
	Whole func(failed, replay *reports.Run) bool
	// Room limits the replays in progress.
	Room int
	// Instant means that replays run in virtual time, so a budget keeps no time for them.
	Instant bool
}

// productionLease returns the lease at which a run must fail to count for production. That is the run's own lease if
// the run needs no replay for that purpose.
func (p *Production) productionLease(r *reports.Run) time.Duration {
	if p.Lease == 0 || !verdict.DependsOnTime(r) {
		return r.TTL
	}
	return min(p.Lease, max(p.ReplayLease(), r.TTL))
}

// leaseAfter returns the lease of the replay that a failed trial still needs, or 0 if the failure stands as it is.
// The production lease comes first, because a longer lease may hide a flaw that production has.
func (p *Production) leaseAfter(t *Trial) time.Duration {
	lease := p.productionLease(t.Run)
	if lease == t.Run.TTL {
		return t.calmLease
	}
	return max(lease, min(t.calmLease, p.Lease))
}

// reserve returns the part of a search's time that is kept for replays. It is at most half. If no replay would fit
// into that half, the search keeps all its time.
func (p *Production) reserve(total time.Duration) time.Duration {
	const usualLeases, fewestLeases = 4, 2 // for which a replay lasts
	if p == nil || p.Instant {
		return 0
	}
	lease := min(p.Lease, p.ReplayLease())
	if fewestLeases*lease > total/2 {
		return 0
	}
	return min(usualLeases*lease, total/2)
}

// describeLease says how the lease of a replay relates to the production lease.
func (p *Production) describeLease(lease time.Duration) string {
	switch {
	case lease == p.Lease:
		return fmt.Sprintf("%v, the production lease", lease)
	case lease < p.Lease && lease >= p.ReplayLease():
		return fmt.Sprintf("%v, which stands for the production lease of %v", lease, p.Lease)
	}
	return fmt.Sprintf("%v, which dwarfs the delays of this machine", lease)
}

// nameLease tells the reader of a finding that depends on time what is known of the production lease. t has led to it.
func (s *search) nameLease(t *Trial, f *Finding) {
	r := f.Run
	p := s.Production
	if p == nil || !verdict.DependsOnTime(r) {
		return
	}
	switch {
	case p.Lease == 0:
		r.AtLease = fmt.Sprintf("%v; to check this at your own lease, state it, as in --production-ttl 30s (in locktest: Config.ProductionTTL)", r.TTL)
	case p.productionLease(r) == r.TTL:
		r.AtLease = p.describeLease(r.TTL)
	case slices.Contains(t.returnedAt, p.Lease):
		r.AtLease = fmt.Sprintf("%v, and also at %s", r.TTL, p.describeLease(p.Lease))
	case t.unreplayed != "":
		r.AtLease = fmt.Sprintf("%v; %s", r.TTL, t.unreplayed)
	default:
		r.AtLease = fmt.Sprintf("%v; it is rare, so a replay at %v could not refute it", r.TTL, p.Lease)
	}
}
