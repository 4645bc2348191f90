package oracle

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// modelOf returns the model of a service with one request, which has the given serial runs.
func modelOf(t *testing.T, p learn.Profile, serial ...learn.Run) *learn.Model {
	t.Helper()
	m := learn.New(&program.Config{}, strings.Clone)
	m.Requests = []learn.Profile{p}
	for _, run := range serial {
		if err := m.Learn(learn.Repeat{Run: run}); err != nil {
			t.Fatal(err)
		}
	}
	return m
}

// debit returns a run with n debits in its data, and one writing request for each body. The last write gets the reply says.
func debit(n int, says fact.Says, bodies ...string) (run learn.Run) {
	for i, body := range bodies {
		at := int64(10 * (i + 1))
		name := []string{learn.First, learn.Second}[i%2]
		run.Requests = append(run.Requests, learn.Request{
			Request: servicelog.Request{Copy: name, Sent: at, Answered: at + 2, Ended: 99},
			Reply:   learn.Reply{Code: 200, Body: body},
		})
		run.Calls = append(run.Calls, &servicelog.Call{
			Copy: name, Command: "UPDATE", Role: servicelog.Writes, Sent: at + 1, Answered: at + 1,
			Facts: servicelog.Facts{Does: fact.Writes, Says: fact.Positive},
		})
	}
	run.Calls.Last().Says = says
	run.Changes = slices.Repeat(normalize.Changes{{Table: "debits", New: contents.Row{"amount": "70"}}}, n)
	return run
}

func TestARefusalPromisesNothingIfAFaultHasInterruptedTheRequest(t *testing.T) {
	refused := learn.Request{Request: servicelog.Request{Copy: learn.First}, Reply: learn.Reply{Code: 409}}
	for interrupted, want := range map[bool]servicelog.Outcome{false: servicelog.Refused, true: servicelog.Unknown} {
		story := &Story{Run: learn.Run{Requests: []learn.Request{refused}}, Interrupted: interrupted}
		if got := New(modelOf(t, learn.Profile{})).Log(story).Requests[0].Outcome; got != want {
			t.Errorf("with Interrupted = %v, the outcome is %v, want %v", interrupted, got, want)
		}
	}
}

func TestAnAnswerRefusesOnlyIfItsRequestHasNotWritten(t *testing.T) {
	const first, second, unusual = `{"ok": true, "n": 1}`, `{"ok": true, "n": 2}`, `{"ok": true, "note": "stale"}`
	once := debit(1, fact.Positive, first)
	profile := learn.Profile{Steps: []learn.Step{{Call: once.Calls[0]}}}
	o := New(modelOf(t, profile, once, debit(2, fact.Positive, first, second)))
	for name, c := range map[string]struct {
		run       learn.Run
		explained bool
	}{
		"in the other order":               {run: debit(2, fact.Positive, second, first), explained: true},
		"one number for both":              {run: debit(2, fact.Positive, second, second)},
		"an unusual answer without effect": {run: debit(1, fact.Zero, first, unusual), explained: true},
		"one that hides a lost write":      {run: debit(1, fact.Positive, first, unusual)},
		"a success without effect":         {run: debit(1, fact.Zero, first, second)},
	} {
		if got := o.Log(&Story{Run: c.run}).Explained(); got != c.explained {
			t.Errorf("%s: explained is %v", name, got)
		}
	}
}

func TestAStoryWithoutOverlapOrFaultIsNoViolation(t *testing.T) {
	m := modelOf(t, learn.Profile{}, debit(1, fact.Positive, ""), debit(2, fact.Positive, "", ""))
	story := &Story{Run: debit(3, fact.Positive, "", ""), Judged: true}
	story.Requests[0].Ended = story.Requests[0].Answered
	j, err := New(m).Judge(story)
	if j.Harm() != nil || !strings.Contains(learn.DifferenceIn(err), "debits has 3 added rows instead of 2") {
		t.Errorf("the harm is %v, and the error %v", j.Harm(), err)
	}
}
