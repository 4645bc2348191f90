package checker

import (
	"fmt"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/find"
	"github.com/lockcheck/lockcheck/internal/check/spec"
)

// releaseVerdict returns the verdict on the property Release.
func (r *results) releaseVerdict() Property {
	if r.Shared() {
		return needsOneHolder(Release, r.options, r.Kind)
	}
	p, applies := r.begin(Release, "3")
	k, first, count := r.earliest(spec.ForeignRelease)
	switch {
	case !applies:
	case first != nil:
		k.describeForeignRelease(first).describe(&p)
		p.Count = count
	case r.tested.Strays == 0:
		p.decide(NotApplicable, "no client tried to release a lock that it had lost or never held")
	default:
		p.decide(Held, fmt.Sprintf("no release by a client that did not hold the lock was seen to free another client's lock (%s)",
			plural(r.tested.Strays, "was tried", "were tried")))
	}
	return p
}

func (k *lock) describeForeignRelease(wrong *find.Violation) *violation {
	op := wrong.Op
	who := k.caller(op)
	victim := k.owner(wrong.Hold)
	since := formatMillis(k.Holds[wrong.Hold].Confirmed)
	v := &violation{time: wrong.From, blame: blame{ForeignRelease, Service}}
	v.story = fmt.Sprintf("%s's release deleted %s's lock", who, victim)
	if wrong.Rival == none {
		v.why = fmt.Sprintf("a release of %s by %s at %s was answered ok although %s had got the lock at %s, and %[4]s then found its lock gone before the end of its lease",
			k.name(), who, formatMillis(op.Call), victim, since)
	} else {
		answer := "answered ok"
		if op.Outcome == history.Unknown {
			answer = "which got no response"
		}
		v.why = fmt.Sprintf("a release of %s by %s at %s, %s, took away the lock that %s had held since %s: %s got it at %s",
			k.name(), who, formatMillis(op.Call), answer, victim, since, k.owner(wrong.Rival), formatMillis(k.Holds[wrong.Rival].Confirmed))
		v.story += fmt.Sprintf(", and %s got it too", k.owner(wrong.Rival))
	}
	own := k.LastBefore(op.Process, op.Call)
	v.witness = k.witness(v.why, k.describeAll(own, wrong.Hold, wrong.Rival),
		operationEvents(op), k.grantEvents(own), k.grantEvents(wrong.Hold), k.grantEvents(wrong.Rival))
	return v
}
