package explain

import (
	"fmt"
	"slices"
	"testing"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/scenarios"
)

// simulated returns the holds of a request with n reads, in which those from first to last give the harm. The
// finding was held at one of them. played counts the stories.
func simulated(n, first, found, last int) (h windowSearch, played *int) {
	for i := range n {
		h.calls = append(h.calls, &servicelog.Call{Server: "postgres", Command: "SELECT:a", Number: i + 1, Role: servicelog.Reads})
	}
	h.story = plan.Story{Theme: plan.Overtake, Step: found, Moves: []scenarios.Move{move.AtCall(move.Send(move.Request, 0, learn.First), h.calls[found]), move.Send(move.Request, 0, learn.Second)}}
	played = new(0)
	h.recall = func(plan.Story) (harmful, ok bool) { return false, false }
	h.order = func(plan.Story) []servicelog.Place { return placesOf(h.calls) }
	h.try = func(x plan.Story) (harmful, ok bool) {
		*played++
		step := x.Moves[0].At.Number - 1
		return first <= step && step <= last, true
	}
	return h, played
}

func edgesOf(w *servicelog.Window) string {
	if w == nil {
		return "none"
	}
	return fmt.Sprint(w.Opens.Number, " ", w.Closes.Number)
}

func TestEveryWindowIsFound(t *testing.T) {
	const n = 12
	for first := range n {
		for last := first; last < n; last++ {
			for found := first; found <= last; found++ {
				// The numbers count from 1, and 0 means that no call opens the window.
				if h, _ := simulated(n, first, found, last); edgesOf(h.window()) != fmt.Sprint(first, " ", last+1) {
					t.Fatalf("holds %d to %d, found at %d: got %s", first, last, found, edgesOf(h.window()))
				}
			}
		}
	}
}

func TestAWindowThatClosesWithTheHeldCallTakesFewStories(t *testing.T) {
	const n, most = 100, 8
	for last := range n {
		for first := 0; first <= last; first++ {
			if h, played := simulated(n, first, last, last); h.window() == nil || *played > most {
				t.Fatalf("holds %d to %d took %d stories", first, last, *played)
			}
		}
	}
}

func TestAWindowReusesTheStoriesThatWerePlayed(t *testing.T) {
	h, played := simulated(100, 41, 50, 60)
	h.recall = func(x plan.Story) (harmful, ok bool) {
		return 41 <= x.Step && x.Step <= 60, x.Step == 40 || x.Step == 41 || x.Step == 60 || x.Step == 61
	}
	if got := edgesOf(h.window()); got != "41 61" || *played != 0 {
		t.Errorf("got %s after %d stories", got, *played)
	}
}

// A worker's main process acknowledges a task while its child runs it, so the acknowledgement comes before the read
// in some runs, and after it in others. A hold does harm if it begins between the read and the write.
func TestACallOfAnotherThreadOpensNoWindow(t *testing.T) {
	ack := &servicelog.Call{Server: "redis", Command: "HDEL:unacked", Number: 1}
	lock := &servicelog.Call{Server: "redis", Command: "SET:lock", Number: 1}
	read := &servicelog.Call{Server: "postgres", Command: "SELECT:a", Number: 1}
	write := &servicelog.Call{Server: "postgres", Command: "UPDATE:a", Number: 1}
	early := servicelog.Calls{lock, ack, read, write}
	late := servicelog.Calls{lock, read, ack, write}
	ackLast := servicelog.Calls{lock, read, write, ack}
	// ackHeld is the order in the story that holds the acknowledgement, and played is the order in the other stories.
	for name, c := range map[string]struct{ serial, played, ackHeld servicelog.Calls }{
		"late in the serial run":                       {late, early, early},
		"late in the stories":                          {early, late, late},
		"late in the serial run, and passed when held": {late, early, ackLast},
		"late in the stories, and passed when held":    {early, late, ackLast},
		"always late, and passed when held":            {late, late, ackLast},
		"always early, and passed when held":           {early, early, ackLast},
	} {
		playedIn := func(x plan.Story) servicelog.Calls {
			if c.serial[x.Step] == ack {
				return c.ackHeld
			}
			return c.played
		}
		h := windowSearch{calls: c.serial}
		h.story = plan.Story{Theme: plan.QueuedWork, Step: 3, Moves: []scenarios.Move{move.AtCall(move.Send(move.Request, 0, learn.First), write)}}
		h.recall = func(plan.Story) (harmful, ok bool) { return false, false }
		h.try = func(x plan.Story) (harmful, ok bool) {
			played := playedIn(x)
			held := slices.Index(played, c.serial[x.Step])
			return slices.Index(played, read) < held && held <= slices.Index(played, write), true
		}
		h.order = func(x plan.Story) []servicelog.Place { return placesOf(playedIn(x)) }
		if w := h.window(); w == nil || w.Opens != read.Place() || w.Closes != write.Place() {
			t.Errorf("%s: got %+v", name, w)
		}
	}
}

func TestThereIsNoWindowWithoutTime(t *testing.T) {
	h, _ := simulated(10, 3, 5, 7)
	h.try = func(plan.Story) (harmful, ok bool) { return false, false }
	if got := edgesOf(h.window()); got != "none" {
		t.Errorf("got %s", got)
	}
}

func TestALostAnswerComesAfterItsCall(t *testing.T) {
	h, _ := simulated(10, 3, 4, 5)
	h.story.Moves = []scenarios.Move{move.AtAnswer(move.Send(move.Request, 0, learn.First), h.calls[4]), move.AtAnswer(move.New(move.Reset, learn.First), h.calls[4])}
	if moved := h.movedTo(7).Moves; moved[1].At != moved[0].At || moved[0].At.From == "" || moved[0].At.Number != 8 {
		t.Errorf("the moves are %v", moved)
	}
	if got := edgesOf(h.window()); got != "4 7" {
		t.Errorf("got %s", got)
	}
}
