// Package judge turns the verdicts of stories into the result of a test. It decides which violations need a repeat,
// merges equal findings, and counts what was covered. Package oracle judges the single story.
package judge

import (
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/reports"
)

// LogOf returns the log of a run.
func LogOf(r *reports.Run) *servicelog.Log { return servicelog.Read(r.History.Other) }

// IsViolation reports whether a trial has ended with a violation that counts.
func IsViolation(t *explore.Trial) bool {
	return t.Fate == explore.Failed && t.Run.Status == reports.Violation
}

// Assess tells the search whether to repeat a trial, and whether to stop. missed means that the story did not happen as planned.
func (t *Tally) Assess(trial *explore.Trial, r plan.Round, s plan.Story, missed bool) {
	status := trial.Run.Status
	trial.Doubts = 0
	trial.Needs = 0
	trial.Certain = true
	switch {
	case trial.Fresh:
		t.lastRepeat = trial.Run
	case missed && status == reports.Inconclusive && s.Theme != plan.InTurn:
		trial.Symptom = ""
		trial.Doubts = explore.ProvedLittle
	case !status.Conclusive():
		trial.Fatal = true
	case status == reports.Violation:
		t.assessViolation(trial, s)
	}
	if r.HasRoutes() { // a story without a verdict ends only its own round, and is no finding
		trial.Fatal = false
		if !status.Conclusive() {
			trial.Symptom = ""
		}
	}
}

func (t *Tally) assessViolation(trial *explore.Trial, s plan.Story) {
	log := LogOf(trial.Run)
	switch {
	case log.Had(servicelog.LeaseEndedEarly), t.rules.mayBeTiming(log), usesBroker(log), mayBeChance(log):
		requireRepeat(trial)
	case log.Broken() && log.Explained(): // a failed invariant counts in any case, and the repeats only measure its rate
		trial.Certain = false
	case trial.Run.Harm().Kind != servicelog.Error:
	case t.rules.findsWork, s.Extra && log.Failure().Rejected == nil: // an earlier story may have left an item or a dead connection
		requireRepeat(trial)
	}
}

// requireRepeat lets a violation count only if it happens again.
func requireRepeat(trial *explore.Trial) {
	trial.Certain = false
	trial.Needs = explore.Never
}

// mayBeTimer reports whether a story differs only in tables that no serial run changes. A timer may have written them.
func mayBeTimer(l *servicelog.Log) bool {
	without := *l
	without.Rows = slices.DeleteFunc(slices.Clone(l.Rows), func(r servicelog.Row) bool { return !l.Touches(r.Table) })
	return len(without.Rows) < len(l.Rows) && without.Explained() && !l.Broken()
}

// mayBeLateTicks reports whether a scheduler had too many effects, although no two rows name the same tick.
// A slow machine may have delayed earlier ticks into the story.
func mayBeLateTicks(l *servicelog.Log) bool {
	namesTick := func(r servicelog.Row) bool { return r.Change != servicelog.Changed && len(r.Values) > 0 }
	return len(l.Rows) > 0 && !l.Broken() && !slices.ContainsFunc(l.Rows, namesTick)
}

// usesBroker reports whether a story has a companion and a server that lockcheck cannot restore. That server may have
// delivered a message from an earlier story.
func usesBroker(l *servicelog.Log) bool {
	return l.Calls.Companions() != nil && slices.ContainsFunc(l.Calls, func(c *servicelog.Call) bool { return c.Protocol == "" })
}

// mayBeChance reports whether a story differs from a serial run only in generated values.
func mayBeChance(l *servicelog.Log) bool {
	if l.Read == nil || l.Broken() || l.Explained() {
		return false
	}
	nearest, answersFit := l.Nearest()
	repeatsValue := func(r servicelog.Request) bool { return strings.Contains(r.Body, servicelog.Varies+"[repeated]") }
	if !answersFit && !slices.ContainsFunc(l.Requests, repeatsValue) {
		return false
	}
	isCertain := func(d servicelog.Difference) bool { return !d.MayBeChance() }
	return !slices.ContainsFunc(servicelog.Compare(nearest.Rows, l.Rows), isCertain)
}
