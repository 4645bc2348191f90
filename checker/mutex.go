package checker

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/check/excuse"
	"github.com/lockcheck/lockcheck/internal/check/spec"
)

// mutexVerdict returns the verdict on the property Mutex. An overlap without an excuse comes before a wrong claim,
// unless the reader knows only the cause of the overlap.
func (r *results) mutexVerdict() Property {
	version := "2"
	if r.Watched || r.Shared() {
		version = "3"
	}
	p, applies := r.begin(Mutex, version)
	if !applies {
		return p
	}
	claimed := p
	r.judgeBeliefs(&p)
	r.judgeClaims(&claimed)
	stands := p.Verdict == Violated && !p.Unnoticeable
	onlyClaimIsNew := r.options.knows(Mutex, p.Cause) && !r.options.knows(Mutex, claimed.Cause)
	if claimed.Verdict == Violated && (!stands || onlyClaimIsNew) {
		return claimed
	}
	return p
}

// judgeBeliefs gives the verdict that follows from the overlaps of beliefs.
func (r *results) judgeBeliefs(p *Property) {
	var all, standing []crowd
	for _, k := range r.locks {
		crowds := k.overlaps()
		p.Overlap += time.Duration(crowdedTime(crowds))
		all = append(all, crowds...)
	}
	if len(all) == 0 {
		others := "another client still believed that it held the lock"
		if r.Shared() {
			others = "the clients that believed that they held the lock left no room for it"
		}
		p.decide(Held, fmt.Sprintf("none of %s was made while %s", plural(r.tested.Grants, "grant", "grants"), others))
		return
	}
	for _, c := range all {
		if counted, stands := c.standing(); stands {
			standing = append(standing, counted)
		}
	}
	p.Count = len(all)
	p.Unnoticeable = len(standing) == 0
	first := earliestCrowd(all)
	chosen := first
	counted := all
	if !p.Unnoticeable {
		chosen = r.choose(standing)
		counted = standing
	}
	p.FollowsFrom = commonRoot(counted)
	r.shown[Mutex] = shown{chosen.lock, append(chosen.earlier(), chosen.rival)}
	if r.Shared() {
		v := chosen.describeShared("still believed that they held it", "still believed that it held it")
		v.blame = chosen.blame()
		v.describe(p)
		return
	}
	chosen.describeOverlap().describe(p)
	p.First = first.time()
	switch {
	case p.Count == 1:
	case chosen.time() == first.time():
		p.Story += fmt.Sprintf(", the first of %d times", p.Count)
	default:
		p.Story += fmt.Sprintf(", one of %d times", p.Count)
	}
}

func earliestCrowd(all []crowd) crowd {
	first := all[0]
	for _, c := range all {
		if c.time() < first.time() {
			first = c
		}
	}
	return first
}

// choose returns the crowd of beliefs that the verdict describes.
func (r *results) choose(all []crowd) (chosen crowd) {
	best := choice{property: Mutex, options: &r.options}
	for _, c := range all {
		if !best.settled(c.time()) && best.takes(c.time(), c.blame().cause) {
			chosen = c
		}
	}
	return chosen
}

// commonRoot returns the property whose violations explain all crowds of beliefs, or "" if none does.
func commonRoot(all []crowd) string {
	switch {
	case every(all, crowd.intrudes):
		return Release
	case every(all, crowd.breaksLease):
		return Lease
	}
	return ""
}

func every(all []crowd, condition func(crowd) bool) bool {
	return !slices.ContainsFunc(all, func(c crowd) bool { return !condition(c) })
}

// describeOverlap describes that two clients believed at once that they held a lock with one holder.
func (c crowd) describeOverlap() *violation {
	o := c.blamed()
	v := &violation{time: c.time(), blame: c.blame()}
	v.why = c.overlapWhy(o, v.cause)
	v.story = fmt.Sprintf("%s and %s both believed", c.owner(o.Hold), c.owner(c.rival))
	switch {
	case c.Timeless:
	case c.cutShort(o.Hold):
		v.story += " for at least " + formatMillis(o.To-o.From)
	default:
		v.story += " for " + formatMillis(o.To-o.From)
	}
	v.story += " that they held the lock"
	v.witness = c.witness(v.why, c.describeAll(o.Hold, c.rival), c.events(o.Hold), c.grantEvents(c.rival))
	return v
}

// cutShort reports whether the overlap with an earlier hold would have lasted longer if the run had gone on: the
// earlier client never stopped believing, or the grant ended while a fault still kept the news from that client.
func (c crowd) cutShort(hold int) bool {
	a := &c.Holds[hold]
	b := &c.Holds[c.rival]
	return a.Believed >= min(c.ClosedAt, c.End()+1) || b.Believed < a.Believed && c.Exposed(a.Client, b.Believed, b.Believed)
}

