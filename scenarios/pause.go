package scenarios

import (
	"regexp"
)

// Pause is what the threads of the first client's process do in the move pause-thread.
type Pause struct {
	During    string // the work of the thread that is paused
	Before    string // a line, as FILE:NUMBER; "" for a story without a pause
	Meanwhile string // the work of another thread
	Shared    bool   // the threads of that process are readers

	Line int
}

// String returns the pause as one line in the syntax of scenario files.
func (p *Pause) String() string {
	pairs := []string{"during: " + plain(p.During)}
	if p.Before != "" {
		pairs = append(pairs, "before: "+plain(p.Before))
	}
	pairs = append(pairs, "meanwhile: "+plain(p.Meanwhile))
	if p.Shared {
		pairs = append(pairs, "shared: true")
	}
	return join(pairs)
}

func pauseFields(p *Pause) []field {
	return []field{
		{"during", "the work of the thread that is paused, such as `release` or `renewal`", true, text(&p.During)},
		{"before", "the line before which the thread is paused, such as `com/example/Lock.java:42`. Without this field, the two threads work one after the other", false, text(&p.Before)},
		{"meanwhile", "the work of another thread, such as `acquire` or `release-other`", true, text(&p.Meanwhile)},
		{"shared", "`true` if the threads take the read lock of a read-write lock", false, boolean(&p.Shared)},
	}
}

var sourceLine = regexp.MustCompile(`^\S+:[1-9]\d*$`)

// pause checks the line of a pause. p may be nil.
func (v *validator) pause(p *Pause) {
	if p != nil && p.Before != "" && !sourceLine.MatchString(p.Before) {
		v.errorf(p.Line, "\"before\" is %s: write a file and a line, as in com/example/Lock.java:42", quote(p.Before))
	}
}
