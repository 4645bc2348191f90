package checker

import (
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/lockcheck/lockcheck/history"
)

// This file makes every test of lockcheck itself fail on a disagreement, whatever that test asserts.
// It does nothing in the released program, or in the tests of other modules.

// stagedDispute is the F of a harness event with which one of our tests asks for a disagreement. The
// event's key names the property.
const stagedDispute = "staged-dispute"

// inOwnTest reports whether this process is a test binary of lockcheck. The scripts of cmd/lockcheck run
// such a binary as the program.
var inOwnTest = sync.OnceValue(func() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && testing.Testing() && isOwn(info.Path)
})

// isOwn reports whether a package is a part of lockcheck.
func isOwn(path string) bool { return strings.HasPrefix(path, "github.com/lockcheck/lockcheck/") }

// tripOnDispute crashes one of our tests if the checkers disagree. Otherwise it adds the disagreements that
// the history stages.
func (r *Report) tripOnDispute(h *history.History) {
	if !inOwnTest() {
		return
	}
	if i := slices.IndexFunc(r.Properties, func(p Property) bool { return p.Disputed() }); i >= 0 {
		const shown = 200
		p := &r.Properties[i]
		text := fmt.Sprintf("porcupine disagrees on %s: %s\noperations: %+v\nterms: %+v\nnotices: %+v\n%s", p.Name, p.Second.Detail,
			h.Ops[:min(len(h.Ops), shown)], h.Terms[:min(len(h.Terms), shown)], h.Notices[:min(len(h.Notices), shown)], debug.Stack())
		go func() { panic(text) }() // no caller can recover from this
		select {}
	}
	for _, e := range h.Other {
		if p := r.Property(e.Key); p != nil && p.Second != nil && e.F == stagedDispute {
			p.Second = &Opinion{Disagrees, "the history has staged that"}
		}
	}
}
