package checker

import (
	"cmp"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
)

// HalfDone is the code of a finding in runs of earlier releases. Half-done work violates State: see [Harm].
const HalfDone = "half done"

// HarmlessRepeat is the code of a finding: equal DELETEs or PUTs all succeeded, and the data is right.
const HarmlessRepeat = "harmless repeat"

// GaveWay is the code of a finding: a request that did not get its lock answered with an error.
const GaveWay = "gave way"

// failedRun is the cause of a violation of State in which the data is right, but a request or a copy has failed.
const failedRun = "failed run"

// verdictWords has the titles of the violations of State and Liveness, and the reasons why they hold.
type verdictWords struct{ damaged, stuck, failed, sound, live string }

// serviceWords has the words by convention. docs/reference/services.md defines these verdicts.
var serviceWords = map[string]verdictWords{
	"service/1":   {"No serial run ends like this", "No later request succeeds", "A request fails beside another", "the responses and the data are those of a serial run", "a later request succeeded"},
	"job/1":       {"No serial run ends like this", "No later run succeeds", "A run fails beside another", "the data is that of a serial run", "a later run succeeded"},
	"worker/1":    {"No undisturbed worker ends like this", "Nobody finishes the item", "A worker fails beside another", "each item had the effect of one run", "each item was finished"},
	"scheduler/1": {"A tick had its effect twice", "The ticks stop", "A replica fails beside another", "no tick had its effect twice", "the ticks went on"},
}

func (w verdictWords) title(p *Property) string {
	if p.Cause == failedRun {
		return w.failed
	} else if p.Harm != nil && p.Harm.Kind == servicelog.HalfDone {
		return "A fault leaves the work half done"
	}
	return map[string]string{State: w.damaged, Liveness: w.stuck}[p.Name]
}

// checkService judges whether a serial run explains the answers and the data (State), and whether the
// work went on afterwards (Liveness).
func checkService(l *servicelog.Log) *Report {
	r := &Report{Operations: len(l.Requests), Grants: len(l.Calls.Holds())}
	convention := l.Kind.String() + "/1"
	cause := withoutFaults
	if l.Outlived() {
		cause = OutlivedLease
	} else if l.Fault() != "" {
		cause = causeUnder(l.Fault())
	}
	data := l.Read
	harms := map[string]*Harm{Liveness: {Kind: servicelog.Stuck, Cause: cause, Requests: l.Culprits(servicelog.Stuck)}}
	if h := l.Harm(); h != nil {
		seen := cmp.Or(l.Read, l.Invariant)
		data = &worklog.Check{Index: seen.Index, Time: seen.Time, Failure: h.Why}
		harms[State] = &Harm{h.Kind, cause, l.Culprits(h.Kind), h.Data}
	} else if data != nil {
		r.Findings = excusedIn(l)
	}
	for _, p := range []Property{
		judgeCheck(State, data, cmp.Or(l.Unreadable, "the data was not read"), serviceWords[convention].sound),
		judgeCheck(Liveness, l.Recovery, cmp.Or(l.Unreadable, "nothing was tried afterwards"), serviceWords[convention].live),
	} {
		p.Convention = convention
		if p.Verdict == Violated {
			p.Harm = harms[p.Name]
			p.Cause = cause
			p.Why = p.Witness.Why
			if p.Harm.Kind == servicelog.Error {
				p.Cause = failedRun
			}
		}
		r.Properties = append(r.Properties, p)
	}
	return r
}

// excusedIn returns the answers in a story that no serial run has, and that do no harm.
func excusedIn(l *servicelog.Log) []Finding {
	if l.HarmlessRepeat() {
		return []Finding{{Code: HarmlessRepeat, Why: l.Names()[0] + " succeeded twice, where one request after another succeeds once. The data is right, and HTTP allows that for DELETE and PUT"}}
	}
	for _, r := range l.Requests {
		if r.Failure != "" && l.Fault() == "" && l.GaveWay(r) {
			return []Finding{{Code: GaveWay, Why: l.Name(r.Index) + " got " + r.Status + " when it could not get its lock. That counts as a refusal"}}
		}
	}
	return nil
}
