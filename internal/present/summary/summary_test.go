package summary

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/reports"
)

func runOf(scenario string, status reports.Status, violated ...string) *reports.Run {
	r := &reports.Run{Scenario: scenario, Backend: "redis", Resource: "fenced", Status: status, History: &history.History{}, Properties: map[string]*checker.Property{}}
	for _, name := range violated {
		r.Properties[name] = &checker.Property{Name: name, Verdict: checker.Violated, Cause: "a cause", Why: "it broke"}
	}
	return r
}

func TestBlocksAndCounts(t *testing.T) {
	s := &Summary{Status: reports.Violation, Purpose: "work", Untested: []string{"cut-holder"}, Coverage: []reports.Coverage{{Unproved: 1}}}
	idle, excused := runOf("idle", reports.Inconclusive), runOf("frozen", reports.Pass, checker.Mutex)
	idle.Reasons, excused.Excused = []string{"nobody contended"}, []string{checker.Mutex}
	s.Add(idle)
	s.Add(excused)
	for _, property := range []string{checker.Lease, checker.Release} { // two symptoms of one flaw
		r := runOf(property, reports.Violation, property)
		r.Diagnosis = &reports.Diagnosis{Cause: "C's `DEL k` removed B's lock.", Repair: "Compare first."}
		s.Add(r)
	}
	s.Count(reports.Violation, 3)
	const want = `Failed: not safe to work.
1 of 8 passed, 5 failed, 1 proved nothing, 1 gave no verdict and did not count

To fix
  lease on redis, fenced: Lock granted twice: C's ` + "`DEL k`" + ` removed B's lock. It broke.
    repair: Compare first.
    also in: release
  idle on redis, fenced: Inconclusive: nobody contended

No lock of this kind prevents
  A holder that is paused, partitioned or late cannot know in time that its lock is gone.

Not tested
  cut-holder
`
	if got := s.Text(""); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestOnlyAWholePassIsCalledSafe(t *testing.T) {
	for want, change := range map[string]func(*Summary, *reports.Run){
		"Passed: safe to work.":                              func(*Summary, *reports.Run) {},
		"Passed: no problem found with using it to work.":    func(s *Summary, _ *reports.Run) { s.Untested = []string{"x"} },
		"violated, but not counted because of --gate":        func(_ *Summary, r *reports.Run) { r.Gate = []string{checker.Token} },
		"Passed, with known violations: not safe to work.":   func(_ *Summary, r *reports.Run) { r.Excused, r.Known = nil, r.Excused },
		"Not finished: not shown to be safe to work.":        func(s *Summary, _ *reports.Run) { s.Stopped = true },
		"Passed in part: the calls to a.test were not seen.": func(s *Summary, _ *reports.Run) { s.unseen = []string{"a.test"} },
	} {
		s, r := &Summary{Status: reports.Pass, Purpose: "work"}, runOf("a", reports.Pass, checker.Mutex)
		r.Excused = []string{checker.Mutex}
		change(s, r)
		s.Add(r)
		if got := s.Text(""); !strings.HasPrefix(got, want) || strings.Contains(got, "Passed: safe") != strings.Contains(want, "Passed: safe") {
			t.Errorf("got\n%s\nwant %s", got, want)
		}
	}
}

func TestNoSentenceServesPassAndFail(t *testing.T) {
	for _, excused := range checker.PropertyNames() {
		for _, failed := range checker.PropertyNames() {
			if limit := checker.Limit(excused); limit == "" || strings.Contains(limit, checker.Risk(failed)) {
				t.Errorf("the limit of %s is %q", excused, limit)
			}
		}
	}
}

func TestSaveReplacesOnlyOurOwnPage(t *testing.T) {
	dir, s := t.TempDir(), &Summary{Status: reports.Pass}
	for range 2 {
		if path, err := s.Save(dir); err != nil || !IsPage(path) {
			t.Fatal(path, err)
		}
	}
	path := filepath.Join(dir, PageFile)
	if err := os.WriteFile(path, []byte("mine"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := s.Save(dir)
	if kept, _ := os.ReadFile(path); err == nil || !strings.Contains(err.Error(), "--out") || string(kept) != "mine" {
		t.Errorf("the user's file has %q after: %v", kept, err)
	}
}

func TestAHeadlineSaysHowLittleWasTested(t *testing.T) {
	for covered, want := range map[int]string{
		82:  "Passed in part: only 82 of 572 planned pairs of state and move were tested.",
		560: "Passed: no problem found with using it to work.",
	} {
		c := reports.Coverage{Planned: 572, Covered: covered}
		s := &Summary{Status: reports.Pass, Purpose: "work", Coverage: []reports.Coverage{c}, Untested: []string{c.Untested()}}
		if got := s.Text(""); !strings.HasPrefix(got, want) || strings.Contains(got, "safe") {
			t.Errorf("got\n%s\nwant %s", got, want)
		}
	}
}

func TestTheGravestFindingComesFirst(t *testing.T) {
	s := &Summary{Status: reports.Violation, Purpose: "work"}
	add := func(name, property string, takes reports.Gravity) {
		r := runOf(name, reports.Violation, property)
		r.Takes, r.Faults = takes.Takes(), 1
		if takes == reports.Narrow {
			r.Properties[property].Cause = checker.LateAnswer
		}
		s.Add(r)
	}
	add("late", checker.Mutex, reports.Narrow)
	if got := s.Text(""); !strings.HasPrefix(got, "Failed in one narrow case: not safe to work if the response to an acquire takes longer than the lease.") {
		t.Error(got)
	}
	add("paused", checker.Lease, reports.LongDelay)
	add("paused too", checker.Release, reports.LongDelay)
	add("killed", checker.Liveness, reports.OrdinaryFault)
	add("calm", checker.Release, reports.NoFault)
	var order []string
	for _, f := range s.worstFirst() {
		order = append(order, f.run.Scenario)
	}
	if got := s.Text(""); strings.Join(order, " ") != "calm killed paused late" || !strings.HasPrefix(got, "Failed: ") || !strings.Contains(got, "    trigger: no fault\n    also in: paused too\n") {
		t.Errorf("the order is %v:\n%s", order, got)
	}
}
