package summary

import (
	"html"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/judge/baseline"
	"github.com/lockcheck/lockcheck/internal/library"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/reports"
)

var someLibrary = library.Lock{
	Backends: []string{"redis", "redlock"}, Departures: []string{"It tries <often>."},
	Expected: []library.Finding{{
		Property: checker.Liveness, Cause: checker.NeverFreed, Calls: []string{"acquire: delete"},
		Kind: library.Defect, Why: "It gives up.", Source: "lock.py, cleanup",
	}},
}

const knownLine = "known in this version: a defect. It gives up. See lock.py, cleanup."

func stuckStory(backend, cause, call string) *reports.Run {
	r := runOf(record.Stories, reports.Violation, checker.Liveness)
	r.Backend = backend
	r.Diagnosis = &reports.Diagnosis{Repair: "Try again."}
	r.Properties[checker.Liveness].Cause = cause
	r.Properties[checker.Liveness].Call = call
	return r
}

func ofLibrary(status reports.Status, runs ...*reports.Run) *Summary {
	s := &Summary{Status: status, Purpose: "work", Library: someLibrary}
	for _, r := range runs {
		s.Add(r)
	}
	return s
}

func TestDeparturesStandBesideTheVerdict(t *testing.T) {
	s := ofLibrary(reports.Pass, runOf("a", reports.Pass))
	if got, want := s.Text(""), "1 of 1 passed\n\n"+departuresHeading+"\n  It tries <often>.\n"; !strings.HasSuffix(got, want) {
		t.Errorf("got\n%s\nwant the end\n%s", got, want)
	}
	if page, err := s.Page(); err != nil || !strings.Contains(page, "It tries &lt;often&gt;.") {
		t.Errorf("the page lacks the departure (%v)", err)
	}
}

func TestOnlyTheListedFindingIsKnown(t *testing.T) {
	for name, c := range map[string]struct {
		run   *reports.Run
		known bool
	}{
		"listed":          {stuckStory("redis", checker.NeverFreed, "acquire: delete"), true},
		"another call":    {stuckStory("redis", checker.NeverFreed, "acquire: create"), false},
		"another cause":   {stuckStory("redis", checker.FreedLate, "acquire: delete"), false},
		"another backend": {stuckStory("redlock", checker.NeverFreed, "acquire: delete"), false},
	} {
		s := ofLibrary(reports.Violation, c.run)
		text := s.Text("")
		if strings.Contains(text, "known in this version") != c.known || !strings.HasPrefix(text, "Failed") {
			t.Errorf("%s: got\n%s", name, text)
		}
		if page, err := s.Page(); err != nil || strings.Contains(html.UnescapeString(page), "It gives up.") != c.known {
			t.Errorf("%s: the page is wrong (%v)", name, err)
		}
	}
}

func TestAKnownFindingNamesANewOneWithTheSameRepair(t *testing.T) {
	known := stuckStory("redis", checker.NeverFreed, "acquire: delete")
	text := ofLibrary(reports.Violation, known, stuckStory("redis", checker.FreedLate, "acquire: delete")).Text("")
	if !strings.Contains(text, knownLine) || !strings.Contains(text, "not known in this version: liveness: freed late (acquire: delete)") {
		t.Errorf("got\n%s", text)
	}
}

func TestOnlyACrashUnderAFaultIsTheKnownOne(t *testing.T) {
	const crash = "client A ended by itself (exit status 1)"
	for _, c := range []struct {
		reason string
		faults int
		known  bool
	}{{crash, 1, true}, {crash, 0, false}, {"redis did not start", 1, false}} {
		r := runOf(record.Stories, reports.Error)
		r.Reasons = []string{c.reason}
		r.Faults = c.faults
		s := ofLibrary(reports.Error, r)
		s.Library.Crash = "It has no listener."
		if text := s.Text(""); strings.Contains(text, "known in this version: a defect. It has no listener.") != c.known {
			t.Errorf("%+v: got\n%s", c, text)
		}
	}
}

func TestThePrintedEntryAcceptsTheFinding(t *testing.T) {
	text := ofLibrary(reports.Violation, stuckStory("redis", checker.NeverFreed, "acquire: delete")).Text("")
	entry := regexp.MustCompile(`\{.*\}`).FindString(text)
	file := filepath.Join(t.TempDir(), "known.json")
	if err := os.WriteFile(file, []byte(`{"schema": "`+baseline.BaselineSchema+`", "violations": [`+entry+`]}`), 0o600); err != nil {
		t.Fatal(err)
	}
	accepted, err := baseline.ReadBaseline(file)
	if err != nil {
		t.Fatal(err)
	}
	if got := accepted.Known(record.Stories, "redis", "fenced"); !slices.Contains(got, "liveness: never freed (acquire: delete)") {
		t.Errorf("%s accepts %q", entry, got)
	}
}
