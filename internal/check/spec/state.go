package spec

import (
	"slices"

	"github.com/lockcheck/lockcheck/history"
)

// corruptData is the property state, for a register that never gets the same value twice. It is violated if the
// reads and writes fit no order, or if an update is lost.
//
//	A write 0-1 ok value=1
//	A write 4-5 ok value=2
//	B read 8-9 ok value=1
func (l *Lock) corruptData() []Violation {
	var ops []*history.Op
	for _, op := range l.Calls {
		writes := op.Kind == history.KindWrite && op.Outcome != history.Failed
		if writes || op.Kind == history.KindRead && op.Outcome == history.Done {
			ops = append(ops, op)
		}
	}
	hasReads := slices.ContainsFunc(l.Ops, func(op history.Op) bool { return op.Kind == history.KindRead })
	return violationIf(hasReads && (!l.linearizable(ops, unread) || l.losesUpdate(ops)), CorruptData)
}

// unread is the value of a register until its first read or write.
const unread = -2

// linearizable reports whether the operations have an order in which each read returns the last written value. A write
// without an answer may happen at any later time. The initial value may be any.
func (l *Lock) linearizable(left []*history.Op, value int32) bool {
	for i, op := range left {
		first := !slices.ContainsFunc(left, func(other *history.Op) bool { return other.Ret < op.Call })
		fits := op.Kind == history.KindWrite || op.Value == value || value == unread
		if first && fits && l.linearizable(slices.Delete(slices.Clone(left), i, i+1), op.Value) {
			return true
		}
	}
	return len(left) == 0
}

// losesUpdate reports whether two updates began from the same value, or another write came in the middle of an update.
// An update is a write under the lock, which is based on its client's last read or write under that lock.
//
//	A acquire 0-1 ok lease=2
//	A read 2-3 ok value=0
//	B acquire 4-5 ok lease=2
//	B read 6-7 ok value=0
//	B write 8-9 ok value=1
//	A write 10-11 ok value=2
func (l *Lock) losesUpdate(ops []*history.Op) bool {
	happened := func(w *history.Op) bool {
		seen := func(op *history.Op) bool { return op.Kind == history.KindRead && op.Value == w.Value }
		return w.Kind == history.KindWrite && (w.Outcome == history.Done || slices.ContainsFunc(ops, seen))
	}
	for _, w := range ops {
		base := l.baseOf(w)
		if base == nil || !happened(w) {
			continue
		}
		for _, other := range ops {
			otherBase := l.baseOf(other)
			sameBase := other != w && otherBase != nil && otherBase.Value == base.Value
			inside := w.Outcome == history.Done && base.Ret < other.Call && other.Ret < w.Call
			if happened(other) && (sameBase || inside) {
				return true
			}
		}
	}
	return false
}

// baseOf returns the read or write from which a client knew the register when it made a call, or nil.
func (l *Lock) baseOf(call *history.Op) (base *history.Op) {
	locked := false
	for _, op := range l.Calls {
		onData := op.Kind == history.KindRead || op.Kind == history.KindWrite
		switch {
		case op.Process != call.Process || op.Call >= call.Call:
		case op.Kind == history.KindAcquire || op.Kind == history.KindRelease:
			locked = op.Kind == history.KindAcquire && op.Outcome == history.Done
			base = nil
		case op.Kind == history.KindWrite && op.Outcome == history.Unknown:
			base = nil
		case locked && onData && op.Outcome == history.Done:
			base = op
		}
	}
	return base
}
