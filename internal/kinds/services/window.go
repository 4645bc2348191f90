package services

import (
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/scenarios"
)

// holds measures the window of a story, by moving the hold of its first request from call to call. A step is an index in calls.
type holds struct {
	story
	calls  servicelog.Calls
	offset int // of calls among all those of the request
	// harms plays a story, or recalls it, and reports whether it gives the harm. ok is false if there is no time for it.
	harms func(story) (harmful, ok bool)
	// known is harms for the stories that need not be played.
	known func(story) (harmful, ok bool)
}

// movedTo returns the story with its hold at another step. A fault that hits the held call moves with it.
func (h holds) movedTo(step int) story {
	from, to := h.moves[h.holdIndex()].At, h.calls[step]
	moved := h.story
	moved.step, moved.moves, moved.summary = h.offset+step, slices.Clone(h.moves), h.summary+", moved to ["+to.Name+"]"
	for i, m := range moved.moves {
		if m.At != from || m.Client == b {
			continue
		}
		if m.Client = a; h.isAtAnswer(step) {
			moved.moves[i] = atAnswer(m, to)
		} else {
			moved.moves[i] = at(m, to)
		}
	}
	return moved
}

// isAtAnswer reports whether the hold at a step comes only after that call has had its effect.
func (h holds) isAtAnswer(step int) bool {
	return h.calls[step].Polled || h.moves[h.holdIndex()].At.From != "" && !h.calls[h.step].Polled
}

// window finds the first and the last hold that give the harm of the story. It returns nil if there is no time for that.
func (h holds) window() *servicelog.Window {
	first, ok := h.edge(-1)
	if !ok {
		return nil
	}
	// Most windows close with the held write, or with the end of its transaction.
	end := slices.Index(h.calls, h.calls.End(h.calls[h.step]))
	last, ok := h.edge(len(h.calls), end+1, end)
	if !ok {
		return nil
	}
	if !h.isAtAnswer(first) {
		first--
	}
	if h.isAtAnswer(last) {
		last++
	}
	w := &servicelog.Window{}
	if first >= 0 {
		w.Opens = h.calls[first].Place()
	}
	if last < len(h.calls) {
		w.Closes = h.calls[last].Place()
	}
	return w
}

// edge moves the hold toward limit, which is -1 or len(calls), and returns the farthest step that still gives the harm.
// It first uses the stories that were already played, then tries the guesses, and then bisects.
func (h holds) edge(limit int, guesses ...int) (_ int, ok bool) {
	inside, outside := h.step, limit
	direction := min(max(limit-inside, -1), 1)
	for step := inside + direction; step != outside; step += direction {
		if harmful, known := h.known(h.movedTo(step)); known && !harmful {
			outside = step
			break
		} else if known {
			inside = step
		}
	}
	for inside+direction != outside {
		step := (inside + outside) / 2
		if i := slices.IndexFunc(guesses, func(guess int) bool { return min(inside, outside) < guess && guess < max(inside, outside) }); i >= 0 {
			step = guesses[i]
		}
		harmful, ok := h.harms(h.movedTo(step))
		if !ok {
			return 0, false
		} else if harmful {
			inside = step
		} else {
			outside = step
		}
	}
	return inside, true
}

// keyOf is equal for stories with the same moves.
func keyOf(moves []scenarios.Move) string { return fmt.Sprintf("%#v", moves) }
