package execute

import (
	"testing"

	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/traffic"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/scenarios"
)

func TestTwoPollsCannotGetOneItemBeforeTheHold(t *testing.T) {
	poll := &servicelog.Call{Command: "SELECT", Form: 1}
	pollOf := func(name string) *traffic.Call {
		c := &traffic.Call{Call: *poll}
		c.Copy = name
		return c
	}
	h := &firstHold{isFirst: holdAt(scenarios.Message{Command: "UPDATE"}), isSecond: holdAt(scenarios.Message{Command: "none"}), poll: poll}
	want := func(c *traffic.Call, held bool, when string) {
		t.Helper()
		if got := h.holds(c, false); got != held {
			t.Fatalf("%s, the hold of %s's %s is %v", when, c.Copy, c.Command, got)
		}
	}
	ofA := pollOf(a)
	ofB := pollOf(b)
	want(ofA, false, "at first")
	want(ofB, true, "while A's poll is open")
	ofA.Answered = 1
	want(ofB, false, "after A has found nothing")

	ofB.Answered = 2
	ofB.Polled = true
	ofA = pollOf(a)
	want(ofA, true, "after B has found the item")
	mark := &traffic.Call{Call: servicelog.Call{Copy: b, Command: "UPDATE", Form: 2}}
	want(mark, true, "at the place")
	want(ofA, false, "during the hold")
	want(mark, true, "during the hold")
}
