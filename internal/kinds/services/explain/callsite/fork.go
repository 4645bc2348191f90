package callsite

import (
	"cmp"
	"slices"
)

// This file finds the place at which two stack traces diverge.

// side is one of two failures, with those of its frames that are compared.
type side struct {
	*failure
	stack stack
}

// branch is a side with only the frames that its fork has called.
type branch struct {
	side
	fork frame
}

// branchAt cuts s at fork, which must be one of its frames.
func (s side) branchAt(fork frame) branch {
	s.stack = s.stack[:slices.IndexFunc(s.stack, fork.isAt)]
	return branch{side: s, fork: fork}
}

// diverge returns the frames in which the traces of a and b differ. ok is false if a trace is missing, or if they are equal.
// The original exception is preferred to an exception that wraps it, and the application's frames to a package's frames.
func diverge(a, b *failure) (inA, inB side, ok bool) {
	for n := 1; n <= max(len(a.trace), len(b.trace)); n++ {
		stackA, stackB := differingStacks(a.trace.first(n), b.trace.first(n))
		if stackA == nil {
			continue
		}
		inA = side{failure: a, stack: stackA}
		inB = side{failure: b, stack: stackB}
		if _, _, forks := forkOf(stackA, stackB); forks {
			break
		}
	}
	return inA, inB, inA.stack != nil
}

// differingStacks returns the frames of the best owner that is in both a and b, but with different frames. It may return nil.
func differingStacks(a, b stack) (inA, inB stack) {
	for _, owner := range preferredOwners(cmp.Or(productOf(a), productOf(b))) {
		inA = ownedBy(owner, a)
		inB = ownedBy(owner, b)
		if len(inA) > 0 && len(inB) > 0 && !inA.equals(inB) {
			return inA, inB
		}
	}
	return nil, nil
}

// forkOf returns the frames of a and b in the outermost function in which they diverge. Shared frames are skipped,
// because they belong to a common caller, to a helper that sends all statements, or to an error handler.
// For example, [db.js:7 shop.js:11 server.js:40] and [db.js:7 shop.js:22 server.js:40] give shop.js:11 and shop.js:22.
//
// If one stack has all frames of the other, they diverge within a line, and both results are that line.
// ok is false if no function sends both calls.
func forkOf(a, b stack) (inA, inB frame, ok bool) {
	if a.isIn(b) {
		return forkWithinLine(b, a)
	}
	if b.isIn(a) {
		return forkWithinLine(a, b)
	}
	for _, inA := range slices.Backward(a.without(b)) {
		for _, inB := range slices.Backward(b.without(a)) {
			if inA.path == inB.path && inA.function == inB.function {
				return inA, inB, true
			}
		}
	}
	return frame{}, frame{}, false
}

// forkWithinLine returns the shared frame that has called the frames which only long has.
func forkWithinLine(long, short stack) (inA, inB frame, ok bool) {
	firstOwn := slices.IndexFunc(long, func(f frame) bool { return !short.has(f) })
	callers := long[firstOwn:]
	i := slices.IndexFunc(callers, short.has)
	if i < 0 { // short is cut off
		return frame{}, frame{}, false
	}
	return callers[i], callers[i], true
}
