// Package callsite finds the line of a program's source that sends a call. It has three kinds of evidence: a tag in the
// statement's comment, the stack trace that the program prints when the call fails, and the statement's text in the source.
// A call without such evidence gets no line.
package callsite

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// Suspect is a call to locate, with the output that the program printed when the call was made to fail.
type Suspect struct {
	*servicelog.Call
	Output string // "" if the call was not made to fail, or if the program did not mention the failure
}

// Locate returns the origins of one or two suspects, and skips a suspect whose line cannot be found.
// Pass two related calls together: their stack traces diverge in the code that sends both, which is the code to show.
func (c *Checkout) Locate(suspects ...Suspect) (all []servicelog.Origin) {
	traces := make([]trace, len(suspects))
	for i, s := range suspects {
		t := readTrace(s.Output)
		c.assignOwners(t)
		traces[i] = t.originalsFirst()
	}
	diverging := make([]frame, len(suspects))
	if len(suspects) == 2 {
		diverging[0], diverging[1] = divergence(traces[0], traces[1])
	}
	for i, s := range suspects {
		f := cmp.Or(tagged(s.Origin), diverging[i])
		if f == (frame{}) {
			f = cmp.Or(c.findStatement(s.Call), innermost(traces[i]))
		}
		if line, ok := c.lineOf(f); ok {
			all = append(all, servicelog.Origin{Copy: s.Copy, Place: s.Place(), Line: line})
		}
	}
	return all
}

// tagged parses origin, the FILE:LINE from a statement's comment. It returns the zero frame for "".
func tagged(origin string) frame {
	path, number, _ := strings.Cut(origin, ":")
	line, _ := strconv.Atoi(number) // the decoder has validated the number
	return frame{path: path, line: line}
}

// divergence returns the frames at which the traces a and b diverge, or zero frames. Shared frames are skipped, because
// they belong to a common caller, to a helper that sends all statements, or to an error handler.
// For example, [db.js:7 shop.js:11 server.js:40] and [db.js:7 shop.js:22 server.js:40] give shop.js:11 and shop.js:22.
//
// The original exception is preferred to an exception that wraps it, and the application's frames to a package's frames.
func divergence(a, b trace) (frame, frame) {
	for n := 1; n <= max(len(a), len(b)); n++ {
		framesA := a.first(n)
		framesB := b.first(n)
		product := cmp.Or(productOf(framesA), productOf(framesB))
		for _, owner := range preferredOwners(product) {
			if inA, inB, ok := divergingFrames(ownedBy(owner, framesA), ownedBy(owner, framesB)); ok {
				return inA, inB
			}
		}
	}
	return frame{}, frame{}
}

// divergingFrames picks one frame from a and one from b, which both begin with their innermost frame. Among the unshared
// frames, it picks the outermost pair in one file, or else the innermost frame of each list.
// ok is false if a list is empty, or if all frames are shared.
func divergingFrames(a, b []frame) (inA, inB frame, ok bool) {
	onlyA := without(a, b)
	onlyB := without(b, a)
	if len(a) == 0 || len(b) == 0 || len(onlyA)+len(onlyB) == 0 {
		return frame{}, frame{}, false
	}
	for _, inA := range slices.Backward(onlyA) {
		for _, inB := range slices.Backward(onlyB) {
			if inA.path == inB.path {
				return inA, inB, true
			}
		}
	}
	return firstOr(onlyA, a[0]), firstOr(onlyB, b[0]), true
}

func without(frames, unwanted []frame) []frame {
	return slices.DeleteFunc(slices.Clone(frames), func(f frame) bool { return slices.Contains(unwanted, f) })
}

func firstOr(frames []frame, fallback frame) frame {
	if len(frames) == 0 {
		return fallback
	}
	return frames[0]
}

// innermost returns the innermost frame worth showing in the original exceptions of t, or the zero frame.
// This is the fallback for traces that do not diverge, as when one call of an ORM sends both statements.
func innermost(t trace) frame {
	frames := slices.Concat(t.originals()...)
	for _, owner := range preferredOwners(productOf(frames)) {
		if owned := ownedBy(owner, frames); len(owned) > 0 {
			return owned[0]
		}
	}
	return frame{}
}
