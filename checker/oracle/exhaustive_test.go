package oracle

import (
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/history"
)

// Properties lists what Judge decides.
var Properties = []string{"mutex", "lease", "token", "release", "liveness"}

// Judge says which properties a history breaks on any of its locks. It tries every
// order of the instants at which grants took effect, so histories should be small.
// Liveness allows grace, in nanoseconds, beyond the longest lease.
func Judge(h *history.History, grace int64) map[string]bool {
	broken := map[string]bool{}
	for key := range h.Keys {
		l := newLock(h, int32(key))
		leases := l.possible(true, nil)
		for property, violated := range map[string]bool{
			"mutex":    l.overlapping(),
			"lease":    !leases,
			"token":    !l.tokensRise(leases),
			"release":  !l.releasesRight(leases),
			"liveness": !l.live(grace),
		} {
			broken[property] = broken[property] || violated
		}
	}
	return broken
}

// lock is what a history says about one lock.
type lock struct {
	h      *history.History
	key    int32
	ops    []history.Op
	grants []grant
	first  int64 // time of the first event
	lease  int64 // longest possible lease; a grant may report only the rest that was left when it was answered
}

// grant is an acquire or a renewal that took effect at an instant in [from, to].
type grant struct {
	client   int32
	from, to int64
	lease    int64
	end      int64 // when its client gave the lock up or heard of a loss
	token    int64
	hasToken bool
	unknown  bool // nobody knows whether this was granted
	release  bool // not a grant, but the release that mayRelease examines
}

func newLock(h *history.History, key int32) *lock {
	l := &lock{h: h, key: key, first: history.Never}
	for _, op := range h.Ops {
		l.first = min(l.first, op.Call)
		if op.Key == key {
			l.ops = append(l.ops, op)
		}
	}
	for _, n := range h.Notices {
		l.first = min(l.first, n.Time)
	}
	for _, a := range h.Applied {
		l.first = min(l.first, a.Time)
	}
	for _, e := range h.Other {
		l.first = min(l.first, e.Time)
	}
	for _, op := range l.ops {
		if !granted(op) {
			continue
		}
		if stated := h.Terms[op.Term].TTL; stated > 0 {
			l.lease = max(l.lease, stated+op.Ret-op.Call)
		}
		l.grants = append(l.grants, grant{
			client: op.Process, from: op.Call, to: op.Ret, lease: l.leaseOf(op), end: l.endOf(op),
			token: op.Token, hasToken: op.HasToken && op.Kind == history.KindAcquire,
		})
	}
	return l
}

// leaseOf returns the lease of a grant, or 0. A renewal that states none repeats its client's last one.
func (l *lock) leaseOf(g history.Op) (lease int64) {
	for _, op := range l.ops {
		if op.Process != g.Process || op.Call > g.Call || !granted(op) {
			continue
		}
		if stated := l.h.Terms[op.Term].TTL; stated > 0 || op.Kind == history.KindAcquire {
			lease = stated
		}
	}
	return lease
}

func asks(op history.Op) bool {
	return op.Kind == history.KindAcquire || op.Kind == history.KindRenew
}

func granted(op history.Op) bool { return asks(op) && op.Outcome == history.Done }

// neverSent reports whether an operation failed before it reached the service.
func (l *lock) neverSent(op history.Op) bool {
	why := l.h.Errors[op.Error]
	return op.Outcome == history.Failed && (strings.Contains(why, "no-connection") ||
		strings.Contains(why, "connection refused") || strings.Contains(why, "dial tcp"))
}

// deniesHolding reports whether the answer to op tells its client that it does not hold.
func (l *lock) deniesHolding(op history.Op) bool {
	switch op.Kind {
	case history.KindCheck:
		if op.Outcome == history.Done {
			return op.Value >= 0 && l.h.Values[op.Value] == "false"
		}
	case history.KindRenew, history.KindRelease:
	default:
		return false
	}
	return op.Outcome == history.Failed && !l.neverSent(op)
}

// firstLossNews returns when the client was first told after the given time that it does
// not hold the lock, or Never.
func (l *lock) firstLossNews(client int32, after int64) int64 {
	first := int64(history.Never)
	for _, n := range l.h.Notices {
		if n.Process == client && n.Time > after && (n.Key == l.key || l.h.Keys[n.Key] == "") {
			first = min(first, n.Time)
		}
	}
	for _, op := range l.ops {
		if op.Process == client && op.Ret > after && l.deniesHolding(op) {
			first = min(first, op.Ret)
		}
	}
	return first
}

// endOf returns the first time after the call of a grant at which its client gave the
// lock up or heard of a loss.
//
// A later acquire ends the grant only if it was answered ok: one without an answer
// may never have happened.
func (l *lock) endOf(g history.Op) int64 {
	end := l.firstLossNews(g.Process, g.Call)
	for _, op := range l.ops {
		if op.Process == g.Process && op.Call > g.Call &&
			(op.Kind == history.KindRelease || op.Kind == history.KindAcquire && granted(op)) {
			end = min(end, op.Call)
		}
	}
	return end
}