func (c crowd) overlapWhy(o excuse.Outcome, cause string) string {
	a := &c.Holds[o.Hold]
	earlier := c.owner(o.Hold)
	later := c.owner(c.rival)
	got := "got"
	if c.alreadyHeld(c.rival) {
		got = "renewed"
	}
	seen := fmt.Sprintf("%s still believed that it held %s at %s, %s after %s had %s it", earlier, c.name(), formatMillis(o.To), formatMillis(o.To-o.From), later, got)
	switch {
	case cause == ForeignRelease:
		return seen + "; in between, a client that did not hold the lock had released it"
	case c.freedByInnerRelease(o.Hold):
		return seen + "; in between, " + earlier + " had released only a nested acquire"
	case cause == LeaseOver && a.Lease == 0:
		return fmt.Sprintf("%s. Either %s's grant, which had no lease, had ended, or the response to %s came after the lease in it had ended", seen, earlier, later)
	case a.Lease == 0:
		return seen + "; the grant had no lease, so the service either granted the lock twice, or had ended " + earlier + "'s session"
	case c.breaksLease():
		return fmt.Sprintf("%s; %s's lease was valid until at least %s: the service broke its promise", seen, earlier, formatMillis(c.HeldUntil(c.Lock, o.Hold)))
	case cause == LateAnswer:
		return fmt.Sprintf("%s heard only at %s that it had been granted %s. Its lease had ended by then, and %s had held the lock since %s: %[1]s relied on a response that came too late, the service kept its promise",
			later, formatMillis(c.time()), c.name(), earlier, formatMillis(a.Confirmed))
	case cause == LeaseOver:
		return fmt.Sprintf("%s. Either %s outlived its lease, or the response to %s came after the lease in it had ended: the service kept its promise", seen, earlier, later)
	}
	return fmt.Sprintf("%s; %s's lease had ended by then: the client outlived its lease, the service kept its promise", seen, earlier)
}

// claimDescribers has the rules of Mutex that one client breaks by what it claims.
var claimDescribers = map[spec.Rule]func(*lock, *excuse.Outcome) *violation{
	spec.UnnoticedLoss: (*lock).describeUnnoticedLoss,
	spec.ExpiredGrant:  (*lock).describeExpiredGrant,
	spec.OverOnArrival: (*lock).describeOverOnArrival,
}

// judgeClaims makes a property violated if a client has claimed a lock that it did not have, and has no excuse.
func (r *results) judgeClaims(p *Property) {
	best := choice{property: Mutex, options: &r.options}
	for _, k := range r.locks {
		for i := range k.outcomes {
			o := &k.outcomes[i]
			describe := claimDescribers[o.Rule]
			if describe == nil || o.Excuse != "" {
				continue
			}
			p.Count++
			if best.settled(o.To) {
				continue
			}
			if v := describe(k, o); best.takes(v.time, v.cause) {
				v.describe(p)
			}
		}
	}
}

func (k *lock) describeUnnoticedLoss(o *excuse.Outcome) *violation {
	verb := "believed"
	events := k.events(o.Hold)
	if o.Op != nil {
		verb = "said"
		events = operationEvents(o.Op)
	}
	who := k.owner(o.Hold)
	rival := k.owner(o.Rival)
	lost := k.Holds[o.Rival].Confirmed
	why := fmt.Sprintf("%s still %s at %s that it held %s, although %s had got it in its place at %s, and %[1]s had had time and a connection to learn of that",
		who, verb, formatMillis(o.To), k.name(), rival, formatMillis(lost))
	return &violation{
		time: o.To, blame: blame{UnnoticedLoss, who}, why: why,
		story:   fmt.Sprintf("%s still %s that it held the lock, %s after it had lost it to %s", who, verb, formatMillis(o.To-lost), rival),
		witness: k.witness(why, k.describeAll(o.Hold, o.Rival), k.grantEvents(o.Hold), k.grantEvents(o.Rival), events),
	}
}

func (k *lock) describeExpiredGrant(o *excuse.Outcome) *violation {
	who := k.owner(o.Hold)
	v := &violation{time: o.To, blame: blame{LateAnswer, who}}
	limit := "the lease"
	if k.HasDeadline(o.Op) {
		v.cause = ExpiredGrant
		limit = "its own deadline"
	}
	v.why = fmt.Sprintf("%s accepted a grant of %s at %s, although a fault had delayed the response until after the end of %s", who, k.name(), formatMillis(o.To), limit)
	v.story = fmt.Sprintf("%s was told that it had the lock at least %s after the grant had ended", who, formatMillis(o.To-o.From))
	v.witness = k.lateGrantWitness(v.why, o)
	return v
}

func (k *lock) describeOverOnArrival(o *excuse.Outcome) *violation {
	who := k.owner(o.Hold)
	why := fmt.Sprintf("%s accepted a grant of %s at %s, after its own deadline had passed while it waited; %s got the lock at %s",
		who, k.name(), formatMillis(o.To), k.owner(o.Rival), formatMillis(k.Holds[o.Rival].Confirmed))
	return &violation{
		time: o.To, blame: blame{UsedUp, who}, why: why, witness: k.lateGrantWitness(why, o),
		story: fmt.Sprintf("%s waited for %s, and got a grant that was already over", who, formatMillis(o.To-o.From)),
	}
}

// lateGrantWitness returns the witness of a grant that was over when it arrived. Its lease counts from its request.
func (k *lock) lateGrantWitness(why string, o *excuse.Outcome) *Witness {
	late := []Hold{k.describeAt(o.Hold, k.Holds[o.Hold].Asked)}
	return k.witness(why, append(late, k.describeAll(o.Rival)...), k.events(o.Hold), k.grantEvents(o.Rival))
}
