package checker

import (
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
)

// serviceConvention marks the verdicts on a service. docs/services.md defines them.
const serviceConvention = "service/1"

// HalfDone is the code of a finding: a fault left a request of a service half done.
const HalfDone = "half done"

// checkService judges whether a serial run explains the answers and the data (State), and whether a
// later request succeeded (Liveness).
func checkService(l *servicelog.Log) *Report {
	r := &Report{Operations: len(l.Requests), Grants: len(l.Calls.Holds())}
	var harm []string
	if l.Read != nil && !l.Explained() {
		harm = append(harm, l.Harm())
	}
	if l.Invariant != nil && l.Invariant.Failure != "" {
		harm = append(harm, "the invariant fails: "+l.Invariant.Failure)
	}
	data, missing := l.Read, "the data was not read"
	switch why := strings.Join(harm, "; "); {
	case data == nil || why == "":
	case l.Unfinished():
		data, missing = nil, "the fault left a request half done, which no lock prevents"
		r.Findings = []Finding{{Code: HalfDone, Why: why}}
	default:
		data = &worklog.Check{Index: data.Index, Time: data.Time, Failure: why}
	}
	cause := withoutFaults
	if l.Outlived() {
		cause = OutlivedLease
	} else if l.Fault() != "" {
		cause = causeUnder(l.Fault())
	}
	for _, p := range []Property{
		judgeCheck(State, data, missing, "the answers and the data are those of a serial run"),
		judgeCheck(Liveness, l.Recovery, "no later request was tried", "a later request succeeded"),
	} {
		if p.Convention = serviceConvention; p.Verdict == Violated {
			p.Cause, p.Why = cause, p.Witness.Why
		}
		r.Properties = append(r.Properties, p)
	}
	return r
}

var serviceTitles = map[string]string{State: "No serial run ends like this", Liveness: "No later request succeeds"}
