package oracle

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// compileScheduler replaces the rows of l with the effects that have occurred more often than the story had ticks.
func (o *Oracle) compileScheduler(s *Story, l *servicelog.Log) {
	// After a fault, a new leader with its own timer may tick at once, so one extra tick is allowed.
	// Copies that lock, read or poll for each tick agree on the ticks, and get no such allowance.
	spare := 0
	steps := o.model.Steps()
	if l.Fault() != "" && len(steps.With(servicelog.Locks, servicelog.Reads)) == 0 && !steps[0].Polled {
		spare = 1
	}
	one := servicelog.Serial{Order: []int{0}, Answers: []servicelog.Answer{{Outcome: servicelog.Done}}}
	one.Rows, l.Rows = o.model.Ticks.Rows(s.Changes, s.Span, spare)
	l.Serial = slices.Concat(l.Serial, []servicelog.Serial{one})
}

// reviewScheduler makes a story inconclusive if a single copy ticks too often, or if a harmless story has left its plan.
func (o *Oracle) reviewScheduler(s *Story, j *Judgement) error {
	if s.Alone && j.Rows != nil {
		j.withdrawChecks()
		return learn.Inconclusive("the ticks of one replica are not regular: %s", servicelog.Compare(j.Serial[1].Rows, j.Rows)[0])
	}
	return o.reviewDaemon(s, j)
}
