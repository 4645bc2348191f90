package record

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/history"
)

// events reads a story such as "invoke pause A; heal pause A; started A". Event n has the time n.
func events(story string) (all []history.Event) {
	for i, line := range strings.Split(story, ";") {
		w := strings.Fields(line)
		e := history.Event{Time: int64(i + 1), Process: history.Nemesis, Type: history.Type(w[0]), F: w[1], Value: Encode(map[string]any{"on": w[2:]})}
		switch w[0] {
		case history.Heal:
			e.Type, e.F, e.Value = history.Info, w[0], Encode(map[string]any{"fault": w[1], "on": w[2:]})
		case StartedEvent:
			e.Process, e.Type, e.F, e.Value = history.Harness, history.Info, w[0], Encode(map[string]any{"on": w[1:]})
		}
		all = append(all, e)
	}
	return all
}

// show returns the targets of each span, and its times from Asked to Restarted.
func show(spans []*Span) string {
	var all []string
	for _, s := range spans {
		all = append(all, fmt.Sprint(s.On, s.Asked, s.Effective, s.Healing, s.Over, s.Restarted))
	}
	return strings.ReplaceAll(strings.Join(all, ", "), fmt.Sprint(int64(history.Never)), "-")
}

func TestEventsJoinTheirFaults(t *testing.T) {
	for name, c := range map[string]struct {
		loose       bool
		story, want string
	}{
		"whole course":  {false, "invoke pause A; ok pause A; heal pause A; info pause A", "[A] 1 2 3 4 -"},
		"cut off":       {false, "invoke pause A", "[A] 1 - - - -"},
		"failed":        {false, "invoke pause A; fail pause A; heal pause A; info pause A", "[A] 1 - - 2 -"},
		"no proof":      {false, "invoke pause A; info pause A", "[A] 1 - - 2 -"},
		"other kind":    {true, "invoke pause A; ok pause A; heal kill A; info kill A", "[A] 1 2 - - -"},
		"other targets": {false, "invoke pause A; ok pause A; info pause B", "[A] 1 2 - - -"},
		"no targets":    {false, "invoke pause A; ok pause A; info pause", "[A] 1 2 - 3 -"},
		"loose":         {true, "invoke pause A; ok pause B; info pause C", "[A] 1 2 - 3 -"},
		"exact first":   {true, "invoke pause A; invoke pause B; ok pause B; info pause A", "[A] 1 - - 4 -, [B] 2 3 - - -"},
		"latest first":  {false, "invoke cut A; ok cut A; invoke cut A; ok cut A; heal cut A; info cut A", "[A] 1 2 - - -, [A] 3 4 5 6 -"},
		"interleaved":   {false, "invoke cut A; ok cut A; heal cut A; invoke cut A; ok cut A; info cut A", "[A] 1 2 3 6 -, [A] 4 5 - - -"},
		"restarted":     {false, "invoke kill A B; ok kill A B; started C; started B; started A; info kill A B", "[A B] 1 2 - 6 4"},
		"over before":   {false, "invoke kill A; ok kill A; info kill A; started A", "[A] 1 2 - 3 -"},
		"as in Jepsen":  {true, "info start; info start; info stop; info stop", ""},
	} {
		f := Faults{Loose: c.loose}
		for _, e := range events(c.story) {
			f.Observe(e)
		}
		if got := show(f.Asked); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestOutcomesHaveTheirOwnOrderAndNeedNoRequest(t *testing.T) {
	f := FaultsOf(events("invoke cut A; invoke cut B; invoke cut C; ok cut C; fail cut B; ok cut D; ok cut A"))
	if got, want := show(f.Settled), "[C] 3 4 - - -, [B] 2 - - 5 -, [D] - 6 - - -, [A] 1 7 - - -"; got != want {
		t.Errorf("settled: %q, want %q", got, want)
	}
	if got, want := show(f.Effective()), "[C] 3 4 - - -, [D] - 6 - - -, [A] 1 7 - - -"; got != want {
		t.Errorf("effective: %q, want %q", got, want)
	}
}

func TestFaultsAreToldWhileTheyAreInEffect(t *testing.T) {
	want := []string{"", "pause on A", "pause on A; cut on A,B", "cut on A,B", "cut on A,B", ""}
	var f Faults
	for i, e := range events("invoke pause A; ok pause A; ok cut A B; heal pause A; fail kill B; info cut A B") {
		f.Observe(e)
		if got := strings.Join(f.Now(), "; "); got != want[i] {
			t.Errorf("after %v: %q, want %q", e, got, want[i])
		}
	}
}

func TestOnlyTheHarnessWritesAHeader(t *testing.T) {
	h := &history.History{Other: []history.Event{
		{Process: history.Nemesis, F: history.Run, Value: []byte(`{"ttl_ms":1}`)},
		{Process: history.Harness, F: history.Run, Value: []byte(`{"seed":"unreadable","ttl_ms":300}`)},
	}}
	if got := HeaderOf(h); got.TTL != 300 || got.Seed != 0 {
		t.Errorf("%+v, want only a TTL of 300", got)
	}
}
