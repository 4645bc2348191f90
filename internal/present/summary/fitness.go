package summary

import (
	"cmp"
	"slices"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/reports"
)

// This file says what a lock is good for, by what its runs have shown.

// fitness has the evidence about a lock.
type fitness struct {
	held     []string // properties that held in a run with a verdict
	violated []string // properties that any run or story violated, even under an excuse
	flaws    []flaw   // the violations that count, known ones included
	cut      bool     // a failure or the budget ended the test early
}

// flaw is a violation as the headline tells it.
type flaw struct {
	class flawClass
	text  string // what fails, if the class is availability
}

// flawClass says which use of a lock a flaw rules out.
type flawClass int

const (
	exclusion    flawClass = iota // two clients can work at once, or the data can suffer
	lateNotice                    // a holder learns of its loss only after another client has got the lock
	lateGrant                     // see checker.Property.LateGrant
	availability                  // a client does not get or keep the lock, and is not misled about that
)

// Clauses of headlines.
const (
	protectsData = "it protects data that checks its token"
	ifLateGrant  = "if the response to an acquire takes longer than the lease"
)

// unavailable has the words for the violations that checker.Risk does not describe.
var unavailable = map[string]string{
	checker.CallHangs:     "a call can hang",
	checker.EndlessErrors: "a client can get errors instead of a free lock",
	checker.NotRecovered:  "a client can be refused a free lock after a fault",
	checker.ReaderRefused: "a reader can be refused although no writer is there",
	checker.ReleaseThrows: "a release can report a failure although it has freed the lock",
	checker.NoProgress:    "clients can wait in vain beside a free lock",

	checker.GaveUpEarly:        "a wait can end long before its limit",
	checker.Overdue:            "a wait can outlast its limit",
	checker.SlowHandOver:       "a waiter can sleep beside a free lock",
	checker.LostWithoutFault:   "a holder can lose its lock without any fault, and is told",
	checker.NoticeAfterRelease: "a released lock can be reported as lost",
	checker.DataRace:           "goroutines can corrupt the library's state",
	checker.Swallowed:          "a cancelled caller can work on",
}

// flawOf classifies a violation. A late grant that took no fault is no narrow case.
func flawOf(p *checker.Property, underFault bool) flaw {
	switch {
	case p.LateGrant() && underFault:
		return flaw{class: lateGrant}
	case p.Cause == checker.HeldWhileCut, p.Cause == checker.UnnoticedLoss:
		return flaw{class: lateNotice}
	case p.Cause == checker.RenewedWhenGone, p.Cause == checker.ReleasedWhenGone, p.Cause == checker.Recreated:
		return flaw{class: lateNotice}
	case checker.OfUndisturbed(p.Name):
		return flaw{availability, cmp.Or(unavailable[p.Cause], checker.Risk(p.Name))}
	case p.Name != checker.Liveness:
		return flaw{class: exclusion}
	case p.Cause == checker.HolderRefused:
		return flaw{availability, "a holder's " + refusedCall(p) + " can fail, and the holder is told"}
	case unavailable[p.Cause] != "":
		return flaw{availability, unavailable[p.Cause]}
	}
	return flaw{availability, checker.Risk(checker.Liveness)}
}

func refusedCall(p *checker.Property) string {
	switch p.Call {
	case history.Renew:
		return "renewal"
	case history.Check, history.Release:
		return p.Call
	}
	return "call"
}

// add adds the evidence of a run, or of the total of the stories that passed.
func (f *fitness) add(r *reports.Run) {
	for _, p := range r.Ordered() {
		if p.Verdict == checker.Violated {
			f.violated = withNew(f.violated, p.Name)
		}
		if p.Verdict == checker.Held && (r.Status.Conclusive() || r.Coverage != nil) {
			f.held = withNew(f.held, p.Name)
		}
	}
	if r.Coverage == nil {
		for _, p := range verdict.Flaws(r) {
			f.flaws = withNew(f.flaws, flawOf(p, r.Faults > 0))
		}
		return
	}
	for _, signature := range r.Coverage.Violations {
		if p := checker.ParseSignature(signature); slices.Contains(r.Known, p.Name) { // the others have runs of their own
			f.flaws = withNew(f.flaws, flawOf(&p, true))
		}
	}
}

