//go:build gate

package gate_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
)

func (l lock) decidingFile() string { return filepath.Join("testdata", "deciding", l.name+".yaml") }

// record saves the story of a finding if it fails each time, and gets no wrong repair. It reports whether it has. The
// first line of the file describes the lock, so that a test of package moves can look for the story in the plan.
func (l lock) record(t *testing.T, found *reports.Run) bool {
	source := filepath.Join(found.Dir, run.SourceFile)
	for range 5 {
		if again, _ := l.search(t, source); again == nil || l.hasWrongRepair(again) {
			return false
		}
	}
	story, err := os.ReadFile(source)
	if err != nil {
		t.Fatal(err)
	}
	h, err := history.Open(filepath.Join(found.Dir, "history.jsonl"), history.ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if trace := moves.TraceOf(h); trace != nil {
		story = fmt.Appendf(nil, "# %s\n%s", record.Encode(trace.Lock), story)
	}
	if err := os.WriteFile(l.decidingFile(), story, 0o644); err != nil {
		t.Fatal(err)
	}
	return true
}

// Each broken lock fails the story with which the suite ci has shown its flaw. The repair must be right for four
// locks in five, and wrong for none.
func TestDecidingStories(t *testing.T) {
	var tried, advised atomic.Int64
	t.Run("locks", func(t *testing.T) {
		for _, l := range broken(t) {
			t.Run(l.name, func(t *testing.T) {
				t.Parallel()
				story := l.decidingFile()
				if slices.Contains(outOfReach, l.name) {
					story = l.scenario
				}
				// Some flaws need an order that a story cannot force, and show in half of its runs. The first hit ends the test.
				found, others := l.search(t, story, "--repeat", "8", "--parallel", "1")
				if found == nil && !slices.Contains(outOfReach, l.name) {
					t.Fatalf("%s does not show the flaw:%s", story, others)
				}
				if want, labelled := remedies[l.name]; !labelled {
					return
				} else if tried.Add(1); found != nil && l.hasWrongRepair(found) {
					t.Errorf("the repair is wrong: want one with %q: %s Repair: %s", want.right, found.Headline(), found.Story().Advice)
				} else if found != nil && advises(found, want.right) {
					advised.Add(1)
				}
			})
		}
	})
	t.Logf("the repair is right for %d of %d locks", advised.Load(), tried.Load())
	if tried.Load() == int64(len(remedies)) && 5*advised.Load() < 4*tried.Load() {
		t.Error("too few locks get the right repair")
	}
}
