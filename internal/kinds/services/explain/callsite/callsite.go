// Package callsite finds the line of a program's source that sends a call. It reads the tag in a statement's comment,
// the stack trace that the program prints when the call fails, and the source itself. It gives no line without one of those.
package callsite

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// Suspect is a call, with what the program has printed after that call was made to fail.
type Suspect struct {
	*servicelog.Call
	Output string // "" if the call was not made to fail, or if the program did not mention the failure
}

// Locate returns the origins of one or two calls, as far as they can be found. Two calls are located together,
// because the place at which their stack traces part is the code that has both.
func (c *Checkout) Locate(suspects ...Suspect) (all []servicelog.Origin) {
	traces := make([]trace, len(suspects))
	for i, s := range suspects {
		traces[i] = c.classify(readTrace(s.Output))
	}
	parted := make([]frame, len(suspects))
	if len(suspects) == 2 {
		parted[0], parted[1] = part(traces[0], traces[1])
	}
	for i, s := range suspects {
		f := cmp.Or(tagged(s.Origin), parted[i])
		if f == (frame{}) {
			f = cmp.Or(c.findStatement(s.Call), innermost(traces[i]))
		}
		if line, ok := c.lineOf(f); ok {
			all = append(all, servicelog.Origin{Copy: s.Copy, Place: s.Place(), Line: line})
		}
	}
	return all
}

// tagged returns the frame for a FILE:LINE, or the zero value for "".
func tagged(origin string) frame {
	path, number, _ := strings.Cut(origin, ":")
	line, _ := strconv.Atoi(number) // the decoder has checked it
	return frame{path: path, line: line}
}

// part returns the frames at which two stack traces diverge, or zero values. It skips the frames that the traces share:
// those belong to a common caller, to a helper that sends all statements, or to an error handler. It prefers the
// application's frames to those of a package, and the original exception to one that wraps it.
func part(a, b trace) (frame, frame) {
	for n := 1; n <= max(len(a), len(b)); n++ {
		one, other := a.first(n), b.first(n)
		product := cmp.Or(productOf(one), productOf(other))
		for _, owner := range slices.Compact([]string{application, cmp.Or(product, application)}) {
			if x, y, ok := partWithin(ownedBy(owner, one), ownedBy(owner, other)); ok {
				return x, y
			}
		}
	}
	return frame{}, frame{}
}

// partWithin finds where two lists of frames diverge. Both lists begin with the innermost frame. Among the frames that only
// one list has, it prefers the outermost pair in the same file.
func partWithin(a, b []frame) (x, y frame, ok bool) {
	onlyA := slices.DeleteFunc(slices.Clone(a), func(f frame) bool { return slices.Contains(b, f) })
	onlyB := slices.DeleteFunc(slices.Clone(b), func(f frame) bool { return slices.Contains(a, f) })
	if len(a) == 0 || len(b) == 0 || len(onlyA)+len(onlyB) == 0 {
		return x, y, false
	}
	for _, x := range slices.Backward(onlyA) {
		for _, y := range slices.Backward(onlyB) {
			if x.path == y.path {
				return x, y, true
			}
		}
	}
	return append(onlyA, a[0])[0], append(onlyB, b[0])[0], true
}

// innermost returns the best frame of a trace that does not part from another one, or the zero value. Equal traces are
// usual where one call of an ORM sends both statements.
func innermost(t trace) frame {
	frames := slices.Concat(t.originals()...)
	return cmp.Or(slices.Concat(ownedBy(application, frames), ownedBy(cmp.Or(productOf(frames), application), frames))...)
}

func ownedBy(owner string, frames []frame) []frame {
	return slices.DeleteFunc(slices.Clone(frames), func(f frame) bool { return f.owner != owner })
}

// productOf returns the name of the innermost installed package in some frames, or "". It skips drivers, ORMs and web
// frameworks. An application such as Vendure is itself installed as a package, so its lines are found there.
func productOf(frames []frame) string {
	i := slices.IndexFunc(frames, func(f frame) bool { return f.owner != application && f.owner != plumbing })
	if i < 0 {
		return ""
	}
	return frames[i].owner
}
