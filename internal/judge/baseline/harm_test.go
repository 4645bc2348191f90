package baseline

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/reports"
)

func harm(kind, cause, requests string, data ...string) checker.Harm {
	return checker.Harm{Kind: kind, Cause: cause, Requests: strings.Fields(requests), Data: data}
}

// tested returns the total of a service's stories.
func tested(requests string, harms ...checker.Harm) []*reports.Run {
	c := &reports.Coverage{Requests: strings.Fields(requests), Harms: harms}
	for _, h := range harms {
		c.Violations = append(c.Violations, h.Property()+": "+h.Cause)
	}
	return []*reports.Run{{Scenario: "app", Backend: "postgres", Resource: "program", Status: reports.Pass, Coverage: c}}
}

const calm = "without faults"

func TestAnEntryAcceptsOnlyItsFinding(t *testing.T) {
	k := (*Baseline)(nil).After(tested("/visit /debit",
		harm("damage", calm, "/visit", "prefs", "users.seen"), harm("damage", checker.OutlivedLease, "/debit", "debits"),
		harm("stuck", "under kill", "/debit"), harm("error", calm, "/debit", "deadlock")))
	if known := k.Known("app", "postgres", "program"); known != nil || k.Accepted("other", "postgres", "program") != nil {
		t.Errorf("the entries accept whole properties, or another program: %q", known)
	}
	for accepted, all := range map[bool][]checker.Harm{
		true: {
			harm("damage", calm, "/visit", "prefs"), harm("damage", "under reset", "/visit", "prefs", "users.seen"),
			harm("stuck", "under reset", "/debit"), harm("error", calm, "/debit", "deadlock"),
		},
		false: {
			harm("damage", calm, "/debit", "prefs"), harm("damage", calm, "/debit /visit", "prefs"), harm("answers", calm, "/visit", "prefs"),
			harm("damage", calm, "/visit", "prefs", "users.balance"), harm("damage", calm, "/debit", "debits"), harm("damage", "under kill", "/debit", "debits"),
			harm("stuck", calm, "/debit"), harm("error", calm, "/debit"),
		},
	} {
		for _, h := range all {
			if h.CoveredBy(k.Accepted("app", "postgres", "program")...) != accepted {
				t.Errorf("%v, %s: accepted is %t", h, h.Cause, !accepted)
			}
		}
	}
}

func TestAFindingVanishesOnlyIfItsRequestsWereTested(t *testing.T) {
	k := (*Baseline)(nil).After(tested("/visit", harm("damage", calm, "/visit", "prefs")))
	for requests, want := range map[string]int{"/debit": 1, "/debit /visit": 0} {
		if got := k.After(tested(requests)).Violations; len(got) != want {
			t.Errorf("after a pass of %s, the baseline has %v", requests, got)
		}
	}
}

func TestAWideEntryGivesWayToItsFindings(t *testing.T) {
	k := &Baseline{Violations: []KnownViolation{{Scenario: "app", Backend: "postgres", Resource: "program", Property: checker.State, Cause: calm, Note: "later"}}}
	runs := tested("/visit /debit", harm("damage", calm, "/visit", "prefs"), harm("damage", calm, "/debit", "debits"))
	if lines := k.Compare(runs); !strings.Contains(lines[0], "is wide") {
		t.Errorf("there is no warning: %q", lines)
	}
	next := k.After(runs)
	if len(next.Violations) != 2 || slices.ContainsFunc(next.Violations, func(v KnownViolation) bool { return v.Harm == nil || v.Note != "later" }) {
		t.Errorf("the new baseline has %v", next.Violations)
	}
	if lines := next.Compare(runs); !slices.Equal(lines, []string{"2 known violations occurred again"}) {
		t.Errorf("the new baseline says %q", lines)
	}
}

func TestAHarmMustBeWhole(t *testing.T) {
	for text, want := range map[string]string{
		`{"kind": "damage", "cause": "under kill"}`:                     "use --accept",
		`{"kind": "damaged", "cause": "under kill", "requests": ["/"]}`: `did you mean "damage"`,
	} {
		_, err := parseBaseline([]byte(`{"schema": "lockcheck-baseline/v1", "violations": [{"scenario": "a", "backend": "b", "resource": "c", "property": "state", "harm": ` + text + `}]}`))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: the error is %v, want one with %q", text, err, want)
		}
	}
}
