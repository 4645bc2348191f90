package verdict

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/reports"
)

// judgeProgram judges a program with a lease of 10 s, whose work shows in its log. Times are seconds:
//
//	work A 1 5       a stretch
//	kill 5           a fault on A
//	stall 5          lockcheck did not run for that long
//	invariant fails  also without "fails"; also: recovery
func judgeProgram(t *testing.T, alone bool, story string) *reports.Run {
	t.Helper()
	var text strings.Builder
	var last history.Event
	add := func(e history.Event) {
		e.Index, e.Time = last.Index, max(e.Time, last.Time+1)
		fmt.Fprintln(&text, e)
		last.Index, last.Time = e.Index+1, e.Time
	}
	note := func(f, failure string, value any) {
		add(history.Event{Process: history.Harness, Type: history.Info, F: f, Error: failure, Value: record.Encode(value)})
	}
	seconds := func(text string) int64 {
		d, err := time.ParseDuration(text + "s")
		if err != nil {
			t.Fatal(err)
		}
		return int64(d)
	}
	note(history.Run, "", record.Header{TTL: 10_000, Moves: true})
	note(worklog.ProgramEvent, "", worklog.Program{Evidence: worklog.ByLog, Lease: 10 * time.Second, Leased: true, Alone: alone})
	for line := range strings.SplitSeq(story, ";") {
		switch w := strings.Fields(line); w[0] {
		case worklog.WorkEvent:
			note(w[0], "", worklog.Stretch{Copy: w[1], First: seconds(w[2]), From: seconds(w[2]), To: seconds(w[3])})
		case record.StallEvent:
			note(w[0], "", seconds(w[1]))
		case worklog.InvariantEvent, worklog.RecoveryEvent:
			note(w[0], strings.Join(w[1:], ""), nil)
		default:
			for _, typ := range []history.Type{history.Invoke, history.OK} {
				add(history.Event{Time: seconds(w[1]), Process: history.Nemesis, Type: typ, F: w[0], Value: []byte(`{"on":["A"]}`)})
			}
		}
	}
	note(record.EndEvent, "", true)
	h, err := history.Decode(strings.NewReader(text.String()), history.ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	r := &reports.Run{}
	Judge(r, h, checker.Options{})
	return r
}

func TestVerdictsOnAProgram(t *testing.T) {
	const overlap = "work A 1 5; work B 3 5"
	for story, want := range map[string]string{
		"work A 1 5; work B 6 9; invariant; recovery": "pass",
		"work A 1 1":                              "inconclusive",
		overlap:                                   "mutex: without faults, with a caveat",
		overlap + "; stall 4":                     "mutex: without faults, with a caveat",
		overlap + "; stall 5":                     "inconclusive",
		overlap + "; sigterm 2":                   "mutex: under sigterm, takeover 1000",
		"work A 1 2; kill 2; work B 12 13":        "pass, takeover 10000",
		"work A 1 2; overtaking 2; work B 12 13":  "pass",
		"overtaking 2; invariant fails":           "state: under overtake",
		"invariant fails; stall 5":                "state: without faults",
		"recovery fails; stall 5":                 "inconclusive",
		"kill 2; invariant fails; recovery fails": "liveness: under kill, takeover 0",
	} {
		r := judgeProgram(t, false, story)
		got := outcome(r)
		if strings.Contains(strings.Join(r.Remarks, ""), "relies on --work") {
			got += ", with a caveat"
		}
		for _, f := range r.Figures {
			got += fmt.Sprint(", ", f.Name, " ", f.Value)
		}
		if got != want {
			t.Errorf("%s: %q %v, want %q", story, got, r.Reasons, want)
		}
	}
	if got := outcome(judgeProgram(t, true, "invariant fails")); got != "state: second run" {
		t.Errorf("one copy at a time: %q", got)
	}
}

// A baseline knows a program's findings by their harm or their cause, and refuses an entry that also has a call.
func TestAProgramHasNoDecidingCallAndNoReplay(t *testing.T) {
	r := judgeProgram(t, false, "work A 1 5; work B 3 5; stall 4")
	if r.Status != reports.Violation || r.Primary().Call != "" || CalmLease(r) != 0 {
		t.Errorf("%s, with the call %q and the calm lease %v", r.Status, r.Primary().Call, CalmLease(r))
	}
}
