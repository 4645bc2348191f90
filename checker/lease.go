package checker

import (
	"fmt"
	"time"

	"github.com/lockcheck/lockcheck/internal/check/holds"
	"github.com/lockcheck/lockcheck/internal/check/spec"
)

// leaseVerdict returns the verdict on the property Lease.
func (r *results) leaseVerdict() Property {
	p, applies := r.begin(Lease, "2")
	if !applies {
		return p
	}
	var all []crowd
	var undecided *lock
	for _, k := range r.locks {
		crowds := k.crowds(spec.BrokenLease)
		p.Overlap += time.Duration(crowdedTime(crowds))
		all = append(all, crowds...)
		if k.Undecided {
			undecided = k
		}
	}
	grants := plural(r.tested.Grants, "grant", "grants")
	switch {
	case r.Timeless:
		p.decide(NotApplicable, "the history has no timestamps, so leases cannot be checked")
	case !r.tested.Leases:
		p.decide(NotApplicable, "no grant has a lease, and --ttl was not given")
	case len(all) > 0:
		r.describeBrokenLeases(&p, all)
	case undecided != nil:
		p.decide(Unknown, fmt.Sprintf("the order of the grants of %s is uncertain, and one possible order breaks a lease: "+
			"there are no tokens, and some leases may have ended before their grant was confirmed", undecided.name()))
	case r.Shared():
		p.decide(Held, fmt.Sprintf("none of %s was made while valid leases left no room for it", grants))
	default:
		p.decide(Held, fmt.Sprintf("none of %s was made while another lease was valid", grants))
	}
	return p
}

func (r *results) describeBrokenLeases(p *Property, all []crowd) {
	first := earliestCrowd(all)
	p.Count = len(all)
	r.shown[Lease] = shown{first.lock, append(first.earlier(), first.rival)}
	switch {
	case r.Shared():
		first.describeShared("held it within their leases", "held it within its lease").describe(p)
	case every(all, crowd.intrudes):
		first.describeBrokenLease(", because it let another client's release free the lock").describe(p)
		p.FollowsFrom = Release
		p.Cause = ForeignRelease
	default:
		first.describeBrokenLease("").describe(p)
	}
}

// describeBrokenLease describes a grant during the lease of a lock with one holder. because ends the reason.
func (c crowd) describeBrokenLease(because string) *violation {
	hold := c.others[0].Hold
	a := &c.Holds[hold]
	holder := c.owner(hold)
	granted := min(c.Earliest[hold], a.Confirmed)
	end := a.Expiry(granted)
	until := "and its lease could not end before " + formatMillis(end)
	freed := holder + "'s lease ended"
	if a.Ended < end && a.End == holds.ByRelease {
		end = a.Ended
		until = c.describeBeliefEnd(hold)
		freed = holder + " released it"
	}
	early := formatMillis(end - c.time())
	why := fmt.Sprintf("%s was granted %s at %s although %s held it %s: the service broke its promise by %s%s",
		c.owner(c.rival), c.name(), formatMillis(c.time()), holder, until, early, because)
	both := []Hold{c.describeAt(hold, granted), c.describe(c.rival)}
	return &violation{
		time: c.time(), blame: blame{c.brokenLeaseCause(hold, c.rival), Service}, why: why,
		story:   fmt.Sprintf("%s was granted the lock %s before %s", c.owner(c.rival), early, freed),
		witness: c.witness(why, both, c.events(hold), c.renewalEvents(hold), c.grantEvents(c.rival)),
	}
}
