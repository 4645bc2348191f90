package worklog

import (
	"errors"
	"reflect"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
)

// Times in these tests are seconds.
const s = int64(time.Second)

func work(name string, from, to int64) Stretch {
	return Stretch{Copy: name, First: from * s, From: from * s, To: to * s}
}

func hitA(kind string, from, to int64) *Fault {
	return &Fault{Kind: kind, On: "A", From: from * s, To: to * s}
}

func TestReadJoinsTheEventsOfAProgram(t *testing.T) {
	note := func(at int64, f, client, failure string, value any) history.Event {
		return history.Event{Time: at, Process: history.Harness, F: f, Client: client, Error: failure, Value: record.Encode(value)}
	}
	nemesis := func(at int64, typ history.Type, f string) history.Event {
		return history.Event{Time: at, Process: history.Nemesis, Type: typ, F: f, Value: []byte(`{"fault":"pause","on":["A"]}`)}
	}
	requests := []Request{{Copy: "B", Name: "GET k"}, {Copy: "A", Name: "GET k"}, {Copy: "A", Name: "DEL k", HeldUntil: 7}}
	events := []history.Event{
		note(1, ProgramEvent, "", "", Program{Once: true}), note(2, LaunchEvent, "A", "", nil), note(3, LaunchEvent, "B", "", nil),
		nemesis(4, history.Invoke, Freeze), nemesis(5, history.OK, Freeze), nemesis(6, history.Info, history.Heal), nemesis(7, history.Info, Freeze),
		note(8, ExitEvent, "A", "status 1", nil), note(9, LaunchEvent, "A", "", nil), note(10, ExitEvent, "A", "", nil),
		note(11, WorkEvent, "", "", work("B", 2, 3)), note(12, WorkEvent, "", "", work("A", 1, 2)), note(13, WorkEvent, "", "", "unreadable"),
		note(14, EndingEvent, "", "", nil), note(15, InvariantEvent, "", "twice", nil), note(16, RequestsEvent, "", "", requests),
	}
	want := &Log{
		Program: Program{Once: true}, Executions: []Execution{{"A", 2, 8, "status 1"}, {"B", 3, history.Never, ""}, {"A", 9, 10, ""}},
		Stretches: []Stretch{work("A", 1, 2), work("B", 2, 3)}, Requests: requests,
		Fault: &Fault{Freeze, "A", 4, 6}, Invariant: &Check{Time: 15, Failure: "twice"}, Ending: 14, End: 16,
	}
	if l := Read(events); !reflect.DeepEqual(l, want) {
		t.Errorf("got  %+v\nwant %+v", l, want)
	}
	if got := want.Situation(); got != "A paused at request 2 [DEL k]" {
		t.Errorf("the situation is %q", got)
	}
	if l := Read(events[1:]); l != nil {
		t.Errorf("a history without a program gives %+v", l)
	}
	if l := Read(append(events[:4], nemesis(5, history.Fail, Freeze))); l.Fault != nil {
		t.Errorf("a failed injection gives %+v", l.Fault)
	}
}

func TestAnOverlapCountsOnceTheCopyCouldHaveStopped(t *testing.T) {
	// The lease is 10 s, so a copy has 5 s to notice a loss, and 1 s to stop. A works until 30.
	for name, c := range map[string]struct {
		fault          *Fault
		second, blamed int64 // when B begins to work, and from when that counts
	}{
		"no fault":                    {nil, 3, 3},
		"fault afterwards":            {hitA(Cut, 4, 20), 3, 3},
		"cut":                         {hitA(Cut, 2, 20), 12, 13},
		"sigterm":                     {hitA(Terminate, 2, 2), 3, 4},
		"kill-main":                   {hitA(KillMain, 2, 2), 3, 7},
		"long after a reset":          {hitA(Reset, 2, 2), 12, 13},
		"freeze":                      {hitA(Freeze, 2, 20), 12, 25},
		"overtaken within the lease":  {hitA(Overtaking, 2, 20), 7, 7},
		"overtaken as the lease ends": {hitA(Overtaking, 2, 20), 8, 9},
	} {
		l := &Log{Program: Program{Lease: 10 * time.Second, Leased: true}, Fault: c.fault, End: 60 * s}
		l.Executions, l.Stretches = []Execution{{Copy: "A"}}, []Stretch{work("A", 0, 30), work("B", c.second, 40), work("B", 35, 50)}
		if all := l.Overlaps(); len(all) != 1 || all[0].Blamed != c.blamed*s || all[0].To != 30*s {
			t.Errorf("%s: %+v, want one overlap that counts from %d s to 30 s", name, all, c.blamed)
		}
	}
}

func TestTakeover(t *testing.T) {
	worked := func(f *Fault, all ...Stretch) Log {
		return Log{Program: Program{Evidence: ByLog}, Fault: f, Stretches: all, Ending: 30 * s}
	}
	exited := func(leased bool, at int64, failure string) Log {
		return Log{Program: Program{Lease: 10 * time.Second, Leased: leased}, Fault: hitA(Kill, 2, 2), Executions: []Execution{{"B", 3 * s, at * s, failure}}}
	}
	const none, unseen = -1, -2
	a, oneLine := work("A", 1, 2), Stretch{Copy: "B", First: 5 * s, Suspected: true}
	for name, c := range map[string]struct {
		log  Log
		want int64
	}{
		"no fault":                {worked(nil, a), none},
		"first work of the other": {worked(hitA(Cut, 2, 20), a, work("A", 3, 4), oneLine, work("B", 12, 13), work("B", 14, 15)), 10},
		"only after the healing":  {worked(hitA(Cut, 2, 20), a, work("B", 21, 22)), none},
		"only at the ending":      {worked(hitA(Terminate, 2, 2), a, work("B", 31, 32)), none},
		"at the ending, A dead":   {worked(hitA(Kill, 2, 2), a, work("B", 31, 32)), 29},
		"A had not worked":        {worked(hitA(Kill, 2, 2), work("B", 12, 13)), unseen},
		"success after the lease": {exited(true, 13, ""), 11},
		"success in the lease":    {exited(true, 4, ""), unseen},
		"success without a lease": {exited(false, 4, ""), 2},
		"failure":                 {exited(true, 13, "status 1"), none},
	} {
		took, err := c.log.Takeover()
		got := int64(took) / s
		if errors.Is(err, ErrUnseen) {
			got = unseen
		} else if err != nil {
			got = none
		}
		if got != c.want {
			t.Errorf("%s: %d (%v), want %d", name, got, err, c.want)
		}
	}
}
