package model

import (
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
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

func TestTheBodyCountsOnlyForASuccessfulRequestThatChangesNothing(t *testing.T) {
	for _, c := range []struct {
		reads bool
		code  int
		want  string
	}{{true, 200, "total=90"}, {true, 404, ""}, {false, 200, ""}} {
		m, story := answered(Profile{reads: c.reads}, Reply{Code: c.code, Body: `{"total": 90}`})
		if got := m.Log(story).Requests[0].Body; got != c.want {
			t.Errorf("%+v: the body that counts is %q", c, got)
		}
	}
}
