package checker

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/checker/models"
	"github.com/lockcheck/lockcheck/internal/check/excuse"
	"github.com/lockcheck/lockcheck/internal/check/spec"
)

// crowd is a grant for which the beliefs or the leases of other clients left no room.
type crowd struct {
	*lock
	rival  int              // the hold of that grant
	others []excuse.Outcome // one for each earlier hold, ascending
}

// crowds returns the crowds that break some rules.
func (k *lock) crowds(rules ...spec.Rule) (all []crowd) {
	for from := 0; from < len(k.outcomes); {
		first := &k.outcomes[from]
		to := from + 1
		if slices.Contains(rules, first.Rule) {
			for to < len(k.outcomes) && k.outcomes[to].Rival == first.Rival && slices.Contains(rules, k.outcomes[to].Rule) {
				to++
			}
			all = append(all, crowd{k, first.Rival, k.outcomes[from:to]})
		}
		from = to
	}
	return all
}

// overlaps returns the crowds of beliefs.
func (k *lock) overlaps() []crowd { return k.crowds(spec.Overlap, spec.HeldWhileCut, spec.UsedUp) }

// time returns when the grant was confirmed.
func (c crowd) time() int64 { return c.Holds[c.rival].Confirmed }

// earlier returns the other holds.
func (c crowd) earlier() (all []int) {
	for _, o := range c.others {
		all = append(all, o.Hold)
	}
	return all
}

// unexcused returns the crowd without the holds that have an excuse.
func (c crowd) unexcused() crowd {
	c.others = slices.DeleteFunc(slices.Clone(c.others), func(o excuse.Outcome) bool { return o.Excuse != "" })
	return c
}

// standing returns the holds that count, and whether they leave no room. Those are the holds without an excuse.
// Where the service has let too many holders in, an excuse for one of them changes nothing.
func (c crowd) standing() (crowd, bool) {
	if aware := c.unexcused(); c.Fill(aware.earlier()) {
		return aware, true
	}
	return c, c.Shared() && c.breaksLease()
}

// end returns when the crowd was over.
func (c crowd) end() int64 {
	byEnd := slices.SortedFunc(slices.Values(c.others), func(x, y excuse.Outcome) int { return cmp.Compare(y.To, x.To) })
	return byEnd[min(c.Permits(), len(byEnd))-1].To
}

// breaksLease reports whether the service has made the grant during another lease.
func (c crowd) breaksLease() bool {
	_, broken := slices.BinarySearch(c.LeaseBreakers, c.rival)
	return broken
}

// intrudes reports whether a release by a client without the lock has made the grant possible.
func (c crowd) intrudes() bool {
	_, found := slices.BinarySearch(c.Intruders, c.rival)
	return found
}

// crowdedTime returns for how long any of the crowds of one lock lasted.
func crowdedTime(crowds []crowd) (total int64) {
	covered := int64(-1)
	for _, c := range crowds {
		total += max(0, c.end()-max(c.time(), covered))
		covered = max(covered, c.end())
	}
	return total
}

// describeShared describes a crowd on a lock with several holders. many and one say what the other holders did.
func (c crowd) describeShared(many, one string) *violation {
	b := &c.Holds[c.rival]
	var names []string
	var described []Hold
	events := c.grantEvents(c.rival)
	for _, n := range c.OneEach(c.earlier())[:c.Permits()] {
		names = append(names, c.holderName(n))
		described = append(described, c.describe(n))
		events = slices.Concat(events, c.events(n), c.renewalEvents(n))
	}
	others := names[0] + " " + one
	if last := len(names) - 1; last > 0 {
		others = fmt.Sprintf("%s and %s %s, and it has only %d permits", strings.Join(names[:last], ", "), names[last], many, c.Permits())
	}
	v := &violation{time: b.Confirmed, blame: c.blameService()}
	v.why = fmt.Sprintf("%s was granted %s at %s while %s", c.holderName(c.rival), c.name(), formatMillis(b.Confirmed), others)
	v.story = fmt.Sprintf("%s was granted the lock while %s", c.holderName(c.rival), others)
	v.witness = c.witness(v.why, append(described, c.describe(c.rival)), events)
	return v
}

// holderName names the client of a hold, with its mode if the lock has modes.
func (k *lock) holderName(i int) string {
	switch name := k.owner(i); {
	case k.Kind.Name != models.RWLock:
		return name
	case k.Holds[i].Reader:
		return name + " (a reader)"
	default:
		return name + " (a writer)"
	}
}
