package oracle

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
)

// Log returns the log of s so far: its normalized answers and data, and the serial runs to compare them with.
func (o *Oracle) Log(s *Story) *servicelog.Log {
	l, _ := o.compile(s)
	return l
}

// compileAll normalizes s into a log. excused has the rows that are left out of the comparison, by reason.
func (o *Oracle) compileAll(s *Story) (l *servicelog.Log, excused map[string][]servicelog.Row) {
	m := o.model
	l = &servicelog.Log{
		Model:       m.Specification(s.Order()),
		Calls:       m.Interpret(s.Calls),
		Incidents:   slices.Clone(s.Incidents),
		Invariant:   s.Invariant,
		StillQueued: s.StillQueued,
	}
	run := m.Answers.Read(s.Run)
	if !s.Interrupted {
		o.revokeRefusals(run.Requests, l.Calls)
	}
	isNotDone := func(r learn.Request) bool { return r.Outcome != servicelog.Done }
	view := m.Serials.ViewOf(run, normalize.Disturbance{
		Failures: l.Fault() != "" || slices.ContainsFunc(run.Requests, isNotDone),
		IsLeased: m.Unreleased(s.Calls),
	})
	for i, r := range run.Requests {
		r.Answer = view.Answers[i]
		r.Ended = max(r.Ended, r.Sent)
		l.Requests = append(l.Requests, r.Request)
	}
	l.Rows = view.Rows
	for i, serial := range l.Serial {
		l.Serial[i] = m.Serials.Fit(serial, l.Rows)
	}
	if s.Judged {
		l.Read = &worklog.Check{}
	}
	if s.TriedLater {
		l.Recovery = &worklog.Check{Failure: s.Stuck}
	}
	o.rules.compile(o, s, l)
	return l, view.Excused
}

// revokeRefusals counts a request with an unusual body as done if it has made all its writes.
// Otherwise a body such as {"ok": true, "note": "stale"} would pass as a refusal, and hide a lost update.
func (o *Oracle) revokeRefusals(requests []learn.Request, calls servicelog.Calls) {
	for i, r := range requests {
		if !o.model.Answers.IsUnusual(r) || sharesCopy(r, requests) {
			continue
		}
		profile := o.model.Requests[r.Index]
		writes := len(profile.Calls().With(servicelog.Writes)) > 0
		if writes && profile.IsCompletedBy(calls.During(r.Request)) {
			requests[i].Answer = o.model.Answers.ByStatus(r.Reply)
		}
	}
}

// sharesCopy reports whether another request overlaps r on the same copy. Their calls cannot be told apart then.
func sharesCopy(r learn.Request, all []learn.Request) bool {
	return slices.ContainsFunc(all, func(other learn.Request) bool {
		overlaps := other.Sent < r.Answered && r.Sent < other.Answered
		return other.Sent != r.Sent && other.Copy == r.Copy && overlaps
	})
}

// markUnfinished notes in l whether a fault has kept the first request from making all its writes.
func (o *Oracle) markUnfinished(s *Story, l *servicelog.Log) {
	first := &l.Requests[0]
	if !s.Interrupted || (l.Fault() == servicelog.Delay && first.Outcome == servicelog.Done) {
		return
	}
	if first.Outcome == servicelog.Refused { // the request cannot know whether its failed call had an effect
		first.Outcome = servicelog.Unknown
	}
	calls := l.Calls.Of(learn.First)
	alone := o.model.Requests[first.Index].Calls().Of(learn.First)
	// Check the releases too, because a release can write data, as when it sets a status from "running" to "done".
	isMissedWrite := func(release *servicelog.Call) bool {
		made := slices.ContainsFunc(calls, func(c *servicelog.Call) bool { return release.Resembles(c) && c.Answered != 0 })
		return !made && o.model.Traces.ChangesDataFrom(first.Index, release)
	}
	first.Unfinished = !learn.Covers(calls, alone) || slices.ContainsFunc(alone.With(servicelog.Unlocks), isMissedWrite)
}
