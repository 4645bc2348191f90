package checker

import (
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/history"
)

// This file says what remains of a report if porcupine contradicts the exact checker.

// disputeWhy is the Why of a property on which the two checkers disagree.
const disputeWhy = "porcupine disagrees with lockcheck's own checker. That is a bug of lockcheck, and says nothing about the lock. " +
	"Please report it at https://github.com/lockcheck/lockcheck/issues, with the history, your command and the output of `lockcheck version`"

// Disputed reports whether porcupine has contradicted the exact checker. The verdict is then Unknown.
func (p *Property) Disputed() bool { return p.Second != nil && p.Second.Outcome == Disagrees }

// withdrawDisputed makes each disputed property Unknown, and each violation that rests on one.
func (r *Report) withdrawDisputed(h *history.History, o Options) {
	var disputed []string
	for i := range r.Properties {
		if p := &r.Properties[i]; p.Disputed() {
			disputed = append(disputed, p.Name)
			*p = Property{Name: p.Name, Convention: p.Convention, Verdict: Unknown, Why: disputeWhy, Second: p.Second}
		}
	}
	if disputed == nil {
		return
	}
	o.NoSecondOpinion = true
	without := checkWithout(h, o, disputed)
	for i := range r.Properties {
		p := &r.Properties[i]
		if p.Verdict != Violated {
			continue
		}
		if slices.Contains(disputed, p.FollowsFrom) || without.Property(p.Name).Verdict != Violated {
			why := fmt.Sprintf("its verdict depends on %s, which a bug of lockcheck leaves unknown", disputed[0])
			*p = Property{Name: p.Name, Convention: p.Convention, Verdict: Unknown, Why: why}
		}
	}
}