// possible reports whether the grants, and extra ones, can have taken effect in an
// order that accept allows; nil allows every order. If leases is set, no grant may
// fall within the protection of another client's grant. An unknown grant may never do so.
//
// For each order, it makes every grant at the earliest possible instant. That is
// enough: a later instant would only extend the protection and leave less room for
// later grants. Two grants may take effect at the same instant, in either order.
func (l *lock) possible(leases bool, accept func(order []grant) bool, extra ...grant) bool {
	remaining := append(slices.Clone(l.grants), extra...)
	order := make([]grant, 0, len(remaining))
	instants := make([]int64, 0, len(remaining)) // the instants of order
	var search func() bool
	search = func() bool {
		if len(remaining) == 0 {
			return accept == nil || accept(order)
		}
		for i, g := range remaining {
			x := g.from
			for k, before := range order {
				x = max(x, instants[k])
				if (leases || g.unknown) && !g.release && before.client != g.client && before.lease > 0 {
					x = max(x, min(instants[k]+before.lease, before.end))
				}
			}
			if slices.ContainsFunc(remaining, func(other grant) bool { return other.to < x }) {
				continue // a remaining grant would come too late
			}
			remaining = slices.Delete(remaining, i, i+1)
			order, instants = append(order, g), append(instants, x)
			found := search()
			order, instants = order[:len(order)-1], instants[:len(instants)-1]
			remaining = slices.Insert(remaining, i, g)
			if found {
				return true
			}
		}
		return false
	}
	return search()
}

func (l *lock) tokensRise(leases bool) bool {
	return l.possible(leases, func(order []grant) bool {
		last, any := int64(0), false
		for _, g := range order {
			if g.hasToken && any && g.token <= last {
				return false
			}
			if g.hasToken {
				last, any = g.token, true
			}
		}
		return true
	})
}

func (l *lock) releasesRight(leases bool) bool {
	for _, op := range l.ops {
		if op.Kind == history.KindRelease && op.Outcome == history.Done && !l.mayRelease(op, leases) {
			return false
		}
	}
	return true
}

// mayRelease reports whether the client of a release may have held the lock then.
func (l *lock) mayRelease(release history.Op, leases bool) bool {
	client := release.Process
	released := int64(-1) // when the client invoked its last release that was answered ok
	for _, op := range l.ops {
		if op.Process == client && op.Call < release.Call && op.Kind == history.KindRelease && op.Outcome == history.Done {
			released = op.Call
		}
	}
	holds := func(order []grant) bool {
		i := slices.IndexFunc(order, func(g grant) bool { return g.release })
		if i == 0 {
			return released < 0 // it may have held the lock since before the record
		}
		return order[i-1].client == client && order[i-1].from > released
	}
	// If a lease was broken, a client may release what it was promised. Without
	// leases, nothing shows that its hold had ended.
	for _, op := range l.ops {
		if op.Process != client || !granted(op) || op.Ret > release.Call || released > op.Call {
			continue
		}
		lease := l.leaseOf(op)
		current := l.latestGrant(client, release.Call) == op.Index && (l.lease == 0 || l.endOf(op) >= release.Call)
		if lease == 0 && current || lease > 0 && !leases && release.Call < op.Ret+lease {
			return true
		}
	}
	y := grant{client: client, from: release.Call, to: release.Ret, release: true}
	if l.possible(leases, holds, y) {
		return true
	}
	// Only the last grant before the release matters, so one unknown grant is enough.
	//
	// A client without earlier requests or releases in the record may release a lock
	// that it requested before the record. That may have been granted at any time.
	asked, unknown := released >= 0, []int64{}
	for _, op := range l.ops {
		if op.Process == client && op.Call < release.Call {
			asked = asked || op.Kind == history.KindAcquire
			if asks(op) && op.Outcome == history.Unknown {
				unknown = append(unknown, max(op.Call, released+1))
			}
		}
	}
	if !asked {
		unknown = append(unknown, 0)
	}
	return slices.ContainsFunc(unknown, func(from int64) bool {
		return l.possible(leases, holds, y, grant{client: client, from: from, to: release.Ret, unknown: true})
	})
}

// latestGrant returns the index of the last request that was granted to a client before t.
func (l *lock) latestGrant(client int32, t int64) (index int32) {
	for _, op := range l.ops {
		if op.Process == client && granted(op) && op.Ret < t {
			index = op.Index
		}
	}
	return index
}

// overlapping reports whether two clients believed at once that they held the lock.
func (l *lock) overlapping() bool {
	type belief struct {
		client      int32
		from, until int64
	}
	var all []belief
	for client := range l.h.Processes {
		client := int32(client)
		// A belief begins with an acquire. A renewal begins a new one only if an
		// earlier one had ended, not if the record begins with the renewal.
		ended, released := int64(history.Never), false
		for _, op := range l.ops {
			if op.Process != client {
				continue
			}
			if op.Kind == history.KindRelease {
				released = true
			}
			if !granted(op) {
				continue
			}
			if op.Kind == history.KindAcquire {
				ended, released = history.Never, false
			}
			if l.firstLossNews(client, op.Call) < op.Ret {
				if op.Kind == history.KindAcquire || ended < history.Never {
					ended = min(ended, op.Ret) // it never began
				}
				continue
			}
			if op.Kind == history.KindRenew && (released || op.Ret < ended) {
				continue
			}
			b := belief{client, op.Ret, l.beliefEnds(op)}
			ended = b.until
			if b.from < b.until {
				all = append(all, b)
			}
		}
	}
	for i, a := range all {
		for _, b := range all[:i] {
			if a.client != b.client && a.from < b.until && b.from < a.until {
				return true
			}
		}
	}
	return false
}

