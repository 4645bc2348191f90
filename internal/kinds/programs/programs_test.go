package programs

import (
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/copies"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
)

// ended returns a run with one property. It is a violation if there is a cause.
func ended(property, cause string) *reports.Run {
	r := &reports.Run{Status: reports.Pass, History: &history.History{}, Properties: map[string]*checker.Property{property: {Name: property, Verdict: checker.Held}}}
	if cause != "" {
		r.Status, r.Properties[property] = reports.Violation, &checker.Property{Name: property, Verdict: checker.Violated, Cause: cause, Why: cause}
	}
	return r
}

// played is a story with a kind of fault, and how it ended.
type played struct {
	kind string
	fate explore.Fate
	run  *reports.Run
}

func TestWhenTheStoriesOfAProgramProveTooLittle(t *testing.T) {
	calm := played{"", explore.Passed, ended(checker.Mutex, "")}
	killed := played{worklog.Kill, explore.Passed, ended(checker.Mutex, "")}
	missed := played{worklog.Cut, explore.Unproved, &reports.Run{Status: reports.Inconclusive}}
	for want, c := range map[string]struct {
		gate     []string
		takeover time.Duration // in seconds
		stories  []played
	}{
		"":                                    {nil, 1, []played{calm, calm, killed}},
		"no fault can hit this program":       {nil, 1, []played{calm, calm}},
		"faults proved anything: cut":         {nil, 1, []played{calm, killed, missed}},
		"no story tested a property of":       {[]string{checker.State}, 1, []played{calm, killed}},
		"nothing shows what the replicas did": {nil, 1, []played{{"", explore.Passed, ended(checker.Liveness, "")}}},
		"after a kill took 30.0 s":            {nil, 30, []played{calm, killed}},
	} {
		all, total := newTally(), &explore.Total{}
		all.takeovers[worklog.FaultWord(worklog.Kill)] = []time.Duration{c.takeover * time.Second}
		for _, s := range c.stories {
			all.expect(copies.Story{Kind: s.kind})
			all.count(&explore.Trial{Run: s.run, Fate: s.fate}, copies.Story{Kind: s.kind}, nil)
		}
		all.conclude(total, run.Spec{Gate: c.gate, Program: &program.Config{TTL: time.Second}})
		if got := strings.Join(total.Reasons, "; "); !strings.Contains(got, want) || (got == "") != (want == "") || total.Planned != len(c.stories) {
			t.Errorf("the reasons are %q in %d stories, want %q", got, total.Planned, want)
		}
	}
}

func TestTheAnswersNameEachCauseOnce(t *testing.T) {
	all := newTally()
	for _, r := range []*reports.Run{ended(checker.Mutex, "under freeze"), ended(checker.Mutex, "under cut"), ended(checker.Mutex, "under cut"), ended(checker.Liveness, "")} {
		all.count(&explore.Trial{Run: r, Fate: explore.Failed}, copies.Story{}, nil)
	}
	for i, want := range []string{": under cut, freeze", "not tested: that needs --invariant", ", in 1 story", "not measured"} {
		if got := all.answers()[i]; !strings.HasSuffix(got.Answer, want) {
			t.Errorf("%s %q, want %q", got.Question, got.Answer, want)
		}
	}
}

func TestWhichFailuresAreOneFinding(t *testing.T) {
	race, kill, cut := copies.Story{Kind: worklog.Overtaking}, copies.Story{Kind: worklog.Kill}, copies.Story{Kind: worklog.Cut}
	for _, c := range []struct {
		property, a, b string
		x, y           copies.Story
		same           bool
	}{
		{checker.Mutex, "under kill", "under cut", kill, cut, false},
		{checker.State, "under kill", "under cut", kill, cut, true},
		{checker.State, "wrong", "wrong", kill, race, false},
		{checker.Liveness, "hung for 12 s", "hung for 7 s", kill, cut, true},
		{checker.Liveness, "hung for 12 s", "was refused", kill, kill, false},
	} {
		if same := likeness(ended(c.property, c.a), c.x) == likeness(ended(c.property, c.b), c.y); same != c.same {
			t.Errorf("%s: %q and %q are one finding: %v", c.property, c.a, c.b, same)
		}
	}
}

// Stories may share a file or a port, and a slow machine may fail a later run.
func TestOnlyAnInvariantThatFailsAloneNeedsNoConfirmation(t *testing.T) {
	for _, c := range []struct {
		property       string
		alone, certain bool
	}{{checker.State, true, true}, {checker.State, false, false}, {checker.Liveness, true, false}} {
		trial := &explore.Trial{Case: explore.Case{Data: copies.Story{}}, Run: ended(c.property, "wrong"), Alone: c.alone}
		if new(search).assess(trial); trial.Certain != c.certain {
			t.Errorf("%+v: certain is %v", c, trial.Certain)
		}
	}
}
