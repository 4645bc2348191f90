package callsite

import (
	"regexp"
	"slices"
	"strings"
)

// frame is a line in a stack trace.
type frame struct {
	path     string
	line     int
	function string // "" if the function has no name, or if the format does not tell it
	owner    string // application, plumbing, searched, or the name of an installed package
}

func (f frame) isAt(other frame) bool { return f.path == other.path && f.line == other.line }

// isInSource reports whether f is a line of a source file. A path such as "webpack-internal:///(rsc)/./app/actions.js"
// has the name of a source file, but the line counts in the code that a bundler has generated from that file.
func (f frame) isInSource() bool { return f.line != 0 && !strings.Contains(f.path, "://") }

// hasName reports whether the function of f has a name by which source code can call it.
// Node names an exported anonymous function after the export.
func (f frame) hasName() bool {
	return identifier.MatchString(f.function) && f.function != "exports" && f.function != "default"
}

var identifier = regexp.MustCompile(`^\w+$`)

// isNamedIn reports whether code has the name of the function of f.
func (f frame) isNamedIn(code string) bool {
	return f.hasName() && regexp.MustCompile(`\b`+f.function+`\b`).MatchString(code)
}

// stack is a list of frames, the innermost first.
type stack []frame

func (s stack) has(f frame) bool { return slices.ContainsFunc(s, f.isAt) }

func (s stack) without(other stack) stack { return slices.DeleteFunc(slices.Clone(s), other.has) }

// isIn reports whether other has all frames of s.
func (s stack) isIn(other stack) bool { return len(s.without(other)) == 0 }

func (s stack) equals(other stack) bool { return s.isIn(other) && other.isIn(s) }

// innermost returns the first frame, or the zero frame.
func (s stack) innermost() frame {
	if len(s) == 0 {
		return frame{}
	}
	return s[0]
}

// outermost returns the last frame, or the zero frame.
func (s stack) outermost() frame { return s[max(0, len(s)-1):].innermost() }

// trace has one stack for each exception that a program has printed.
type trace []stack

// inNativeCode matches the files of languages whose drivers have no frames, because they are written in C.
var inNativeCode = regexp.MustCompile(`\.(?:py|rb|php)$`)

// mayBeOriginal reports whether the driver itself may have raised the exception with these frames.
// Any other exception comes from an error handler, so its frames need not include the call.
func mayBeOriginal(frames stack) bool {
	return frames[0].owner == plumbing || inNativeCode.MatchString(frames[0].path)
}

// first returns the frames of the first n exceptions.
func (t trace) first(n int) stack { return slices.Concat(t[:min(n, len(t))]...) }

// originals returns the exceptions that the driver itself may have raised.
func (t trace) originals() trace {
	return slices.DeleteFunc(slices.Clone(t), func(frames stack) bool { return !mayBeOriginal(frames) })
}

// originalsFirst returns all exceptions of t, with the driver's own exceptions moved to the front.
func (t trace) originalsFirst() trace {
	wrappers := slices.DeleteFunc(slices.Clone(t), mayBeOriginal)
	return slices.Concat(t.originals(), wrappers)
}

// callers returns the frames worth showing in the original exceptions of t, or nil.
func (t trace) callers() stack {
	frames := slices.Concat(t.originals()...)
	for _, owner := range preferredOwners(productOf(frames)) {
		if owned := ownedBy(owner, frames); len(owned) > 0 {
			return owned
		}
	}
	return nil
}

// calleeOf returns the frame that caller has called directly, or the zero frame.
func (t trace) calleeOf(caller frame) frame {
	for _, frames := range t {
		if i := slices.IndexFunc(frames, caller.isAt); i > 0 {
			return frames[i-1]
		}
	}
	return frame{}
}
