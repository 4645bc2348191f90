package learn

import (
	"testing"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

func TestByStatus(t *testing.T) {
	m := newService()
	m.config.Refused = "sold out|^503$"
	for _, c := range []struct {
		reply   Reply
		outcome servicelog.Outcome
		status  string
	}{
		{reply: Reply{Code: 201}, outcome: servicelog.Done, status: "201"},
		{reply: Reply{Code: 409, Body: "sold out"}, outcome: servicelog.Refused, status: "409"},
		{reply: Reply{Code: 401, Usual: true}, outcome: servicelog.Done, status: "401"},
		{reply: Reply{Code: 408}, outcome: servicelog.Unknown, status: "408"},
		{reply: Reply{Code: 500}, outcome: servicelog.Unknown, status: "500"},
		{reply: Reply{Code: 503}, outcome: servicelog.Refused, status: "503 (refused)"},
		{reply: Reply{Code: 200, Body: "sold out"}, outcome: servicelog.Refused, status: "200 (refused)"},
		{reply: Reply{Code: -1}, outcome: servicelog.Unknown, status: "no answer"},
		{reply: Reply{Exit: "exit status 1"}, outcome: servicelog.Unknown, status: "exit status 1"},
		{reply: Reply{}, outcome: servicelog.Done, status: Succeeded},
	} {
		if got := m.Answers.ByStatus(c.reply); got.Outcome != c.outcome || got.Status != c.status {
			t.Errorf("%+v: got %v with the status %q", c.reply, got.Outcome, got.Status)
		}
	}
}

func TestFailsAlone(t *testing.T) {
	for body, want := range map[string]bool{
		`{"ok": true}`:                     false,
		`{"ok": false}`:                    true,
		`{"errors": []}`:                   false,
		`{"data": null, "errors": ["no"]}`: true,
	} {
		if got := newService().Answers.FailsAlone(Request{Reply: Reply{Code: 200, Body: body}}); got != want {
			t.Errorf("%s: got %v", body, got)
		}
	}
}
