package services

import (
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/services/replicas"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/scenarios"
)

// workStories returns the stories in which the queued work of request i meets request j, or the work of that one.
// In all other stories, queued work begins only when the requests have their answers.
func (p plan) workStories(i, j int) (all []story) {
	work, rival := p.Requests[i].Work, p.Requests[j]
	if work == nil {
		return nil
	}
	add := func(pair [2]int, step int, summary string, moves ...scenarios.Move) {
		all = append(all, story{theme: queuedWork, pair: pair, step: step, summary: summary, moves: moves})
	}
	first, other, run := send(replicas.Request, i, a), send(replicas.Request, j, b), move(replicas.Work, b)
	if slices.Contains(p.Backlogs, [2]int{i, j}) {
		add([2]int{i, j}, 0, "a second request before the queued work of the first", first, other)
	}
	// Work is held back while a request runs, or while other work does.
	withRequest, withWork := p.canRace(work, rival.Calls()), p.canRace(work, rival.Work)
	for n, c := range work {
		if isRepetition(work, n) || c.Polled && n+1 < len(work) { // a hold at the next call shows the same as one at the answer
			continue
		}
		hold, step := holding(first, c), len(p.Requests[i].Steps)+n
		summary := fmt.Sprintf("the work of %s held back at [%s]", c.Copy, c.Name)
		if withRequest[n] {
			add([2]int{i, j}, step, summary, hold, other)
		}
		if i == j && c.Copy == a && withWork[n] {
			add([2]int{i, i}, step, summary+" while the timer of B runs", hold, run)
		}
		if rival.Work != nil && withWork[n] {
			add([2]int{i, j}, step, summary+" while that of a second request runs", hold, other, run)
		}
	}
	// A request is held back while work runs: that of an earlier request, or its own.
	calls := rival.Calls()
	races := p.canRace(calls, work)
	for n, c := range calls {
		if isRepetition(calls, n) || !races[n] {
			continue
		}
		hold, summary := holding(send(replicas.Request, j, a), c), fmt.Sprintf("%s held back at [%s]", c.Copy, c.Name)
		if slices.Contains(rival.Follows[i], c) {
			add([2]int{j, i}, n, summary+" while earlier work runs", send(replicas.Request, i, b), hold, run)
		}
		if i == j && slices.ContainsFunc(calls[:n], changes) {
			add([2]int{j, j}, n, summary+" while its own work runs", hold, run)
		}
	}
	return all
}

// stretchOf returns the calls among which a story has its hold: the steps of its first request, or the queued work of
// that request. offset is the step of the first of them.
func (p plan) stretchOf(s story) (_ servicelog.Calls, offset int) {
	r := p.Requests[s.pair[0]]
	if s.step < len(r.Steps) {
		return r.Calls(), 0
	}
	return r.Work, len(r.Steps)
}