// beliefEnds returns the end of the belief that begins with the answer to g.
//
// A deadline that passes during a renewal ends the belief. The answer to that renewal
// begins a new one.
func (l *lock) beliefEnds(g history.Op) int64 {
	end := min(l.endOf(g), l.killed(g.Process))
	deadline := l.h.Terms[g.Term].Until
	for _, op := range l.ops {
		if op.Process != g.Process || op.Call < g.Ret || op.Kind != history.KindRenew || !granted(op) {
			continue
		}
		if deadline > 0 && deadline < op.Ret || end < op.Ret {
			break
		}
		deadline = l.h.Terms[op.Term].Until
	}
	if deadline > 0 {
		end = min(end, deadline)
	}
	return end
}

func (l *lock) killed(client int32) int64 {
	for _, e := range l.h.Other {
		if e.F == "kill" && slices.Contains(e.Targets(), l.h.Processes[client]) {
			return e.Time
		}
	}
	return history.Never
}

// span is a time during which somebody may have held the lock.
type span struct{ from, to int64 }

// live reports whether somebody may have held the lock at every refusal. It does not
// judge locks without leases.
func (l *lock) live(grace int64) bool {
	if l.lease == 0 {
		return true
	}
	bound := l.lease + grace
	spans := []span{{0, l.first + l.lease}}
	// A lock that makes grants without a lease may also have made those that the record lacks.
	endless := slices.ContainsFunc(l.grants, func(g grant) bool { return g.lease == 0 })
	if endless {
		spans = append(spans, span{0, l.superseded(0)})
	}
	var unknown []int64 // calls
	for _, op := range l.ops {
		if granted(op) {
			spans = append(spans, span{op.Call, l.heldUntil(op)})
		}
		// A renewal without an answer counts like an acquire without one, since a
		// renewal may make the service grant the lock anew.
		if asks(op) && op.Outcome == history.Unknown {
			unknown = append(unknown, op.Call)
			if endless {
				spans = append(spans, span{op.Call, history.Never - bound})
			}
		}
	}
	var refusals []span
	for _, op := range l.ops {
		if op.Kind == history.KindAcquire && op.Outcome == history.Failed && !l.neverSent(op) &&
			!slices.ContainsFunc(spans, func(s span) bool { return s.from <= op.Ret && op.Call <= s.to+bound }) {
			refusals = append(refusals, span{op.Call, op.Ret})
		}
	}
	return explained(refusals, unknown, l.lease+bound)
}

// heldUntil returns the time until which the client of a confirmed grant may have held
// the lock.
func (l *lock) heldUntil(g history.Op) int64 {
	until := l.lastsUntil(g)
	for _, op := range l.ops {
		if op.Process != g.Process || op.Call < g.Call || op.Index == g.Index {
			continue
		}
		switch {
		case op.Kind == history.KindRelease && !l.neverSent(op):
			if op.Outcome != history.Unknown {
				return op.Ret
			}
			return until
		case op.Kind == history.KindAcquire && granted(op):
			return until
		case granted(op):
			until = l.lastsUntil(op)
		}
	}
	return until
}

// lastsUntil returns the latest end of a grant that is neither renewed nor released.
func (l *lock) lastsUntil(g history.Op) int64 {
	if l.leaseOf(g) == 0 {
		return l.superseded(g.Ret)
	}
	return g.Ret + l.lease
}

// superseded returns the first confirmation of a grant that was requested after t. Without one, it
// returns a time after all events.
func (l *lock) superseded(t int64) int64 {
	first := l.h.End() + 1
	for _, g := range l.grants {
		if g.from >= t {
			first = min(first, g.to)
		}
	}
	return first
}

// explained reports whether the unknown grants can explain all refusals. The refusals
// explained by one grant must fit into one window of the given width, which begins no
// earlier than the request for that grant.
func explained(refusals []span, unknown []int64, width int64) bool {
	if len(refusals) == 0 {
		return true
	}
	windows := make([]span, len(unknown)) // by grant: where its window may begin
	for i, call := range unknown {
		windows[i] = span{call, history.Never}
	}
	var search func(left []span) bool
	search = func(left []span) bool {
		if len(left) == 0 {
			return true
		}
		for i, w := range windows {
			windows[i] = span{max(w.from, left[0].from-width), min(w.to, left[0].to)}
			if windows[i].from <= windows[i].to && search(left[1:]) {
				return true
			}
			windows[i] = w
		}
		return false
	}
	return search(refusals)
}
