package gate_test

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/diff"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/recordings"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/reports"
)

func (l lock) decidingFile() string { return filepath.Join("testdata", "deciding", l.name+".yaml") }
func (l lock) historyFile() string  { return filepath.Join("testdata", "deciding", l.name+".jsonl.gz") }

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

// Each broken lock fails the story with which the suite ci has shown its flaw. With -record, the history is kept.
func TestDecidingStories(t *testing.T) {
	t.Parallel()
	for _, l := range violating(t) {
		t.Run(l.name, func(t *testing.T) {
			serverstest.Gate(t)
			t.Parallel()
			story := l.decidingFile()
			if slices.Contains(outOfReach, l.name) {
				story = l.scenario
			}
			// Some flaws need an order that a story cannot force, and show in half of its runs. The first hit ends the test.
			found, others := l.search(t, story, "--repeat", "8", "--parallel", "1")
			if found == nil {
				t.Fatalf("%s does not show the flaw:%s", story, others)
			}
			l.checkRepair(t, found)
			if !*records {
				return
			}
			text, err := os.ReadFile(filepath.Join(found.Dir, "history.jsonl"))
			if err = errors.Join(err, recordings.Write(l.historyFile(), text)); err != nil {
				t.Fatal(err)
			}
		})
	}
}

// The recorded history of each deciding story shows the lock's flaw. The repair must be right for four locks in five,
// and wrong for none. testdata/deciding.txt has all verdicts, causes and repairs.
func TestDecidingHistories(t *testing.T) {
	var all strings.Builder
	advised := 0
	for _, l := range violating(t) {
		r := l.judgeHistory(t)
		if r.Status != reports.Violation || !l.flaw(r) {
			t.Errorf("%s: the history does not show the flaw: %s", l.name, r.Headline())
			continue
		}
		l.checkRepair(t, r)
		if advises(r, remedies[l.name].right) {
			advised++
		}
		fmt.Fprintf(&all, "%s\n  %s; takes %s\n", l.name, r.Primary().Signature(), r.Takes)
		fmt.Fprintf(&all, "  violated: %s\n  %s\n", strings.Join(r.Violated(), ", "), r.Headline())
		fmt.Fprintf(&all, "  Repair: %s\n", cmp.Or(r.Story().Advice, "none"))
	}
	if 5*advised < 4*len(remedies) {
		t.Errorf("only %d of %d locks get the right repair", advised, len(remedies))
	}
	fmt.Fprintf(&all, "\nThe repair is right for %d of the %d labelled locks.\n", advised, len(remedies))
	compareText(t, "testdata/deciding.txt", all.String())
}

func (l lock) judgeHistory(t *testing.T) *reports.Run {
	text, err := recordings.Read(l.historyFile())
	if err != nil {
		t.Fatal(err)
	}
	h, err := history.Decode(bytes.NewReader(text), history.ReadOptions{Name: l.historyFile()})
	if err != nil {
		t.Fatal(err)
	}
	r, err := run.CheckLog(h, bytes.NewReader(text), &verdict.Reading{}, run.CheckOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// compareText compares got with the text in a file. With -update, it replaces that text.
func compareText(t *testing.T, file, got string) {
	if *updates {
		if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if differences := diff.Diff(file, want, "now", []byte(got)); differences != nil {
		t.Errorf("if these results are right, run this test with -update:\n%s", differences)
	}
}
