package checker

import (
	"fmt"
	"slices"
	"sync"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/holds"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
)

// Check judges a history. It never fails: any history that could be read gets a verdict,
// even if it is only Unknown, as it is if porcupine disagrees. Check may be called concurrently, but the history must not
// change during a call.
//
// The kind of lock is o.Model, or else what the clients declared in the history. Holds, Visualize
// and Shrink choose it in the same way. Check judges the outermost sections of a reentrant lock.
// The history of a whole program has verdicts only on Mutex, State and Liveness, and that of a service
// only on the last two.
func Check(h *history.History, o Options) *Report {
	if l := worklog.Read(h.Other); l != nil {
		return checkProgram(l, o)
	}
	if l := servicelog.Read(h.Other); l != nil {
		return checkService(l)
	}
	r := check(h, o.withSkew(0))
	if o.Skew > 0 {
		r.allowSkew(h, o)
	}
	return r
}

// check judges the history of a lock. Of its verdicts, only that on Mutex allows for o.Skew.
func check(h *history.History, o Options) *Report {
	h = nameLocks(h)
	r := checkWithout(h, o, nil)
	r.tripOnDispute(h)
	r.withdrawDisputed(h, o)
	return r
}

// checkWithout judges the history of a lock, but lets no property build on a disputed one.
func checkWithout(h *history.History, o Options, disputed []string) *Report {
	r := NewReport(h)
	run := o.read(h)
	if run.Shared() && run.Capabilities == nil && run.Stated == 0 {
		r.Properties = verdictsByModel(h, o, run.Kind)
		r.Grants = countGrants(h)
		r.insertState(checkState(h, o))
		return r
	}
	var seen census
	glances := holds.QuickCheck(run, seen.add)

	var state Property
	var stateDone sync.WaitGroup
	stateDone.Go(func() { state, _ = stateOf(h, o, &seen) })

	all := &results{Run: run, options: o, disputed: disputed}
	all.examine(glances)
	r.Grants = all.tested.Grants
	r.Properties = all.verdicts()
	r.Findings = append(all.notes.list(), observed(h)...)
	if !o.NoSecondOpinion {
		all.askPorcupine(r)
	}
	stateDone.Wait()
	r.insertState(state)
	return r
}

func (r *Report) insertState(state Property) {
	i := slices.IndexFunc(r.Properties, func(p Property) bool { return p.Name == Release })
	r.Properties = slices.Insert(r.Properties, i, state)
}

// NewReport returns a report without verdicts. It has the number of operations and the
// broken assumptions.
func NewReport(h *history.History) *Report {
	return &Report{Operations: len(h.Ops) - int(h.Broken[history.UnknownF]), Assumptions: assumptions(h)}
}

// assumptions lists the assumptions that the history breaks. The first finding of each
// code has the total count.
func assumptions(h *history.History) []Finding {
	var fs []Finding
	counted := map[history.Code]bool{}
	for _, a := range h.Assumptions {
		f := Finding{Code: string(a.Code), Why: fmt.Sprintf("%s: %s; %s", a.Place(), a.Why, a.Code.Recovery()), Events: []int64{a.Index}}
		if !counted[a.Code] {
			counted[a.Code] = true
			f.Count = int(h.Broken[a.Code])
		}
		fs = append(fs, f)
	}
	return fs
}
