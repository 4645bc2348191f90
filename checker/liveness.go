package checker

import (
	"fmt"

	"github.com/lockcheck/lockcheck/internal/record"
)

// livenessVerdict returns the verdict on the property Liveness.
func (r *results) livenessVerdict() Property {
	version := "2"
	if r.Watched {
		version = "6"
	}
	p, applies := r.begin(Liveness, version)
	best := choice{property: Liveness, options: &r.options}
	r.weigh(r.clients, &p, &best)
	for _, k := range r.locks {
		p.Count += len(k.stuck)
		for i := range k.stuck {
			if w := &k.stuck[i]; best.takes(k.timeOf(w), w.cause) {
				k.describeWindow(w).describe(&p)
			}
		}
	}
	switch {
	case best.made, !applies:
	case r.Timeless:
		p.decide(NotApplicable, "the history has no timestamps")
	case r.BoundFor(r.Longest(0)) == never:
		p.decide(NotApplicable, "no bound was given and no grant has a lease, so there is no limit to how long a free lock may be refused")
	case !r.tested.Waited:
		p.decide(NotApplicable, "nobody had to wait for a lock")
	default:
		p.decide(Held, "clients had to wait for the lock, but none was refused it after it had been free for longer than the bound")
	}
	return p
}

// timeOf returns when a window became a violation.
func (k *lock) timeOf(w *window) int64 {
	if w.cause == KeptAtExit || w.cause == NotReleased || w.ofOneCall() {
		return w.To
	}
	return w.From + k.Limit()
}

// ofOneCall reports whether the window is about a call that failed or hung, and not about a free lock.
func (w *window) ofOneCall() bool {
	return w.cause == CallHangs || w.cause == HolderRefused || w.cause == ReleaseThrows
}

// describeWindow returns the violation that a window proves.
func (k *lock) describeWindow(w *window) *violation {
	v := &violation{time: k.timeOf(w), blame: blame{w.cause, Service}}
	if w.ofOneCall() {
		v.why, v.story = k.describeCall(w)
	} else {
		v.why, v.story = k.describeRefusal(w)
	}
	if w.cause == KeptAtExit {
		v.culprit = k.owner(w.Hold)
	}
	survivor := k.ConfirmedBefore(w.Op.Call) - 1 // the holder that lived on
	if w.cause != KeptForDead || survivor == w.Hold {
		survivor = none
	}
	v.witness = k.witness(v.why, k.describeAll(w.Hold, survivor), operationEvents(w.Op), k.events(w.Hold), k.events(survivor))
	return v
}

func (k *lock) describeRefusal(w *window) (why, story string) {
	who := k.caller(w.Op)
	from := formatMillis(w.From)
	to := formatMillis(w.To)
	long := formatMillis(w.To - w.From)
	limit := fmt.Sprintf("that is %s, and the bound is %s", long, formatMillis(k.Limit()))
	refused := fmt.Sprintf("%s was refused %s at %s", who, k.name(), to)
	next := k.ConfirmedBefore(w.To)
	switch w.cause {
	case EndlessErrors:
		why = fmt.Sprintf("%s asked for %s in vain from %s to %s, although nobody held it and any fault had had time to pass: %s; the last error is %q",
			who, k.name(), from, to, limit, k.Errors[w.Op.Error])
		return why, fmt.Sprintf("%s got errors instead of a free lock for %s", who, long)
	case KeptAtExit:
		why = fmt.Sprintf("%s, although its holder %s promises to release at shutdown and had shut down at %s", refused, k.owner(w.Hold), from)
		return why, fmt.Sprintf("%s could not get the lock %s after its holder %s had shut down", who, long, k.owner(w.Hold))
	case NotReleased:
		why = fmt.Sprintf("%s, although the release of its holder %s had been answered ok at %s, and no fault had disturbed them", refused, k.owner(w.Hold), from)
		return why, fmt.Sprintf("%s was still refused the lock %s after %s had released it", who, long, k.owner(w.Hold))
	case KeptForDead:
		why = fmt.Sprintf("%s, although only %s can have been in its way, which had ended, and whose lease was over at %s: %s", refused, k.owner(w.Hold), from, limit)
		return why, fmt.Sprintf("%s was still refused the lock %s after the lease of the dead holder %s had ended", who, long, k.owner(w.Hold))
	case NoProgress:
		why = fmt.Sprintf("%s waited for %s from %s to %s, although nobody held it: %s", who, k.name(), from, to, limit)
		return why, fmt.Sprintf("%s waited for more than %s for a lock that nobody held", who, long)
	case NotRecovered:
		why = fmt.Sprintf("after a fault, %s was refused %s until %s, although nobody can have held it since %s: %s; %s then got it at its first attempt",
			who, k.name(), to, from, limit, k.owner(next))
		return why, fmt.Sprintf("%s was refused a free lock for %s after a fault, and %s then got it at once", who, long, k.owner(next))
	case ReaderRefused:
		why = fmt.Sprintf("%s was refused %s as a reader at %s, although no writer can have held it or waited for it since %s: %s", who, k.name(), to, from, limit)
		return why, fmt.Sprintf("%s could not join the readers, although no writer had come for %s", who, long)
	}
	why = fmt.Sprintf("%s, although nobody can have held it since %s: %s", refused, from, limit)
	if w.cause == FreedLate {
		why += "; the next grant came at " + formatMillis(k.Holds[next].Confirmed)
	}
	return why, fmt.Sprintf("%s could not get a lock that nobody had held for %s", who, long)
}

func (k *lock) describeCall(w *window) (why, story string) {
	who := k.caller(w.Op)
	call := record.LockCall(w.Op.Kind)
	from := formatMillis(w.From)
	to := formatMillis(w.To)
	long := formatMillis(w.To - w.From)
	says := k.Errors[w.Op.Error]
	switch w.cause {
	case CallHangs:
		why = fmt.Sprintf("%s's %s of %s had no response at %s, although its own limit and all faults had ended at %s", who, call, k.name(), to, from)
		return why, fmt.Sprintf("%s's %s still had no response %s after its own limit and all faults had ended", who, call, long)
	case HolderRefused:
		why = fmt.Sprintf("%s could not %s %s at %s, although its lease had begun at %s at the earliest, and nothing had disturbed it", who, call, k.name(), to, from)
		story = fmt.Sprintf("%s could not %s its lock, at most %s into its lease and without any fault", who, call, long)
		if k.Hit(w.Op.Process, 0, w.From) {
			story += " since the grant"
		}
	default:
		why = fmt.Sprintf("%s's release of %s failed at %s, although it had overcome the server's error and had freed the lock", who, k.name(), to)
		story = fmt.Sprintf("%s's release freed the lock at a second attempt, and then failed", who)
		if says != "" {
			story += fmt.Sprintf(" with %q", says)
		}
	}
	if says != "" {
		why += fmt.Sprintf("; it says %q", says)
	}
	return why, story
}
