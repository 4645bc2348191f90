package search

import (
	"bytes"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/batch"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// endings are last lines of a scenario that give a run each status.
var endings = map[rune]string{
	'p': "  - {client: B, do: acquire, within: 0s, refused: true}",
	'i': "messages: [{fault: reset, client: B, do: release, to: redis}]",
	'e': "  - {fault: pause, on: redis-9}",
	'v': "  - {fault: pause, on: B}\n  - {heal: pause}\n  - {fault: restart, on: redis}\n  - {client: B, do: acquire, within: 10s}",
}

// searchThrough runs a search in virtual time, with a case for each letter of endings. It returns the
// statuses of the trials in the same letters, and the number of folders that are left.
func searchThrough(t *testing.T, s *search, cases string) (tried string, folders int) {
	t.Helper()
	var all []batch.Case
	for _, letter := range cases {
		c := caseOf(t, "turns", "redis")
		sc, err := scenarios.Parse("test.yaml", []byte("name: test\nclients: [A, B]\nttl: 1m\nsteps:\n  - {client: A, do: acquire}\n"+endings[letter]))
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, batch.Case{Scenario: sc, Spec: c.Spec.Virtual()})
	}
	s.plan, s.next = batch.Plan{Parallel: 3, NoMessages: true, Out: t.TempDir()}, each(all)
	s.tried = func(t trial) { tried += string(t.run.Status[:1]) }
	if err := s.run(t.Context()); err != nil {
		t.Fatal(err)
	}
	left, err := os.ReadDir(s.plan.Out)
	if err != nil {
		t.Fatal(err)
	}
	return tried, len(left)
}

func TestWhenASearchEndsAndWhatItKeeps(t *testing.T) {
	later := time.Now().Add(time.Hour)
	for name, c := range map[string]struct {
		*search
		cases, want, found string
		unproved           bool
	}{
		"at the first finding":        {&search{until: later}, "ipvvp", "ipv", "v", false},
		"not at an error":             {&search{until: later}, "epev", "epev", "v", false},
		"at an error that fails":      {&search{until: later, errorsFail: true}, "pev", "pe", "e", false},
		"at the end, with each kind":  {&search{until: later, errorsFail: true, findAll: true}, "vpevei", "vpevei", "ve", false},
		"at the end, with no proof":   {&search{until: later}, "iii", "iii", "", true},
		"late, after the least":       {&search{least: 2}, "pppp", "pp", "", false},
		"late, when something counts": {&search{least: 1}, "iippp", "iip", "", false},
		"late, when nothing does":     {&search{least: 1}, "iiiiiiip", "iiiii", "", true},
	} {
		tried, folders := searchThrough(t, c.search, c.cases)
		found := ""
		for _, f := range c.findings {
			found += string(f.Run.Status[:1])
		}
		if tried != c.want || found != c.found || (c.search.unproved != nil) != c.unproved {
			t.Errorf("%s: tried %q and found %q, want %q and %q; unproved: %v", name, tried, found, c.want, c.found, c.search.unproved != nil)
		}
		if c.unproved {
			folders--
		}
		if folders != len(found) {
			t.Errorf("%s: %d folders are left for %d findings", name, folders, len(found))
		}
	}
}

func TestAFindingIsShrunkAndConfirmed(t *testing.T) {
	s := &search{until: time.Now().Add(time.Hour), shrinkBy: Rule{1, 1, 1}, confirmBy: Rule{4, 4, 4}}
	if _, folders := searchThrough(t, s, "pv"); folders != 1 || len(s.findings) != 1 {
		t.Fatalf("%d findings in %d folders", len(s.findings), folders)
	}
	f := s.findings[0]
	saved, err := scenarios.Load(f.Run.Dir + "/scenario.yaml")
	if err != nil {
		t.Fatal(err)
	}
	if faults := saved.Faults(); len(faults) != 1 || faults[0].Fault != "restart" || saved.Violates != "lease" {
		t.Errorf("want only the restart, which violates lease:\n%s", saved.Source)
	}
	if text, err := os.ReadFile(f.Run.Dir + "/history.jsonl"); err != nil || !bytes.Contains(text, []byte(`"name":"SET k`)) {
		t.Errorf("the history of the finding names no message: %v", err)
	}
	if f.Rate != (Rate{4, 4}) || f.Run.Status != reports.Violation || !slices.Contains(f.Run.Violated(), f.Property) {
		t.Errorf("%s in %+v: %s", f.Property, f.Rate, f.Run.Headline())
	}
}
