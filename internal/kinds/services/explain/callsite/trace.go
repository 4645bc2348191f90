package callsite

import (
	"regexp"
	"slices"
)

// frame is a line in a stack trace.
type frame struct {
	path  string
	line  int
	owner string // application, plumbing, searched, or the name of an installed package
}

// trace has one list of frames for each exception that a program has printed. Each list begins with the innermost frame.
type trace [][]frame

// inNativeCode matches the files of languages whose drivers have no frames, because they are written in C.
var inNativeCode = regexp.MustCompile(`\.(?:py|rb|php)$`)

// mayBeOriginal reports whether the driver itself may have raised the exception with these frames.
// Any other exception comes from an error handler, so its frames need not include the call.
func mayBeOriginal(frames []frame) bool {
	return frames[0].owner == plumbing || inNativeCode.MatchString(frames[0].path)
}

// first returns the frames of the first n exceptions.
func (t trace) first(n int) []frame { return slices.Concat(t[:min(n, len(t))]...) }

// originals returns the exceptions that the driver itself may have raised.
func (t trace) originals() trace {
	return slices.DeleteFunc(slices.Clone(t), func(frames []frame) bool { return !mayBeOriginal(frames) })
}

// originalsFirst returns all exceptions of t, with the driver's own exceptions moved to the front.
func (t trace) originalsFirst() trace {
	wrappers := slices.DeleteFunc(slices.Clone(t), mayBeOriginal)
	return slices.Concat(t.originals(), wrappers)
}
