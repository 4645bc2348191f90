package explain

import (
	"cmp"
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/scenarios"
)

// windowSearch finds the race window of a story by binary search, moving the story's hold from call to call.
// For example, a request sends
//
//	0 SELECT user   1 SELECT balance   2 INSERT log   3 UPDATE balance
//
// and only the holds before calls 2 and 3 lose an update. Then call 1 opens the window, and call 3 closes it.
// In this file, a step is an index in calls.
type windowSearch struct {
	story  plan.Story
	calls  servicelog.Calls
	offset int // the plan.Story.Step of calls[0]
	// recall reports whether a story does the harm. ok is false if the story has not been played.
	recall func(plan.Story) (harmful, ok bool)
	// try reports whether a story does the harm, and plays it if need be. ok is false if no time is left.
	try func(plan.Story) (harmful, ok bool)
	// order returns a story's calls, sorted by when they took effect. It returns nil if the story has not been played.
	order func(plan.Story) []servicelog.Place
}

// found returns the step of the original hold.
func (w windowSearch) found() int { return w.story.Step - w.offset }

func (w windowSearch) hold() scenarios.At { return w.story.Moves[w.story.HoldIndex()].At }

// movedTo returns the story with its hold at another step. A fault that hits the held call moves too.
func (w windowSearch) movedTo(step int) plan.Story {
	to := w.calls[step]
	moved := w.story
	moved.Step = w.offset + step
	moved.Summary += ", moved to [" + to.Name + "]"
	moved.Moves = slices.Clone(moved.Moves)
	for i, m := range moved.Moves {
		if m.At != w.hold() || m.Client == learn.Second {
			continue
		}
		m.Client = learn.First
		if w.holdsAnswer(step) {
			moved.Moves[i] = move.AtAnswer(m, to)
		} else {
			moved.Moves[i] = move.AtCall(m, to)
		}
	}
	return moved
}

// holdsAnswer reports whether the hold at a step begins only after the call has had its effect.
func (w windowSearch) holdsAnswer(step int) bool {
	storyAimsAtAnswer := w.hold().From != "" && !w.calls[w.found()].Polled
	return storyAimsAtAnswer || w.calls[step].Polled
}

// window returns the calls that open and close the window, or nil if the time has run out.
func (w windowSearch) window() *servicelog.Window {
	first, ok := w.edge(-1)
	if !ok {
		return nil
	}
	// Try the held write or the end of its transaction first, because most windows close there.
	end := slices.Index(w.calls, w.calls.End(w.calls[w.found()]))
	last, ok := w.edge(len(w.calls), end+1, end)
	if !ok {
		return nil
	}
	if !w.holdsAnswer(first) {
		first--
	}
	if w.holdsAnswer(last) {
		last++
	}
	window := &servicelog.Window{}
	if first >= 0 {
		window.Opens = w.calls[first].Place()
	}
	if last < len(w.calls) {
		window.Closes = w.calls[last].Place()
	}
	return window
}

// edge moves the hold toward limit, which is -1 or len(calls), and returns the farthest step that still does the harm.
// It first uses the stories that were already played, then tries the guesses, and then bisects.
func (w windowSearch) edge(limit int, guesses ...int) (_ int, ok bool) {
	inside := w.found()
	outside := limit
	direction := cmp.Compare(limit, inside)
	for step := inside + direction; step != outside; step += direction {
		harmful, known := w.harmAt(step, w.recall)
		if !known {
			continue
		}
		if !harmful {
			outside = step
			break
		}
		inside = step
	}
	for inside+direction != outside {
		step := stepBetween(min(inside, outside), max(inside, outside), guesses)
		harmful, ok := w.harmAt(step, w.try)
		switch {
		case !ok:
			return 0, false
		case harmful:
			inside = step
		default:
			outside = step
		}
	}
	return inside, true
}

// harmAt asks whether a hold at a step does the harm. If the held call came out of turn, its story says nothing about
// that step, so harmAt asks about the next step.
func (w windowSearch) harmAt(step int, ask func(plan.Story) (harmful, ok bool)) (harmful, ok bool) {
	harmful, ok = ask(w.movedTo(step))
	if ok && step < w.found() && w.cameOutOfTurn(step) {
		return w.harmAt(step+1, ask)
	}
	return harmful, ok
}

// cameOutOfTurn reports whether the story that holds a step ran its calls in another order than w.calls.
// Only the calls up to and including step w.found() count, and only if they share a table or key with that step.
// The order varies if another thread sends the held call, as when a worker acknowledges a task that is already running.
func (w windowSearch) cameOutOfTurn(step int) bool {
	order := w.order(w.movedTo(step))
	held := slices.Index(order, w.calls[step].Place())
	for other, c := range w.calls[:w.found()+1] {
		sent := slices.Index(order, c.Place())
		bothWereSent := held >= 0 && sent >= 0
		usesRacedData := !c.Polled && c.Shares(w.calls[w.found()])
		changedPlaces := cmp.Compare(sent, held) != cmp.Compare(other, step)
		if bothWereSent && usesRacedData && changedPlaces {
			return true
		}
	}
	return false
}

// stepBetween returns the first guess between low and high, or else their middle.
func stepBetween(low, high int, guesses []int) int {
	for _, guess := range guesses {
		if low < guess && guess < high {
			return guess
		}
	}
	return (low + high) / 2
}
