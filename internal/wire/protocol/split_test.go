package protocol

import (
	"testing"
)

// joined merges the turns that follow each other in one direction.
func (c conversation) joined() (whole conversation) {
	for _, turn := range c {
		if n := len(whole); n > 0 && whole[n-1].request == turn.request {
			whole[n-1].data += turn.data
		} else {
			whole = append(whole, turn)
		}
	}
	return whole
}

// split cuts c into turns of the sizes that next returns.
func (c conversation) split(next func() int) (pieces conversation) {
	for _, t := range c.joined() {
		for t.data != "" {
			n := min(next(), len(t.data))
			pieces, t.data = append(pieces, turn{t.request, t.data[:n]}), t.data[n:]
		}
	}
	return pieces
}

func sameMessages(t reporter, got, want []Message) {
	for i := range min(len(got), len(want)) {
		if got[i] != want[i] {
			t.Fatalf("message %d is %+v, want %+v", i, got[i], want[i])
		}
	}
	if len(got) != len(want) {
		t.Fatalf("got %d messages, want %d", len(got), len(want))
	}
}

// checkSplit compares c in the largest turns with c in turns of the sizes that next returns.
func checkSplit(t reporter, c conversation, next func() int) {
	want, wantOutcome := c.joined().decode(t)
	got, outcome := c.split(next).decode(t)
	if sameMessages(t, got, want); outcome != wantOutcome {
		t.Fatalf("the outcome is %q, want %q", outcome, wantOutcome)
	}
}

func TestSingleBytesGiveTheSameMessages(t *testing.T) {
	for _, c := range conversations(t, "*") {
		checkSplit(t, c, func() int { return 1 })
	}
}
