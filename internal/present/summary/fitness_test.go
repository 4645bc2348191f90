package summary

import (
	"testing"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/reports"
)

// lockTest is a test of generated stories, before it is summed up.
type lockTest struct {
	passed  *reports.Run // the total of the stories that passed
	total   *explore.Total
	result  explore.Result
	stopped bool
}

// headlineOf returns the headline of a whole test of a lock with tokens, whose findings have some signatures.
func headlineOf(change func(*lockTest), signatures ...string) string {
	x := &lockTest{passed: runOf("stories", reports.Pass, checker.Mutex), total: &explore.Total{}}
	x.total.Planned, x.total.Covered = 100, 100
	x.passed.Excused, x.passed.Coverage = []string{checker.Mutex}, &x.total.Coverage
	for _, name := range []string{checker.Lease, checker.Token, checker.Fence, checker.Liveness} {
		x.passed.Properties[name] = &checker.Property{Name: name, Verdict: checker.Held}
	}
	if change != nil {
		change(x)
	}
	s := &Summary{Purpose: "work", Stopped: x.stopped}
	status := x.passed.Status
	for _, signature := range signatures {
		p := checker.ParseSignature(signature)
		p.Verdict, p.Why = checker.Violated, "it broke"
		r := runOf("stories", reports.Violation)
		r.Faults, r.Properties[p.Name] = 1, &p
		s.Add(r)
		status = reports.Violation
	}
	s.Add(x.passed)
	x.result.Totals = []*explore.Total{x.total}
	s.Conclude(&x.result)
	s.Status = status
	return s.Overview().Headline
}

func withoutTokens(x *lockTest) {
	x.passed.Properties[checker.Token].Verdict = checker.NotApplicable
	x.passed.Properties[checker.Fence].Verdict = checker.Violated
	x.passed.Excused = append(x.passed.Excused, checker.Fence)
}

func TestTheHeadlineSaysWhatTheLockIsGoodFor(t *testing.T) {
	const (
		late    = "mutex: late answer (acquire)"
		notice  = "mutex: held on while cut off (no call)"
		refused = "liveness: holder refused (renew)"
		stuck   = "liveness: never freed (release: delete)"

		ifLate   = "if the response to an acquire takes longer than the lease"
		narrow   = "Failed in one narrow case: not safe to work " + ifLate
		protects = "it protects data that checks its token"
		taken    = "Failed on availability: the lock can stay taken although nobody holds it; "
		part     = "only 20 of 100 planned pairs of state and move were tested"
	)
	partial := func(x *lockTest) { x.total.Covered = 20 }
	endedEarly := func(x *lockTest) { x.result.Cut = true }
	for _, c := range []struct{ name, got, want string }{
		{"no flaw", headlineOf(nil), "Passed: safe to work; " + protects},
		{"no flaw and no token", headlineOf(withoutTokens), "Passed: safe to work"},
		{"a late grant", headlineOf(nil, late), "Failed in one narrow case: " + protects + ", but is not safe to work " + ifLate},
		{"and a late notice", headlineOf(nil, late, notice), "Failed: " + protects + ", but is not safe to work, because a holder can learn too late that it has lost the lock; its late grant is a narrow case"},
		{"a known late grant", headlineOf(func(x *lockTest) {
			x.passed.Excused, x.passed.Known, x.total.Violations = nil, []string{checker.Mutex}, []string{late}
		}), "Passed, with known violations: " + protects + ", but is not safe to work " + ifLate},

		{"no token", headlineOf(withoutTokens, late), narrow},
		{"a part of the plan", headlineOf(partial, late), narrow + "; " + part},
		{"an early end", headlineOf(endedEarly, late), narrow},
		{"a stale write in a story that is not shown", headlineOf(func(x *lockTest) { x.total.Violated = []string{checker.Fence} }, late), narrow},
		{"an interruption", headlineOf(func(x *lockTest) { x.stopped = true }, late), "Failed: not safe to work " + ifLate},
		{"a failure without a verdict", headlineOf(func(x *lockTest) { x.passed.Status = reports.Inconclusive }, late), "Failed: not safe to work " + ifLate},
		{"a wrong token", headlineOf(nil, late, "token: token fell (acquire)"), "Failed: not safe to work"},

		{"a refused renewal", headlineOf(withoutTokens, refused), "Failed on availability: a holder's renewal can fail, and the holder is told; exclusion held"},
		{"a stuck lock", headlineOf(nil, stuck, "liveness: freed late (no call)"), taken + "exclusion held; " + protects},
		{"stuck in a part of the plan", headlineOf(partial, stuck), taken + "exclusion held as far as it was tested; " + part},
		{"stuck until an early end", headlineOf(endedEarly, stuck), taken + "exclusion held as far as it was tested"},
		{"stuck, and a late grant", headlineOf(withoutTokens, stuck, late), taken + "exclusion held, except " + ifLate},
		{"stuck in every story", headlineOf(func(x *lockTest) { clear(x.passed.Properties) }, stuck), taken + "exclusion was not shown"},
		{"stuck, and granted twice", headlineOf(withoutTokens, stuck, "lease: granted twice (no call)"), "Failed: not safe to work"},
	} {
		if c.got != c.want {
			t.Errorf("%s:\ngot  %s\nwant %s", c.name, c.got, c.want)
		}
	}
}
