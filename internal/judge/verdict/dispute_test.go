package verdict

import (
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/reports"
)

func TestNothingExcusesADispute(t *testing.T) {
	for name, c := range map[string]struct {
		story       string
		gate, known []string
	}{
		"alone":         {story: contend + "20 A release ok\n" + takeOver},
		"another gate":  {story: contend + "20 A release ok\n" + takeOver, gate: []string{checker.Lease}},
		"in a baseline": {story: contend + takeOver, known: []string{checker.Mutex}},
		"excused":       {story: ifLeased + contend + frozen + takeOver + thawed},
	} {
		h := judged(t, "lease", c.story).History
		h.Other = append(h.Other, history.Event{Time: h.End(), Process: history.Harness, Type: history.Info, F: "staged-dispute", Key: checker.Mutex})
		r := &reports.Run{Gate: c.gate, Known: c.known}
		Judge(r, h, checker.Options{})
		if r.Status != reports.Inconclusive || r.Verdict(checker.Mutex) != checker.Unknown || len(r.Reasons) != 1 || !strings.Contains(r.Reasons[0], "a bug of lockcheck") {
			t.Errorf("%s: the status is %s, mutex is %s, and the reasons are %q", name, r.Status, r.Verdict(checker.Mutex), r.Reasons)
		}
	}
}
