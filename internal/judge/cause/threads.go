package cause

import (
	"fmt"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/reports"
)

// betweenThreads names the line at which a story has paused a thread before its violation, or returns nil.
func betweenThreads(r *reports.Run) *reports.Diagnosis {
	p := record.PauseBefore(r.History, verdict.FailedAt(r))
	if p == nil || r.Primary().Kind() == checker.DataRace {
		return nil
	}
	return &reports.Diagnosis{
		Cause: fmt.Sprintf("During %s's %s, the thread %s was paused before %s, and another thread of the process worked meanwhile. A scheduler can pause any thread there.",
			p.Client, strings.ReplaceAll(p.During, "first-", "first "), p.Thread, p.Line),
		Repair: "Look for state that the code reads or writes before that line, and relies on after it. Make both steps one atomic step, or guard them with a mutex.",
	}
}
