package services

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
)

// A busy machine can delay a worker's last call until the trace has ended. The trace then has that call, but no stop.
func TestACallAfterTheLastStopIsUntraced(t *testing.T) {
	spec := specOf(t, "tasks", func(c *program.Config) { chooseVariant(c, "stays") })
	events := readRecording(t, filepath.Join("testdata", "recordings", "tasks", "stays.jsonl.gz"), slices.Clone)
	for lostStops, want := range []string{"", "DELETE FROM task_locks"} {
		model := learn.New(spec.Program, strings.Clone)
		for _, event := range events {
			if first, ok := event.(learn.FirstItem); ok {
				first.Stops = first.Stops[:len(first.Stops)-lostStops]
				first.During = first.During[:len(first.Stops)]
				event = first
			}
			if o, ok := event.(learn.Observation); ok {
				if err := model.Learn(o); err != nil {
					t.Fatal(err)
				}
			}
		}
		got := ""
		if c := model.Worker.Untraced; c != nil {
			got, _, _ = strings.Cut(c.Text, " WHERE")
		}
		if got != want {
			t.Errorf("without the last %d stops, the untraced call is %q, want %q", lostStops, got, want)
		}
	}
}