// has reports whether the lock has a flaw of a class.
func (f *fitness) has(class flawClass) bool {
	return slices.ContainsFunc(f.flaws, func(x flaw) bool { return x.class == class })
}

// only reports whether the lock has flaws, and all are of some classes.
func (f *fitness) only(classes ...flawClass) bool {
	isOther := func(x flaw) bool { return !slices.Contains(classes, x.class) }
	return len(f.flaws) > 0 && !slices.ContainsFunc(f.flaws, isOther)
}

// kept reports whether a property was tested, and never violated.
func (f *fitness) kept(property string) bool {
	return slices.Contains(f.held, property) && !slices.Contains(f.violated, property)
}

// allDecided reports whether the test came to its end, and each run that is reported has a verdict.
func (s *Summary) allDecided() bool {
	undecided := func(f *finding) bool { return !f.run.Status.Conclusive() }
	return !s.Stopped && !slices.ContainsFunc(s.findings, undecided)
}

// isWhole reports whether enough was tested to say that a lock has no further flaw.
func (s *Summary) isWhole() bool {
	ranAllScenarios := len(s.Coverage) > 0 || len(s.Untested) == 0
	ranAll := ranAllScenarios && s.partTested() == "" && s.Shard.Of == 0
	return ranAll && s.allDecided() && !s.fitness.cut
}

// protectsData reports whether a whole test has shown that tokens rise, and that no late write gets through.
func (s *Summary) protectsData() bool {
	f := &s.fitness
	fenced := f.kept(checker.Token) && f.kept(checker.Fence)
	lostUpdate := slices.Contains(f.violated, checker.State)
	return s.isWhole() && fenced && !lostUpdate
}

// failedWord returns the first words of the headline of a lock that has failed.
func (s *Summary) failedWord() string {
	switch f := &s.fitness; {
	case f.only(lateGrant) && s.allDecided():
		return "Failed in one narrow case"
	case s.Purpose != "" && f.has(availability) && f.only(availability, lateGrant):
		return "Failed on availability"
	}
	return "Failed"
}

// withoutFlaws says what a lock that has passed is good for.
func (s *Summary) withoutFlaws() string {
	use := "safe to " + s.Purpose
	if len(s.Untested)+len(s.ungated)+len(s.findings) > 0 {
		use = "no problem found with using it to " + s.Purpose
	}
	if s.protectsData() {
		return clauses(use, protectsData)
	}
	return use
}

// despiteFlaws says what a lock with flaws is good for, and what it is not good for.
func (s *Summary) despiteFlaws() string {
	f := &s.fitness
	unsafe := "not safe to " + s.Purpose
	var also string
	switch {
	case f.has(availability) && f.only(availability, lateGrant):
		return s.despiteUnavailability()
	case f.only(lateGrant):
		unsafe += " " + ifLateGrant
		also = s.partTested()
	case f.only(lateNotice, lateGrant):
		unsafe += ", because a holder can learn too late that it has lost the lock"
		if f.has(lateGrant) {
			also = "its late grant is a narrow case"
		}
	}
	if s.protectsData() {
		unsafe = protectsData + ", but is " + unsafe
	}
	return clauses(unsafe, also)
}

// aboutExclusion says how far a lock whose flaws concern availability has kept its holders apart.
func (s *Summary) aboutExclusion() string {
	f := &s.fitness
	tested := slices.Contains(f.held, checker.Lease) || slices.Contains(f.held, checker.Mutex)
	if !tested || len(s.ungated) > 0 {
		return "exclusion was not shown"
	}
	text := "exclusion held"
	if !s.isWhole() {
		text += " as far as it was tested"
	}
	if f.has(lateGrant) {
		text += ", except " + ifLateGrant
	}
	return text
}

// despiteUnavailability says how the lock can be unavailable, and what held.
func (s *Summary) despiteUnavailability() string {
	f := &s.fitness
	var parts []string
	for _, x := range f.flaws {
		parts = append(parts, x.text)
	}
	slices.Sort(parts) // the order of findings differs from test to test
	parts = append(parts, s.aboutExclusion())
	if s.protectsData() {
		parts = append(parts, protectsData)
	}
	return clauses(append(parts, s.partTested())...)
}
