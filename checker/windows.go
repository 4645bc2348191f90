package checker

import (
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/find"
	"github.com/lockcheck/lockcheck/internal/check/holds"
	"github.com/lockcheck/lockcheck/internal/check/spec"
)

// This file joins the violations of Liveness that show the same thing, and gives each its cause.

// window is a time in which a client should have got a free lock, or in which a call should have succeeded.
type window struct {
	find.Violation // the first one
	cause          string
}

// causeOfRule has the rules of Liveness with only one cause.
var causeOfRule = map[spec.Rule]string{
	spec.ReaderRefused: ReaderRefused,
	spec.NotReleased:   NotReleased,
	spec.KeptAtExit:    KeptAtExit,
	spec.KeptForDead:   KeptForDead,
	spec.CallHangs:     CallHangs,
	spec.HolderRefused: HolderRefused,
	spec.ReleaseThrows: ReleaseThrows,
	spec.NoProgress:    NoProgress,
}

// windows returns the violations of Liveness that have no excuse. The outcomes have the more general rules first.
func (k *lock) windows() (all []window) {
	for _, o := range k.outcomes {
		if o.Excuse != "" || o.Rule.Property() != Liveness {
			continue
		}
		if n := len(all); n > 0 && all[n-1].goesOnWith(&o.Violation) {
			all[n-1].To = o.To
		} else if !slices.ContainsFunc(all, func(w window) bool { return w.shows(&o.Violation) }) {
			all = append(all, window{o.Violation, k.causeOf(&o.Violation)})
		}
	}
	for i := range all {
		all[i].cause = k.causeInHindsight(&all[i])
	}
	return all
}

// goesOnWith reports whether a violation is a later refusal of the same free lock.
func (w *window) goesOnWith(v *find.Violation) bool {
	refusal := v.Rule == spec.RefusedWhileFree || v.Rule == spec.ReaderRefused
	return refusal && w.Rule == v.Rule && w.From == v.From
}

// shows reports whether a window makes a violation of the same rule, or of a narrower one, redundant.
func (w *window) shows(v *find.Violation) bool {
	switch v.Rule {
	case spec.ReaderRefused:
		return w.Rule == spec.RefusedWhileFree
	case spec.Starved, spec.KeptForDead, spec.NoProgress:
		return v.From <= w.To && w.From <= v.To
	case spec.NotReleased:
		return v.From <= w.To
	case spec.KeptAtExit:
		return w.Rule == v.Rule && w.Hold == v.Hold
	case spec.HolderRefused, spec.ReleaseThrows: // a stuck lock is the graver harm of a failed release
		return w.Rule != spec.HolderRefused && w.Rule != spec.ReleaseThrows
	}
	return false
}

func (k *lock) causeOf(v *find.Violation) string {
	if cause, fixed := causeOfRule[v.Rule]; fixed {
		return cause
	}
	if v.Rule == spec.Starved && !k.Refused(v.Op) && !k.Refused(k.previousMiss(v.Op)) {
		return EndlessErrors
	}
	return k.refusalCause(v.To)
}

// previousMiss returns the last acquire of the same client before op that was not granted, or else op.
func (k *lock) previousMiss(op *history.Op) *history.Op {
	for _, i := range slices.Backward(k.Misses) {
		if miss := k.Op(i); miss.Process == op.Process && miss.Call < op.Call {
			return miss
		}
	}
	return op
}

// refusalCause says why a free lock may have been refused at t.
func (k *lock) refusalCause(t int64) string {
	before := k.Holds[:k.ConfirmedBefore(t)]
	if len(before) == 0 {
		return NeverFreed
	}
	last := before[len(before)-1]
	kept := func(h holds.Hold) bool { return h.End != holds.ByRenewal && !k.ReleasedWith(&h, history.Done) }
	mayHaveTaken := func(i int32) bool {
		op := k.Op(i)
		since := op.Call < t && op.Ret > last.Asked
		return since && (op.Outcome == history.Unknown || k.Exposed(op.Process, op.Call, op.Ret))
	}
	unreleased := kept(last) || k.Shared() && slices.ContainsFunc(before, kept)
	if unreleased || slices.ContainsFunc(k.Misses, mayHaveTaken) {
		return NeverFreed
	}
	return StillTaken
}

// causeInHindsight returns FreedLate or NotRecovered if the next grant shows that the lock did not stay taken.
// Otherwise it returns the window's own cause.
func (k *lock) causeInHindsight(w *window) string {
	n := k.ConfirmedBefore(w.To)
	if w.cause != NeverFreed && w.cause != StillTaken || n == len(k.Holds) {
		return w.cause
	}
	next := &k.Holds[n]
	if next.Reader && !k.Reads(w.Op) { // the reader may have joined one that stays for ever
		return w.cause
	}
	refusedToo := slices.ContainsFunc(k.Misses, func(i int32) bool {
		op := k.Op(i)
		whileStuck := op.Ret > w.From && op.Ret <= next.Asked
		return op.Process == next.Client && k.Refused(op) && whileStuck
	})
	// A client that has left the lock behind may get it again, although it is not free.
	heldLast := n > 0 && k.Holds[n-1].Client == next.Client
	mayOwn := heldLast || k.Hit(next.Client, k.firstAsked(next.Client), next.Asked)
	switch {
	case next.Client == w.Op.Process, refusedToo:
		return FreedLate
	case k.Watched && !mayOwn && k.Exposed(w.Op.Process, k.Begin(), w.To):
		return NotRecovered
	}
	return w.cause
}

// firstAsked returns when a client that has held the lock first asked for it.
func (k *lock) firstAsked(client int32) int64 {
	first := k.Holds[k.HoldsOf(client)[0]].Asked
	if n := slices.IndexFunc(k.Misses, func(i int32) bool { return k.Ops[i].Process == client }); n >= 0 {
		return min(first, k.Op(k.Misses[n]).Call)
	}
	return first
}
