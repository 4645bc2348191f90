package checker

import (
	"fmt"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
)

// HalfDone is the code of a finding: a fault left a request of a service half done.
const HalfDone = "half done"

// failedRun is the cause of a violation of State in which the data is right, but a run of a job has failed.
const failedRun = "failed run"

// verdictWords has the titles of the violations of State and Liveness, and the reasons why they hold.
type verdictWords struct{ damaged, stuck, sound, live string }

// serviceWords has the words by convention. docs/reference/services.md and docs/reference/workers.md define these verdicts.
var serviceWords = map[string]verdictWords{
	"service/1":   {"No serial run ends like this", "No later request succeeds", "the answers and the data are those of a serial run", "a later request succeeded"},
	"job/1":       {"No serial run ends like this", "No later run succeeds", "the data is that of a serial run", "a later run succeeded"},
	"worker/1":    {"No undisturbed worker ends like this", "Nobody finishes the item", "each item had the effect of one run", "each item was finished"},
	"scheduler/1": {"A tick had its effect twice", "The ticks stop", "no tick had its effect twice", "the ticks went on"},
}

func (w verdictWords) title(p *Property) string {
	if p.Cause == failedRun {
		return "A run fails beside another"
	}
	return map[string]string{State: w.damaged, Liveness: w.stuck}[p.Name]
}

// checkService judges whether a serial run explains the answers and the data (State), and whether the
// work went on afterwards (Liveness).
func checkService(l *servicelog.Log) *Report {
	r, convention := &Report{Operations: len(l.Requests), Grants: len(l.Calls.Holds())}, l.Kind.String()+"/1"
	cause := withoutFaults
	if l.Outlived() {
		cause = OutlivedLease
	} else if l.Fault() != "" {
		cause = causeUnder(l.Fault())
	}
	var harm []string
	if l.Read != nil && !l.Explained() {
		harm = append(harm, l.Harm())
	}
	if l.Broken() {
		harm = append(harm, "the invariant fails: "+l.Invariant.Failure)
	}
	data, missing, causes := l.Read, "the data was not read", map[string]string{State: cause, Liveness: cause}
	fail := func(why string) { data = &worklog.Check{Index: data.Index, Time: data.Time, Failure: why} }
	switch why, crashed := strings.Join(harm, "; "), l.Crashed(); {
	case data == nil:
	case harm != nil && l.HalfDone():
		data, missing = nil, l.Kind.Reword("the fault left a request half done, which no lock prevents")
		r.Findings = []Finding{{Code: HalfDone, Why: why}}
	case harm != nil:
		fail(why)
	case crashed != nil:
		fail(fmt.Sprintf("each serial run succeeds, but %s failed, and was not refused the lock: %s", crashed.Copy, crashed.Failure))
		causes[State] = failedRun
	}
	for _, p := range []Property{
		judgeCheck(State, data, missing, serviceWords[convention].sound),
		judgeCheck(Liveness, l.Recovery, "nothing was tried afterwards", serviceWords[convention].live),
	} {
		if p.Convention = convention; p.Verdict == Violated {
			p.Cause, p.Why = causes[p.Name], p.Witness.Why
		}
		r.Properties = append(r.Properties, p)
	}
	return r
}
