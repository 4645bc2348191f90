package servicelog

import (
	"slices"
	"testing"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
)

func debits(n int, token int64) []Row {
	rows := slices.Repeat([]Row{{Table: "debits", Change: Added, Values: map[string]string{"amount": "70"}}}, n)
	if token > 0 {
		rows = append(rows, Row{Table: "accounts", Change: Changed, Counters: map[string]int64{"token": token}, Spare: true})
	}
	return rows
}

// wallet has money for one debit. Its second request reads the balance.
var wallet = Model{Titles: []string{"debit", "balance"}, Serial: []Serial{
	{},
	{Order: []int{0}, Answers: []Answer{{Outcome: Done}}, Rows: debits(1, 2)},
	{Order: []int{0, 0}, Answers: []Answer{{Outcome: Done}, {Outcome: Refused}}, Rows: debits(1, 2)},
	{Order: []int{1}, Answers: []Answer{{Outcome: Done, Body: "100"}}, Rows: nil},
	{Order: []int{1, 0}, Answers: []Answer{{Outcome: Done, Body: "100"}, {Outcome: Done}}, Rows: debits(1, 2)},
	{Order: []int{0, 1}, Answers: []Answer{{Outcome: Done}, {Outcome: Done, Body: "30"}}, Rows: debits(1, 2)},
}}

func TestSerialRunsExplainAStory(t *testing.T) {
	debit := func(o Outcome) Request { return Request{Answer: Answer{Outcome: o}, Sent: 1, Ended: 5} }
	read := func(body string, sent int64) Request {
		return Request{Index: 1, Answer: Answer{Outcome: Done, Body: body}, Sent: sent, Ended: 9}
	}
	for name, c := range map[string]struct {
		first, second Request
		rows          []Row
		want          bool
	}{
		"the other order":           {debit(Refused), debit(Done), debits(1, 2), true},
		"two successes, one effect": {debit(Done), debit(Done), debits(1, 2), false},
		"a refusal with an effect":  {debit(Done), debit(Refused), debits(2, 2), false},
		"a success without one":     {debit(Done), debit(Refused), nil, false},
		"two refusals":              {debit(Refused), debit(Refused), debits(0, 3), true},
		"an error with its effect":  {debit(Unknown), debit(Refused), debits(1, 2), true},
		"errors excuse no damage":   {debit(Unknown), debit(Unknown), debits(2, 2), false},
		"a token that is ahead":     {debit(Done), debit(Refused), debits(1, 3), true},
		"a token that is behind":    {debit(Done), debit(Refused), debits(1, 1), false},
		"a read beside the debit":   {debit(Done), read("100", 2), debits(1, 2), true},
		"a stale read after it":     {debit(Done), read("100", 6), debits(1, 2), false},
	} {
		l := &Log{Model: wallet, Requests: []Request{c.first, c.second}, Rows: c.rows}
		if l.Explained() != c.want {
			t.Errorf("%s: explained is %t", name, !c.want)
		}
	}
}

// Two debits that are only queued both succeed, and the worker then makes one. Each run keeps its own answers.
func TestARunWithDeferredWorkExplainsOnlyItsOwnAnswers(t *testing.T) {
	done, refused := Answer{Outcome: Done}, Answer{Outcome: Refused}
	m := Model{Titles: []string{"debit"}, Serial: []Serial{
		{},
		{Order: []int{0}, Answers: []Answer{done}, Rows: debits(1, 0)},
		{Order: []int{0, 0}, Answers: []Answer{done, refused}, Rows: debits(1, 0)},
		{Order: []int{0, 0}, Answers: []Answer{done, done}, Rows: debits(1, 0), Deferred: 2},
		{Order: []int{0, 0, 0}, Answers: []Answer{done, refused, done}, Rows: debits(2, 0)},
	}}
	for _, c := range []struct {
		answers []Answer
		debits  int
		want    bool
	}{{[]Answer{done, done}, 1, true}, {[]Answer{done, refused, done}, 2, true}, {[]Answer{done, done, done}, 2, false}} {
		l := &Log{Model: m, Rows: debits(c.debits, 0)}
		for _, a := range c.answers {
			l.Requests = append(l.Requests, Request{Answer: a, Sent: 1, Ended: 5})
		}
		if l.Explained() != c.want {
			t.Errorf("%v with %d debits: explained is %t", c.answers, c.debits, !c.want)
		}
	}
}

func TestADamagedHistoryHasNoData(t *testing.T) {
	for request, whole := range map[string]bool{`{"request": 1}`: true, `{"request": 2}`: false, `{"sent": 5}`: false, `[]`: false} {
		var events []history.Event
		for _, e := range [][2]string{{BeginEvent}, {modelEvent, string(record.Encode(wallet))}, {requestEvent, "{}"}, {requestEvent, request}, {dataEvent, "[]"}} {
			events = append(events, history.Event{Process: history.Harness, F: e[0], Value: []byte(e[1])})
		}
		if got := Read(events).Read != nil; got != whole {
			t.Errorf("with the request %s, having data is %t", request, got)
		}
	}
}
