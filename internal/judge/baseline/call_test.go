package baseline

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/reports"
)

// The histories are stories of kazoo 2.11.0 on one ZooKeeper:
//
//	kazoo-lost-delete      A try, B try (reset before delete)
//	kazoo-lost-delete-3s   the same, with another seed and a lease of 3 s instead of 1 s
//	kazoo-lost-create      A visit, A try (reset before the answer to create)
//	forgetful-lost-create  the same, with a copy of kazoo that does not look for its own node
func judged(t *testing.T, name string, k *Baseline) []*reports.Run {
	t.Helper()
	h, err := history.Open("testdata/"+name+".jsonl.gz", history.ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	r := &reports.Run{Scenario: "stories", Backend: "zookeeper", Resource: "unfenced"}
	r.Known = k.Known(r.Scenario, r.Backend, r.Resource)
	verdict.Judge(r, h, checker.Options{})
	return []*reports.Run{r}
}

func stuckAt(call, note string) KnownViolation {
	return KnownViolation{Scenario: "stories", Backend: "zookeeper", Resource: "unfenced", Property: checker.Liveness, Cause: checker.NeverFreed, Call: call, Note: note}
}

func TestAKnownFindingHidesNoNewOne(t *testing.T) {
	k := (*Baseline)(nil).After(judged(t, "kazoo-lost-delete", nil))
	if want := []KnownViolation{stuckAt("acquire: delete", "")}; !slices.Equal(k.Violations, want) {
		t.Fatalf("the baseline has %+v", k.Violations)
	}
	for name, want := range map[string]struct{ fails, again bool }{
		"kazoo-lost-delete-3s":  {again: true},
		"kazoo-lost-create":     {},
		"forgetful-lost-create": {fails: true},
	} {
		runs := judged(t, name, k)
		lines := k.Compare(runs)
		fails, again := runs[0].Status == reports.Violation, slices.Equal(lines, []string{"1 known violation occurred again"})
		if fails != want.fails || again != want.again {
			t.Errorf("%s: %s, and %q", name, runs[0].Status, lines)
		}
	}
	both := []KnownViolation{stuckAt("acquire: create", ""), stuckAt("acquire: delete", "")}
	if got := k.After(judged(t, "forgetful-lost-create", k)).Violations; !slices.Equal(got, both) {
		t.Errorf("the next baseline has %+v", got)
	}
}

func TestAnEntryWithoutACallMatchesUntilItIsWrittenAgain(t *testing.T) {
	released := &Baseline{Violations: []KnownViolation{stuckAt("", "we restart the client")}}
	story := judged(t, "kazoo-lost-delete", released)
	if story[0].Status == reports.Violation {
		t.Errorf("the entry does not accept: %s", story[0].Headline())
	}
	total := []*reports.Run{{
		Scenario: "stories", Backend: "zookeeper", Resource: "unfenced", Status: reports.Pass,
		Coverage: &reports.Coverage{Violations: []string{"liveness: never freed (no call)", "liveness: never freed (release: delete)"}},
	}}
	for _, c := range []struct {
		runs  []*reports.Run
		calls []string
	}{{story, []string{"acquire: delete"}}, {total, []string{checker.NoCall, "release: delete"}}} {
		if told := strings.Join(released.Compare(c.runs), "\n"); !strings.Contains(told, "--write-baseline") || !strings.HasSuffix(told, "1 known violation occurred again") {
			t.Errorf("told as %q", told)
		}
		var want []KnownViolation
		for _, call := range c.calls {
			want = append(want, stuckAt(call, "we restart the client"))
		}
		next := released.After(c.runs)
		if told := strings.Join(next.Compare(c.runs), "\n"); !slices.Equal(next.Violations, want) || strings.Contains(told, "warning") {
			t.Errorf("the next baseline has %+v, and is told as %q", next.Violations, told)
		}
	}
}

func TestACallNeedsACause(t *testing.T) {
	v := stuckAt("release", "")
	v.Cause = ""
	if err := v.check(); err == nil || !strings.Contains(err.Error(), "a call needs a cause") {
		t.Errorf("got %v", err)
	}
}
