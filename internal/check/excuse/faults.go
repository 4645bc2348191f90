package excuse

import (
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
	"github.com/lockcheck/lockcheck/internal/check/find"
	"github.com/lockcheck/lockcheck/internal/check/holds"
	"github.com/lockcheck/lockcheck/internal/check/spec"
)

// This file has the excuses for the rules of liveness that a fault earns.

// lastEnd returns the latest end that end gives to a fault which began by t.
func lastEnd(faults []evidence.Fault, t int64, end func(evidence.Fault) int64) int64 {
	last := int64(nothing)
	for _, f := range faults {
		if f.From <= t {
			last = max(last, end(f))
		}
	}
	return last
}

// outage covers the faults on the servers. After one, a new leader may restart all leases.
func outage(l *lock, v *find.Violation) covered {
	if !l.Watched {
		return covered{lastEnd(l.Outages, v.Span.To, func(f evidence.Fault) int64 { return f.To }), holds.None}
	}
	return covered{lastEnd(l.Upsets, v.Span.To, func(f evidence.Fault) int64 {
		if !f.Servers {
			return nothing
		}
		return f.Recovered()
	}), holds.None}
}

// anyOutage also covers the faults on clients, because a frozen client's open transaction may block all others.
func anyOutage(l *lock, v *find.Violation) covered {
	return covered{lastEnd(l.Upsets, v.Span.To, evidence.Fault.Recovered), v.Hold}
}

func disturbance(l *lock, v *find.Violation) covered {
	longAgo := v.To - l.LongestLease - l.Limit()
	return covered{lastEnd(l.Upsets, v.Span.To, func(f evidence.Fault) int64 {
		death := f.Fatal && !f.Servers
		if v.Rule == spec.KeptForDead && death && f.To < longAgo {
			return nothing
		}
		return f.To
	}), v.Hold}
}

func strandedGrant(l *lock, v *find.Violation) covered {
	if l.stranded == nil {
		l.stranded = new(evidence.NewPeriods(l.strandedGrants()))
	}
	last := l.stranded.Latest(v.Span.To)
	return covered{last.To, last.Of}
}

// strandedGrants returns the times in which a fault may have left a grant with a client.
func (l *lock) strandedGrants() (all []evidence.Period) {
	add := func(from, to int64, hold int) {
		all = append(all, evidence.Period{Span: evidence.Span{From: from, To: to}, Of: hold})
	}
	for _, i := range l.Misses {
		if op := l.Op(i); l.Refused(op) && l.Hit(op.Process, op.Call, op.Ret) {
			add(op.Call, l.mayFailUntil(op), holds.None)
		}
	}
	// Without a lease, the service keeps a grant until it hears from the client again.
	for _, i := range l.Unanswered {
		if op := l.Op(i); !l.Leases {
			add(op.Call, l.silentUntil(op.Process, op.Call, evidence.Never), holds.None)
		}
	}
	for n := range l.Holds {
		if h := &l.Holds[n]; h.Lease == 0 && h.Freed == 0 {
			end := find.MayLastUntil(l.Lock, h)
			add(h.Asked, l.silentUntil(h.Client, end, end), n)
		}
	}
	return all
}

// silentUntil returns the end of the last fault that hit a client between two times without killing it.
func (l *lock) silentUntil(client int32, from, to int64) int64 {
	return lastEnd(l.FaultsOf(client), to, func(f evidence.Fault) int64 {
		if f.Fatal || f.To < from {
			return nothing
		}
		return f.To
	})
}

// mayFailUntil returns the time at which faults stop explaining why an acquire failed. That is its answer, or
// the limit of a hanging call after the last fault, if that comes first.
func (l *lock) mayFailUntil(op *history.Op) int64 {
	healed := lastEnd(l.FaultsAround(op.Process), op.Ret, func(f evidence.Fault) int64 { return f.To })
	return min(op.Ret, max(op.Call, healed)+evidence.HangLimit(l.Requested))
}

// reconnecting covers an acquire soon after a fault. It also covers the client's first acquire since, with which
// the client finds out that its connection is broken.
func reconnecting(l *lock, v *find.Violation) covered {
	op := v.Op
	if !l.Watched || v.To > l.mayFailUntil(op) {
		return wholly(false)
	}
	return wholly(slices.ContainsFunc(l.FaultsAround(op.Process), func(f evidence.Fault) bool {
		switch {
		case f.From > op.Ret:
			return false
		case op.Call <= f.Recovered():
			return true
		}
		return !f.Fatal && !l.askedSince(op, f.To)
	}))
}

// askedSince reports whether the client of an acquire had asked for any lock between t and that acquire.
func (l *lock) askedSince(op *history.Op, t int64) bool {
	n, _ := l.Position(op.Index)
	for i := n - 1; i >= 0 && l.Ops[i].Call > t; i-- {
		if earlier := &l.Ops[i]; earlier.Process == op.Process && earlier.Kind == history.KindAcquire {
			return true
		}
	}
	return false
}
