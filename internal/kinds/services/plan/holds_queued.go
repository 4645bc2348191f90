package plan

import (
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/scenarios"
)

// This file chooses the holds that let a service's queued work overlap with requests, or with other work.
// In all other stories, queued work begins only when the requests have their answers.

var runWork = move.New(move.Work, b)

// workStories returns the stories in which the queued work of request i races with request j, or with the work of j.
func workStories(p *Plan, i, j int) (all []Story) {
	if p.Requests[i].Work == nil {
		return nil
	}
	if pair := [2]int{i, j}; slices.Contains(p.Backlogs, pair) {
		const summary = "a second request before the queued work of the first"
		all = append(all, workStory(pair, 0, summary, requestTo(a, i), requestTo(b, j)))
	}
	return slices.Concat(all, heldWork(p, i, j), heldRequest(p, i, j))
}

func workStory(pair [2]int, step int, summary string, moves ...scenarios.Move) Story {
	return Story{Theme: QueuedWork, Pair: pair, Step: step, Summary: summary, Moves: moves}
}

// heldWork holds back the work of request i while request j runs, or while other work does.
func heldWork(p *Plan, i, j int) (all []Story) {
	pair := [2]int{i, j}
	work := p.Requests[i].Work
	rival := p.Requests[j]
	racesWithRequest := p.canRace(overlap{calls: work, rivals: rival.Calls()})
	racesWithWork := p.canRace(overlap{calls: work, rivals: rival.Work})
	for n, c := range work {
		isLikeNextHold := c.Polled && n+1 < len(work) // a poll is held at its answer, just before the next call
		if isInsideLoop(work, n) || isLikeNextHold {
			continue
		}
		held := move.Holding(requestTo(a, i), c)
		step := len(p.Requests[i].Steps) + n
		summary := fmt.Sprintf("the work of %s delayed at [%s]", c.Copy, c.Name)
		if racesWithRequest[n] {
			all = append(all, workStory(pair, step, summary, held, requestTo(b, j)))
		}
		if racesWithWork[n] && i == j && c.Copy == a {
			all = append(all, workStory(pair, step, summary+" while the timer of B runs", held, runWork))
		}
		if racesWithWork[n] && rival.Work != nil {
			all = append(all, workStory(pair, step, summary+" while that of a second request runs", held, requestTo(b, j), runWork))
		}
	}
	return all
}

// heldRequest holds back request j while the work of request i runs.
func heldRequest(p *Plan, i, j int) (all []Story) {
	pair := [2]int{j, i}
	calls := p.Requests[j].Calls()
	races := p.canRace(overlap{calls: calls, rivals: p.Requests[i].Work})
	for n, c := range calls {
		if isInsideLoop(calls, n) || !races[n] {
			continue
		}
		held := move.Holding(requestTo(a, j), c)
		summary := fmt.Sprintf("%s delayed at [%s]", c.Copy, c.Name)
		if slices.Contains(p.Requests[j].Follows[i], c) {
			all = append(all, workStory(pair, n, summary+" while earlier work runs", requestTo(b, i), held, runWork))
		}
		if i == j && slices.ContainsFunc(calls[:n], changes) {
			all = append(all, workStory(pair, n, summary+" while its own work runs", held, runWork))
		}
	}
	return all
}
