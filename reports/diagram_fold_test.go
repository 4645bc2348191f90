package reports_test

import (
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/reports"
)

// polled is a story in which B asks in vain, before and after a fault.
func polled(attempts int) []history.Event {
	var s story
	s.op(1, 2, "A", history.Acquire, lease(1000))
	at := 3.0
	for range 2 {
		for range attempts {
			s.add(at, "B", history.Invoke, history.Acquire, nil)
			s.add(at+1, "B", history.Fail, history.Acquire, nil)
			at += 2
		}
		s.fault(at, "partition", "A")
		s.heal(at+1, "partition", "A")
		at += 2
	}
	return s.events
}

func TestRepeatedAttemptsFold(t *testing.T) {
	for attempts, want := range map[int]struct {
		text  string
		count int
	}{2: {" refused ", 4}, 18: {"18 acquires, all refused", 2}} {
		var b strings.Builder
		if err := reports.Diagram(&b, polled(attempts), nil, reports.Options{}); err != nil {
			t.Fatal(err)
		}
		if got := b.String(); strings.Count(got, want.text) != want.count || strings.Count(got, "\n") > 24 || strings.Contains(got, "operation") {
			t.Errorf("want %q %d times on one screen, and nothing left out:\n%s", want.text, want.count, got)
		}
	}
}

func TestRequestsFitTheScreenWithTheirAnswer(t *testing.T) {
	request := "DELETE FROM locks WHERE name = … \x1b[2J" + strings.Repeat(" AND a = b", 20)
	for _, ascii := range []bool{false, true} {
		var b strings.Builder
		o := reports.Options{Width: 60, ASCII: ascii, Diagnosis: &reports.Diagnosis{Wire: []reports.Exchange{{Time: ms(3.5), Client: "B", Request: request, Answer: "DELETE 1"}}}}
		if err := reports.Diagram(&b, polled(1), nil, o); err != nil {
			t.Fatal(err)
		}
		checkScreen(t, b.String(), 60, ascii)
		_, after, _ := strings.Cut(b.String(), "B: DELETE FROM locks")
		if line, rest, _ := strings.Cut(after, "\n"); !strings.HasSuffix(line, " DELETE 1") || !strings.Contains(strings.SplitN(rest, "\n", 2)[0], "refused") {
			t.Errorf("want the request and its answer before the refusal:\n%s", b.String())
		}
	}
}
