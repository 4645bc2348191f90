// Package verdict decides the status of a run and of a suite, in real and in virtual time. It
// reads only the history, so a later check of a run's folder comes to the same result.
//
// A pass needs evidence that the lock was tested. A violation needs harm that no excuse covers,
// and that no mistake in the set-up explains.
package verdict

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/reports"
)

// Judge checks a history, and fills in the run's verdicts, figures, status, reasons and remarks.
// r.Gate, r.Known and r.Accepted say which violations count. An entry of r.Known is a property, a property
// with one cause, or a checker.Property.Signature. Afterwards r.Known has only properties.
//
// Unless o names a model, the capabilities of the clients choose it.
func Judge(r *reports.Run, h *history.History, o checker.Options) *checker.Report {
	return JudgeLog(r, h, o, &Reading{})
}

// JudgeLog is Judge for a history that was read from logs.
func JudgeLog(r *reports.Run, h *history.History, o checker.Options, reading *Reading) *checker.Report {
	f := read(h)
	if o.Bound == 0 && !f.statesLease {
		o.Bound = time.Duration(f.Bound) * time.Millisecond
	}
	o.Drift = max(o.Drift, f.drift)
	o.Known = knownCauses(r.Known)
	o = reading.Options(o)
	rep := checkModels(h, o)
	r.Limits = nil
	if len(r.Gate) == 0 {
		r.Limits = f.separateLoss(rep, o)
	}
	notes := reading.qualify(rep, h, o)
	doubts := slices.Concat(reading.Unread, reading.Gaps)
	for _, m := range f.mistakes() {
		m.withdraw(rep, len(f.faults) > 0)
		doubts = append(doubts, m.why)
	}
	f.withdrawIfFailed(rep)
	f.blameLibrary(rep)
	f.nameCalls(rep)
	r.Excused = nil
	if len(r.Gate) == 0 {
		r.Excused = f.excused(rep)
	}
	r.SetReport(rep)
	r.History = h
	r.Timeless = h.Timeless
	r.Faults = len(f.effects)
	r.GrantsUnderFault = f.grantsUnderFault()
	r.Figures = append(Measure(h, f.Figures), f.takeover()...)
	r.Skipped = f.skipped
	r.Known = withConsequences(knownProperties(r.Known, r.Accepted, rep), rep)
	r.Remarks = f.allRemarks(r, rep, notes)
	f.conclude(r, rep, reading, doubts)
	r.Takes = takes(r)
	return rep
}

// allRemarks returns what the reader of a run should know, whatever its status.
func (f *facts) allRemarks(r *reports.Run, rep *checker.Report, notes []string) []string {
	_, exits := f.deaths()
	var habits Habits
	habits.addNotes(f.run)
	remarks := slices.Concat(f.remarks, exits, f.caveats(rep), notes, habits.Notes())
	for _, limit := range r.Limits {
		remarks = append(remarks, limit.Text)
	}
	if i := slices.IndexFunc(rep.Findings, func(x checker.Finding) bool { return x.Code == checker.LateRelease }); i >= 0 {
		remarks = append(remarks, rep.Findings[i].Why)
	}
	return remarks
}

// conclude sets the status of a run, and its reasons. doubts are those about the logs and the set-up.
func (f *facts) conclude(r *reports.Run, rep *checker.Report, reading *Reading, doubts []string) {
	counted := slices.DeleteFunc(slices.Clone(rep.Properties), func(p checker.Property) bool { return !r.Counts(p.Name) })
	failures := slices.Concat(f.failures, f.otherCrashes(r))
	doubts = append(doubts, f.doubts...)
	if len(doubts) == 0 { // a story that did not reach its end lacks evidence anyway
		doubts = f.missingEvidence()
	}
	r.Reasons = failures
	switch {
	case len(failures) > 0:
	case f.ofCopies && len(doubts) > 0, len(reading.Unread) > 0: // the checker's doubts only follow from these
		r.Reasons = doubts
	default:
		r.Reasons = slices.Concat(doubts, doubtsAbout(f.h, rep, counted))
	}
	r.Reasons = slices.Insert(r.Reasons, len(failures), Disputes(r)...) // whether or not their properties count
	switch {
	case len(newViolations(r)) > 0:
		r.Status = reports.Violation
		r.Remarks = slices.Concat(r.Remarks, failures, f.doubts, reading.Gaps) // the violation stands, but readers should know
	case len(failures) > 0:
		r.Status = reports.Error
	case len(r.Reasons) > 0:
		r.Status = reports.Inconclusive
	default:
		r.Status = reports.Pass
	}
}

