package copies

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/stage"
)

func TestAStretchClaimsOnlyTheCertainTime(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		trimmed, suspected bool
		begins             []time.Duration // of the signs, in milliseconds; each takes 2
		want               string          // From and To of each stretch
	}{
		"no sign":      {false, false, nil, ""},
		"one sign":     {false, false, []time.Duration{10}, "12-12 "},
		"three signs":  {false, false, []time.Duration{10, 20, 30}, "12-30 "},
		"a gap":        {false, false, []time.Duration{10, 112, 215, 230}, "12-112 217-230 "},
		"three lines":  {true, false, []time.Duration{10, 20, 30}, "22-22 "},
		"four lines":   {true, false, []time.Duration{10, 20, 30, 40}, "22-30 "},
		"buffered too": {true, true, []time.Duration{10, 13, 16, 19}, "12-12 "},
	} {
		file, err := os.Create(filepath.Join(t.TempDir(), "history"))
		if err != nil {
			t.Fatal(err)
		}
		recorder, events := history.NewRecorder(file), []history.Event(nil)
		recorder.Watch(func(e history.Event) { events = append(events, e) })
		record.Note(recorder, history.Event{F: worklog.ProgramEvent, Value: []byte("{}")})
		p := &player{stage: &stage.Stage{}, changed: make(chan struct{})}
		p.stage.Events = recorder
		s := stretch{player: p, of: &programCopy{name: first}, trimmed: c.trimmed, longestGap: 100 * ms}
		for _, at := range c.begins {
			s.add(sign{at * ms, (at + 2) * ms, c.suspected})
		}
		s.close()
		if err := recorder.Close(); err != nil {
			t.Fatal(err)
		}
		got := ""
		for _, x := range worklog.Read(events).Stretches {
			if got += fmt.Sprintf("%d-%d ", x.From/int64(ms), x.To/int64(ms)); x.Suspected != c.suspected {
				t.Errorf("%s: suspected is %t", name, x.Suspected)
			}
		}
		if got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
