package summary

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/reports"
)

// withDefects returns a summary with an error and damage for each of n defects.
func withDefects(n int, table string) *Summary {
	s := &Summary{Status: reports.Violation, Program: "shop"}
	for i := range n {
		for _, kind := range []string{"error", "damage"} {
			r := runOf("shop", reports.Violation, checker.State)
			r.Resource, r.Takes = "program", reports.NoFault.Takes()
			r.Properties[checker.State].Harm = &checker.Harm{Kind: kind, Cause: "without faults", Requests: []string{fmt.Sprint("POST /", i)}, Data: []string{table}}
			r.Diagnosis = &reports.Diagnosis{
				Cause: "No lock.", Repair: "Repair the " + kind + ".", Tried: i == 0, Outcome: fmt.Sprintf("Outcome %d.", i), Ignore: []string{kind},
				Statements: []reports.Statement{{Role: "write", Text: "INSERT", File: "app.py", Line: i + 1}},
			}
			s.Add(r)
		}
	}
	return s
}

func wantCounts(t *testing.T, text string, want map[string]int) {
	t.Helper()
	for part, n := range want {
		if got := strings.Count(text, part); got != n {
			t.Errorf("got %q %d times, want %d, in\n%s", part, got, n, text)
		}
	}
}

func TestEachDefectIsExplainedOnce(t *testing.T) {
	s := withDefects(2, "bans")
	const end = `
Failed: 2 defects.

Wrong data without a fault
  1  damage in bans  no fault  POST /0  app.py:1
  2  damage in bans  no fault  POST /1  app.py:2

Page: file:///index.html
`
	text := s.Text("/index.html")
	if !strings.HasSuffix(text, end) {
		t.Errorf("got\n%s\nwant the end%s", text, end)
	}
	wantCounts(t, text, map[string]int{
		"Repair the damage.": 2, "Repair the error.": 0, "harm: error (bans) by POST /": 2, "passed": 0,
		"Tried. Outcome 0.": 1, "Not tried. Outcome 1.": 1, "Tried": 1, `ignore: ["damage", "error"]`: 2,
	})
	page, err := s.Page()
	if err != nil {
		t.Fatal(err)
	}
	wantCounts(t, page, map[string]int{
		"Repair the damage.": 2, "Repair the error.": 0, "<li>error (bans) by POST /": 2,
		"<b>Tried.</b> Outcome 0.": 1, "<b>Not tried.</b> Outcome 1.": 1, "<code>ignore: [": 2,
		`<a href="#finding-2">damage in bans`: 1, `<details id="finding-2"`: 1,
	})
}

func TestManyDefectsAreOnlyListed(t *testing.T) {
	s := withDefects(30, "bans")
	wantCounts(t, s.Text(""), map[string]int{"damage in bans": 30, "repair:": 0})
	s.Terminal.Verbose = true
	wantCounts(t, s.Text(""), map[string]int{"damage in bans": 30, "repair:": 30})
}

func TestTheListKeepsHostileNamesText(t *testing.T) {
	s := withDefects(1, "<img src=x>\x1b[2J\n::error::x")
	page, err := s.Page()
	if err != nil {
		t.Fatal(err)
	}
	wantCounts(t, page, map[string]int{"<img": 0, "\x1b": 0})
	wantCounts(t, s.Text(""), map[string]int{"\x1b": 0, "\n::error": 0})
}