// newViolations returns the violated properties that count and are not in the baseline.
func newViolations(r *reports.Run) []string {
	return slices.DeleteFunc(r.Violated(), func(p string) bool { return slices.Contains(r.Known, p) })
}

// knownProperties returns the properties whose violations a baseline accepts. An entry "property"
// accepts any violation. An entry "property: cause" accepts only a violation with that cause,
// and an entry "property: cause (call)" only one with that deciding call too.
func knownProperties(known []string, accepted []checker.Harm, rep *checker.Report) []string {
	names := slices.DeleteFunc(slices.Clone(known), func(entry string) bool { return strings.Contains(entry, ":") })
	for _, p := range rep.Properties {
		isListed := slices.Contains(known, p.Identity()) || slices.Contains(known, p.Signature())
		isKnown := isListed || p.Harm != nil && p.Harm.CoveredBy(accepted...)
		if p.Verdict == checker.Violated && isKnown && !slices.Contains(names, p.Name) {
			names = append(names, p.Name)
		}
	}
	return names
}

// knownCauses returns the entries of a baseline as checker.Options.Known has them: without their calls.
func knownCauses(known []string) string {
	var lines []string
	for _, entry := range known {
		p := checker.ParseSignature(entry)
		lines = append(lines, p.Identity())
	}
	return strings.Join(lines, "\n")
}

// withConsequences adds the properties that are violated only because a known one is.
func withConsequences(known []string, rep *checker.Report) []string {
	all := slices.Clone(known)
	for _, p := range rep.Properties {
		if slices.Contains(known, p.FollowsFrom) && !slices.Contains(known, p.Name) {
			all = append(all, p.Name)
		}
	}
	return all
}

// checkModels checks the properties of locks. If o names a model, it also checks the
// history against that model. If the model is not a lock, it checks nothing else.
func checkModels(h *history.History, o checker.Options) *checker.Report {
	if o.Model == "" {
		return checker.Check(h, o)
	}
	m, err := checker.ParseModel(o.Model)
	rep := checker.NewReport(h)
	if err == nil && m.Lock() {
		rep = checker.Check(h, o)
	}
	p := checker.CheckModel(h, o)
	rep.Properties = slices.Insert(rep.Properties, 0, p)
	if !m.Lock() || o.Convention != "" {
		return rep
	}
	// A model needs a convention for failed releases. Report it if the verdict depends on
	// the choice.
	o.Convention = checker.FailedIgnored
	if q := checker.CheckModel(h, o); q.Verdict != p.Verdict {
		rep.Findings = append(rep.Findings, checker.Finding{
			Code: "convention",
			Why:  fmt.Sprintf("under the convention %s, %s would be %s: %s", q.Convention, q.Name, q.Verdict, q.Why),
		})
	}
	return rep
}

// Disputes returns a sentence for each property of a run on which the two checkers disagree.
// No gate, baseline or excuse makes such a run pass.
func Disputes(r *reports.Run) (disputes []string) {
	for _, p := range r.Ordered() {
		if p.Disputed() {
			disputes = append(disputes, fmt.Sprintf("%s is unknown: %s", p.Name, p.Why))
		}
	}
	return disputes
}

// doubtsAbout returns what the checker could not decide or did not test. counted are the
// properties whose verdict counts.
func doubtsAbout(h *history.History, rep *checker.Report, counted []checker.Property) []string {
	var doubts []string
	for _, p := range counted {
		if p.Verdict == checker.Unknown && !p.Disputed() {
			doubts = append(doubts, fmt.Sprintf("%s is unknown: %s", p.Name, p.Why))
		}
	}
	doubts = append(doubts, Discarded(h)...)
	if h.Misordered != "" {
		doubts = append(doubts, h.Misordered+`, so an overlap may be hidden: give each event its "time" in nanoseconds, and sort joined logs by it`)
	}
	judged := func(p checker.Property) bool { return p.Verdict != checker.NotApplicable }
	if len(doubts) == 0 && len(rep.Findings) == 0 && !slices.ContainsFunc(rep.Properties, judged) {
		doubts = append(doubts, "nothing was tested: the recorded events are not enough to judge any property")
	}
	return doubts
}

// Discarded says which events of a history could not be used.
func Discarded(h *history.History) (doubts []string) {
	for _, a := range checker.NewReport(h).Assumptions {
		if history.Code(a.Code).Discards() && a.Count > 0 {
			doubts = append(doubts, fmt.Sprintf("%s could not be used, so a grant or a release may be missing: %s", reports.Counted(a.Count, "event"), a.Why))
		}
	}
	return doubts
}
