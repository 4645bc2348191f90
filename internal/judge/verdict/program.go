package verdict

import (
	"fmt"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/reports"
)

// Takeover is the figure for the time from a fault on one copy of a program until the other works.
const Takeover = "takeover"

// takeover returns that figure, if the story of a program has a fault that may cost a copy its lock.
func (f *facts) takeover() []reports.Figure {
	if l := servicelog.Read(f.h.Other); l != nil {
		if took, ok := l.Takeover(); ok {
			return []reports.Figure{{Name: Takeover, Unit: "ms", Value: milliseconds(int64(took))}}
		}
	}
	if f.program == nil || f.program.Fault == nil || f.program.Fault.Kind == worklog.Overtaking {
		return nil
	}
	took, err := f.program.Takeover()
	figure := reports.Figure{Name: Takeover, Unit: "ms", Value: milliseconds(int64(took))}
	if err != nil {
		figure.Missing = err.Error()
	}
	return []reports.Figure{figure}
}

// caveats says how the user's evidence can be wrong, if two copies worked although no fault hit them.
func (f *facts) caveats(rep *checker.Report) []string {
	if p := rep.Property(checker.Mutex); f.program == nil || f.program.Fault != nil || p.Verdict != checker.Violated {
		return nil
	}
	return map[string][]string{
		worklog.ByProbe: {"this relies on the probe: it must fail on a replica that only waits"},
		worklog.ByLog:   {"this relies on --work: a replica that only waits must print no such line. If a replica frees the lock between two of them, name the line at which it stops with --idle"},
	}[f.program.Evidence]
}

// stalledProxies finds a stall of lockcheck that may have cost a copy its lease. The proxies stall
// too, which is a cut that the story did not order.
func (f *facts) stalledProxies() []mistake {
	if f.program == nil || !f.program.Leased || f.stall < f.lease/2 {
		return nil
	}
	return []mistake{{
		why: fmt.Sprintf("lockcheck and its proxies did not run for %v, which may have cost a replica its lease: run fewer other programs, or lower --parallel",
			time.Duration(f.stall).Round(time.Millisecond)),
		explains: []string{checker.Mutex, checker.Liveness},
	}}
}
