package checker

import (
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
)

func TestOverlapsOfAProgram(t *testing.T) {
	ns := func(seconds float64) int64 { return int64(seconds * float64(time.Second)) }
	work := func(name string, from, to float64) worklog.Stretch {
		return worklog.Stretch{Copy: name, First: ns(from), From: ns(from), To: ns(to)}
	}
	fault := func(kind string) *worklog.Fault {
		return &worklog.Fault{Kind: kind, On: "A", From: ns(2), To: ns(20)}
	}
	late := work("A", 0, 9)
	late.Suspected = true
	// The lease is 10 s, so a copy has 5 s to notice a loss, and 1 s to stop.
	for name, c := range map[string]struct {
		fault   *worklog.Fault
		work    []worklog.Stretch
		restart float64
		verdict Verdict
		cause   string
	}{
		"one after the other":      {nil, []worklog.Stretch{work("A", 0, 5), work("B", 5, 9)}, 0, Held, ""},
		"no lock":                  {nil, []worklog.Stretch{work("A", 0, 5), work("B", 4.99, 9)}, 0, Violated, "without faults"},
		"no renewal":               {nil, []worklog.Stretch{work("A", 0, 15), work("B", 10, 15)}, 0, Violated, "outlived lease"},
		"lines that may be late":   {nil, []worklog.Stretch{late, work("B", 5, 9)}, 0, Unknown, ""},
		"too few signs":            {nil, []worklog.Stretch{work("A", 3, 3), work("B", 3, 3)}, 0, NotApplicable, ""},
		"stops after waking":       {fault(worklog.Freeze), []worklog.Stretch{work("A", 0, 24), work("B", 12, 40)}, 0, Held, ""},
		"works on after waking":    {fault(worklog.Freeze), []worklog.Stretch{work("A", 0, 26), work("B", 12, 40)}, 0, Violated, "under freeze"},
		"displaces its successor":  {fault(worklog.Freeze), []worklog.Stretch{work("A", 0, 1), work("B", 12, 22), work("A", 20.1, 40)}, 0, Violated, "under freeze"},
		"wakes after B has ended":  {fault(worklog.Freeze), []worklog.Stretch{work("A", 0, 40), work("B", 12, 15)}, 0, Held, ""},
		"stops at its deadline":    {fault(worklog.Cut), []worklog.Stretch{work("A", 0, 12.5), work("B", 12, 40)}, 0, Held, ""},
		"ignores its deadline":     {fault(worklog.Cut), []worklog.Stretch{work("A", 0, 14), work("B", 12, 40)}, 0, Violated, "under cut"},
		"notices a reset":          {fault(worklog.Reset), []worklog.Stretch{work("A", 0, 6), work("B", 2.1, 40)}, 0, Held, ""},
		"overlooks a reset":        {fault(worklog.Reset), []worklog.Stretch{work("A", 0, 8), work("B", 2.1, 40)}, 0, Violated, "under reset"},
		"overlap before the fault": {fault(worklog.Freeze), []worklog.Stretch{work("A", 0, 3), work("B", 1, 3)}, 0, Violated, "without faults"},
		"a new process":            {fault(worklog.Kill), []worklog.Stretch{work("B", 12, 40), work("A", 14, 14.5)}, 13, Violated, "under kill"},
	} {
		l := &worklog.Log{Program: worklog.Program{Lease: 10 * time.Second, Leased: true}, Fault: c.fault, Stretches: c.work, End: ns(60)}
		l.Executions = []worklog.Execution{{Copy: "A", From: ns(c.restart), To: history.Never}}
		if p := checkProgram(l, Options{}).Property(Mutex); p.Verdict != c.verdict || p.Cause != c.cause {
			t.Errorf("%s: %s, cause %q (%s); want %s, cause %q", name, p.Verdict, p.Cause, p.Why, c.verdict, c.cause)
		}
	}
}

func TestLinesThatAlternateProveNothingIfTheLockIsTakenInTurns(t *testing.T) {
	taken := worklog.Request{Copy: "A", Time: 2, Name: "SETNX k", Answer: "1"}
	l := &worklog.Log{Program: worklog.Program{Evidence: worklog.ByLog}, Stretches: []worklog.Stretch{{Copy: "A", To: 9}, {Copy: "B", To: 9}}}
	for _, want := range []Verdict{Violated, Unknown} {
		l.Requests = append(l.Requests, taken)
		if p := checkProgram(l, Options{}).Property(Mutex); p.Verdict != want {
			t.Errorf("after %d grants: %s (%s), want %s", len(l.Requests), p.Verdict, p.Why, want)
		}
	}
}
