package excuse

import (
	"slices"
	"sort"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
	"github.com/lockcheck/lockcheck/internal/check/find"
	"github.com/lockcheck/lockcheck/internal/check/holds"
)

// This file has the excuses for the rules of mutex.

// frozenWaiter covers a client that was frozen after its last look at the clock, while the other holder got the lock.
func frozenWaiter(l *lock, v *find.Violation) covered {
	waiter := &l.Holds[v.Rival]
	overtaken := waiter.Asked < l.Holds[v.Hold].Confirmed
	return wholly(overtaken && l.Frozen(waiter.Client, waiter.Asked, waiter.Confirmed) && l.unaware(waiter, v))
}

func frozenAcquire(l *lock, v *find.Violation) covered {
	return wholly(l.Frozen(v.Op.Process, v.Op.Call, v.Op.Ret))
}

func busyHolder(l *lock, v *find.Violation) covered {
	loser := l.loser(v)
	return wholly(loser != nil && !l.lastsByItself(loser) && l.unaware(loser, v))
}

func disturbedHolder(l *lock, v *find.Violation) covered {
	loser := l.loser(v)
	disturbed := loser != nil && Hindered(l.Lock, loser, l.Holds[v.Rival].Confirmed)
	return wholly(disturbed && l.unaware(loser, v))
}

// loser returns the hold of an overlap that may have been over at the service. It returns nil if the earlier lease was
// still valid: the later client then relied on the answer to an acquire, which came too late.
func (l *lock) loser(v *find.Violation) *holds.Hold {
	earlier := &l.Holds[v.Hold]
	later := &l.Holds[v.Rival]
	switch {
	case l.found.HeldUntil(l.Lock, v.Hold) <= later.Confirmed:
		return earlier
	case later.Resumed(): // the answer to its renewal arrived after the renewed lease had ended
		return later
	}
	return nil
}

// lastsByItself reports whether only a fault can end a hold: it has no lease, or is renewed in the background.
func (l *lock) lastsByItself(h *holds.Hold) bool { return h.Lease == 0 || l.Keeps(h.Client) }

// Hindered reports whether a fault may have ended the session of a hold by t, or kept its client from renewing.
func Hindered(k *holds.Lock, h *holds.Hold, t int64) bool {
	from := h.Asked
	if h.Lease == 0 {
		from = h.Confirmed
	}
	canTell := k.Can(h.Client, evidence.CanNotify) || k.Can(h.Client, evidence.CanCheck)
	gaveUpSilently := !canTell && t < k.CalmUntil() && k.GaveUpSince(h.Client, from)
	return k.Exposed(h.Client, from, t) && !gaveUpSilently
}

// unaware reports whether the client of a hold had no way to know during an overlap that it had lost the lock.
// A client that renews in the background may need a lease to notice.
func (l *lock) unaware(loser *holds.Hold, v *find.Violation) bool {
	lost := l.Holds[v.Rival].Confirmed
	if l.Keeps(loser.Client) {
		lost += l.LongestLease
	}
	return !l.HasDeadline(l.Op(loser.Answer)) && !l.answered(loser.Client, lost, v.To)
}

// answered reports whether the service has confirmed a client's lock between two times. In a watched run, the rule
// spec.UnnoticedLoss judges the checks.
func (l *lock) answered(client int32, from, to int64) bool {
	if l.probes == nil {
		l.probes = map[int32][]*history.Op{}
		for _, i := range l.Probes {
			if op := l.Op(i); op.Kind == history.KindRenew || !l.Watched {
				l.probes[op.Process] = append(l.probes[op.Process], op)
			}
		}
	}
	own := l.probes[client]
	n := sort.Search(len(own), func(i int) bool { return own[i].Call >= from })
	return n < len(own) && own[n].Ret < to
}

// timeToNotice covers a holder until it has a connection again.
func timeToNotice(l *lock, v *find.Violation) covered {
	h := &l.Holds[v.Hold]
	c := covered{nothing, v.Hold}
	for _, f := range l.FaultsAround(h.Client) {
		switch {
		case !f.During(h.Asked, v.Span.To):
		case f.Jumps():
			return wholly(true) // its clock cannot tell it any more how old the grant is
		case l.Watches(h.Client) && f.To-f.From >= l.LongestLease/4: // after a shorter fault, the first new connection works
			c.until = max(c.until, f.Recovered())
		default:
			c.until = max(c.until, f.To)
		}
	}
	return c
}

// ownRequest covers a holder whose unanswered request may have won the lock back.
func ownRequest(l *lock, v *find.Violation) covered {
	h := &l.Holds[v.Hold]
	return wholly(slices.ContainsFunc(l.unansweredIn(h.Asked, v.Span.To), func(i int32) bool { return l.Ops[i].Process == h.Client }))
}
