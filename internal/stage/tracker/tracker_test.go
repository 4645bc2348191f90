package tracker

import (
	"testing"

	"github.com/lockcheck/lockcheck/history"
)

func event(process string, t history.Type, f string) history.Event {
	return history.Event{Process: process, Type: t, F: f, Key: "k"}
}

func TestTrackerKnowsWhoHolds(t *testing.T) {
	steps := []struct {
		event   history.Event
		holder  string
		waiting string // for the clients A and B
	}{
		{event("A", history.Invoke, history.Acquire), "", "A"},
		{event("A", history.OK, history.Acquire), "A", ""},
		{event("B", history.Invoke, history.Acquire), "A", "B"},
		{event(history.Nemesis, history.Invoke, "pause"), "A", "B"},
		{event(history.Nemesis, history.OK, "pause"), "A", "B"},
		{event("B", history.OK, history.Acquire), "B", ""},
		{event(history.Resource, history.OK, history.Write), "B", ""},
		{event("B", history.Invoke, history.Release), "A", ""},
		{event("A", history.Info, history.Lost), "", ""},
		{event("B", history.OK, history.Release), "", ""},
	}
	var tr Tracker
	for i, s := range steps {
		tr.Observe(s.event)
		waiting := ""
		for _, c := range []string{"A", "B"} {
			if tr.Waiting[c] != "" {
				waiting += c
			}
		}
		if got := tr.Holder(""); got != s.holder || waiting != s.waiting {
			t.Errorf("after event %d: holder %q, waiting %q; want %+v", i, got, waiting, s)
		}
	}
}

func TestTheHolderIsTheOneThatTheEventWasOf(t *testing.T) {
	var tr Tracker
	for _, c := range []string{"A", "B"} {
		e := event(c, history.OK, history.Acquire)
		e.Key = "of-" + c
		tr.Observe(e)
	}
	for preferred, want := range map[string]string{"": "B", "A": "A", "B": "B", "C": "B"} {
		if got := tr.Holder(preferred); got != want {
			t.Errorf("holder, %q preferred, is %q; want %q", preferred, got, want)
		}
	}
}
