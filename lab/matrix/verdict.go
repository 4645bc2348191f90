package matrix

import (
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/reports"
)

// Verdict says what a lock can be used for, according to the runs.
type Verdict string

const (
	NotFit       Verdict = "not-fit"       // the lock fails without a fault
	NotShown     Verdict = "not-shown"     // the runs do not decide
	Efficiency   Verdict = "efficiency"    // late writes get through: the lock avoids duplicate work but protects no data
	Fenced       Verdict = "fenced"        // safe with a resource that compares its tokens
	SameDatabase Verdict = "same-database" // the lock, or its replacement, is in the same database as the data, so a late write fails
)

// Words returns what a lock with this verdict does.
func (v Verdict) Words() string {
	switch v {
	case NotFit:
		return "breaks without a fault"
	case Efficiency:
		return "only avoids duplicate work"
	case Fenced:
		return "protects data in any store that checks the token"
	case SameDatabase:
		return "protects data in the same database"
	}
	return "not shown"
}

// rank orders verdicts by how much they allow. Fenced and SameDatabase allow different
// things and have the same rank.
func (v Verdict) rank() int {
	switch v {
	case Efficiency:
		return 1
	case Fenced, SameDatabase:
		return 2
	}
	return 0
}

// These columns decide a verdict. A violation in a breaking column counts against the lock.
// A lock only gets the verdict that it protects data if all needed columns were tested. Two
// other columns show whether two clients believe that they hold the lock, and when a dead
// holder's lock is free. They do not decide, because protected data survives both.
var (
	breaking = []string{fencing, timing, partition, failover, power}
	needed   = []string{fencing, partition, failover}
)

// judge gives the row its verdict, by the first of these rules that applies:
//
//  1. A run without a fault violated a property, except that a client may outlive its
//     lease while the service keeps its promise: not fit.
//  2. No run without a fault kept all promises: not shown.
//  3. A run with a fault accepted a late write, or had tokens that did not increase,
//     although the resource was the one that protects best: fit for efficiency only.
//  4. Each of the columns fencing, partition and failover has a conclusive run, and in
//     a run of fencing a late write was rejected, or nobody else was granted the lock:
//     fit for correctness. If the runs protected data in the lock's own database, the
//     data must live there. Otherwise the resource must be fenced, and tokens must have
//     increased in every run that could judge them.
//  5. Otherwise: not shown.
func (r *Row) judge() {
	r.Because, r.Decided = nil, nil
	r.Verdict = r.decide()
	r.Words = r.Verdict.Words()
}

func (r *Row) decide() Verdict {
	conclusive := false
	for _, t := range r.Cell(control).Trials {
		if t.count(Run.unprovoked) > 0 {
			r.addAnswer(t, AnyViolation)
			return NotFit
		}
		conclusive = conclusive || t.Conclusive() > t.count(Run.outlived)
	}
	if !conclusive {
		why := "no run without a fault kept all promises"
		for _, t := range r.Cell(control).Trials {
			if len(t.Runs) > 0 && len(t.Runs[0].Reasons) > 0 {
				why += ": " + reports.Printable(t.Runs[0].Reasons[0])
				break
			}
		}
		r.addReason("", why)
		return NotShown
	}
	broken := false
	for _, t := range r.decisiveTrials(breaking) {
		switch {
		case t.count(func(run Run) bool { return run.Stale == Accepted }) > 0:
			r.addAnswer(t, LateWrite)
			broken = true
		case t.count(func(run Run) bool { return run.violated(checker.Token) }) > 0:
			r.addAnswer(t, Tokens)
			broken = true
		}
	}
	if broken {
		return Efficiency
	}
	return r.decideCorrectness()
}

// decideCorrectness chooses between Fenced, SameDatabase and NotShown for a row that no run
// broke.
func (r *Row) decideCorrectness() Verdict {
	for _, column := range needed {
		tried := slices.ContainsFunc(r.Cell(column).Trials, func(t *Trial) bool { return t.Conclusive() > 0 })
		if !tried {
			r.addReason("", "no conclusive run for "+column)
		}
	}
	protected := func(run Run) bool { return run.Stale == Rejected || run.Stale == NoneOther }
	if !slices.ContainsFunc(r.Cell(fencing).Trials, func(t *Trial) bool { return t.count(protected) > 0 }) {
		r.addReason("", "no run shows what happens to a late write: none was sent")
	}
	if len(r.Because) > 0 {
		return NotShown
	}
	verdict := Fenced
	if databaseOf(r.Resource) != "" {
		verdict = SameDatabase
	} else if !r.tokensProtect() {
		r.addReason("", "no run broke the lock, but none shows that tokens protect the data")
		return NotShown
	}
	for _, t := range r.decisiveTrials(needed) {
		for _, q := range t.Asks {
			if t.Conclusive() > 0 && (q == LateWrite || q == Tokens && verdict == Fenced) {
				r.addAnswer(t, q)
			}
		}
	}
	return verdict
}

// tokensProtect reports whether late writes were rejected because of their tokens.
func (r *Row) tokensProtect() bool {
	return slices.ContainsFunc(r.Cell(fencing).Trials, func(t *Trial) bool {
		return t.count(func(run Run) bool { return run.Stale == Rejected && run.Properties[checker.Token] == checker.Held }) > 0
	})
}

// decisiveTrials returns the trials in the given columns, without those that used another
// resource than the row's.
func (r *Row) decisiveTrials(columns []string) []*Trial {
	var all []*Trial
	for _, column := range columns {
		for _, t := range r.Cell(column).Trials {
			if t.Resource == r.Resource {
				all = append(all, t)
			}
		}
	}
	return all
}

// addAnswer adds a trial's answer to the reasons.
func (r *Row) addAnswer(t *Trial, q Question) {
	var a Answer
	t.answer(q, &a)
	r.addReason(t.Scenario, fmt.Sprintf("%s: %s", t.Scenario, a.Text))
}

// addReason adds a reason, and the scenario that shows it, if there is one.
func (r *Row) addReason(scenario, why string) {
	if !slices.Contains(r.Because, why) {
		r.Because = append(r.Because, why)
	}
	if scenario != "" && !slices.Contains(r.Decided, scenario) {
		r.Decided = append(r.Decided, scenario)
	}
}
