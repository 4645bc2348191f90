package learn

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// This file tests the rules that no recording covers.

// answered returns the story of one request to a service, and a model that knows that request.
func answered(p Profile, reply Reply) (*Model, *Story) {
	m := New(&program.Config{Kind: servicelog.Service}, strings.Clone)
	m.Requests = []Profile{p}
	return m, &Story{Run: Run{Requests: []Request{{Request: servicelog.Request{Copy: First}, Reply: reply}}}}
}

func TestARefusalPromisesNothingIfAFaultHasInterruptedTheRequest(t *testing.T) {
	for interrupted, want := range map[bool]servicelog.Outcome{false: servicelog.Refused, true: servicelog.Unknown} {
		m, story := answered(Profile{}, Reply{Code: 409})
		story.Interrupted = interrupted
		if got := m.Log(story).Requests[0].Outcome; got != want {
			t.Errorf("with Interrupted = %v, the outcome is %v, want %v", interrupted, got, want)
		}
	}
}

// debit is a run whose requests have each sent one write, and got some bodies. Its data shows n debits.
func debit(n int, says fact.Says, bodies ...string) (run Run) {
	for i, body := range bodies {
		at := int64(10 * (i + 1))
		run.Requests = append(run.Requests, Request{Request: servicelog.Request{Copy: []string{First, Second}[i%2], Sent: at, Answered: at + 2, Ended: 99}, Reply: Reply{Code: 200, Body: body}})
		run.Calls = append(run.Calls, &servicelog.Call{Copy: run.Requests[i].Copy, Command: "UPDATE", Sent: at + 1, Answered: at + 1, Facts: servicelog.Facts{Does: fact.Writes, Says: fact.Positive}})
	}
	run.Calls.Last().Says = says
	run.Changes = slices.Repeat(normalize.Changes{{Table: "debits", New: contents.Row{"amount": "70"}}}, n)
	return run
}

func TestAnAnswerRefusesOnlyIfItsRequestHasNotWritten(t *testing.T) {
	const first, second, unusual = `{"ok": true, "n": 1}`, `{"ok": true, "n": 2}`, `{"ok": true, "note": "stale"}`
	m := New(&program.Config{Kind: servicelog.Service}, strings.Clone)
	once := debit(1, fact.Positive, first)
	m.Requests = []Profile{{Steps: []Step{{Call: m.Interpret(once.Calls)[0]}}}}
	m.learnNoise(once, debit(2, fact.Positive, first, second))
	m.update()
	for name, c := range map[string]struct {
		run       Run
		explained bool
	}{
		"in the other order":               {debit(2, fact.Positive, second, first), true},
		"one number for both":              {debit(2, fact.Positive, second, second), false},
		"an unusual answer without effect": {debit(1, fact.Zero, first, unusual), true},
		"one that hides a lost write":      {debit(1, fact.Positive, first, unusual), false},
		"a success without effect":         {debit(1, fact.Zero, first, second), false},
	} {
		if got := m.Log(&Story{Run: c.run}).Explained(); got != c.explained {
			t.Errorf("%s: explained is %v", name, got)
		}
	}
}

func TestAStoryWithoutOverlapOrFaultIsNoViolation(t *testing.T) {
	m := New(&program.Config{Kind: servicelog.Service}, strings.Clone)
	m.Requests = []Profile{{}}
	m.learnNoise(debit(1, fact.Positive, ""), debit(2, fact.Positive, "", ""))
	m.update()
	story := &Story{Run: debit(3, fact.Positive, "", ""), Judged: true}
	story.Requests[0].Ended = story.Requests[0].Answered
	if j, err := m.Judge(story); j.Harm() != nil || !strings.Contains(DifferenceIn(err), "debits has 3 added rows instead of 2") {
		t.Errorf("the harm is %v, and the doubt %v", j.Harm(), err)
	}
}
