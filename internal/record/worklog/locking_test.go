package worklog

import (
	"strings"
	"testing"
	"time"
)

func TestRefusedReadsTheAnswerByItsRequest(t *testing.T) {
	for _, c := range []struct {
		request, answer string
		refused         bool
	}{
		{"SET k NX PX 400", "nil", true},
		{"SET k NX PX 400", "OK", false},
		{"SET k NX PX 400 GET", "nil", false},
		{"SET k NX PX 400 GET", "value", true},
		{"SETNX k", "0", true},
		{"SETNX k", "", false},
		{"SELECT pg_try_advisory_lock(…)", "1 row: false", true},
		{"SELECT pg_try_advisory_lock(…)", "1 row: true", false},
		{"SELECT GET_LOCK(…)", "1 row: 0", true},
	} {
		if got := Refused([]Request{{Name: c.request, Answer: c.answer}}); got != c.refused {
			t.Errorf("%s → %s: refused is %t", c.request, c.answer, got)
		}
	}
}

// sent reads requests of A such as "SETNX k → 1; data GET x". "data" marks one to the second server.
func sent(text string) (all []Request) {
	for line := range strings.SplitSeq(text, "; ") {
		q := Request{Copy: "A"}
		line, q.Data = strings.CutPrefix(line, "data ")
		q.Name, q.Answer, _ = strings.Cut(line, " → ")
		all = append(all, q)
	}
	return all
}

func TestOnlyTheLastAttemptAtTheLockCanBeRefused(t *testing.T) {
	for text, want := range map[string]bool{
		"SETNX k → 0; SETNX k → 1":            false,
		"SETNX k → 1; SETNX k → 0; GET k → 1": true,
		"SETNX k → 1; data SETNX x → 0":       false,
	} {
		if got := Refused(sent(text)); got != want {
			t.Errorf("%s: refused is %t", text, got)
		}
	}
}

func TestShownLeaseIsTheShortestOfALock(t *testing.T) {
	for text, want := range map[string]time.Duration{ // -1 for an error
		"SET k NX EX 3; SET l NX PX 400; SET m NX EX 2": 400 * time.Millisecond,
		"SET k NX EX 60":                     time.Minute,
		"SET cache EX 3; data SET x NX EX 3": 0,
		"SET k NX EX 61":                     -1,
		"SET k NX EX 99999999999999999999":   -1,
		"/etcdserverpb.Lease/LeaseGrant":     -1,
	} {
		if got, err := ShownLease(sent(text), time.Minute); got != max(want, 0) || (err != nil) != (want < 0) {
			t.Errorf("%s: %v, %v; want %v", text, got, err, want)
		}
	}
}

func TestACopyTakesTurnsIfItLocksOneKeyAgain(t *testing.T) {
	for text, want := range map[string]bool{
		"SETNX k → 1; DEL k; SETNX k → 1":                            true,
		"SETNX k → 0; SETNX k → 1":                                   false,
		"SETNX k → 1; SETNX l → 1":                                   false,
		"data SETNX k → 1; data SETNX k → 1":                         false,
		"SELECT pg_advisory_unlock(…); SELECT pg_advisory_unlock(…)": true,
	} {
		for _, evidence := range []string{ByLog, ByPayload} { // a payload shows its own breaks
			l := &Log{Program: Program{Evidence: evidence}, Requests: sent(text)}
			if got := l.TakesTurns(work("A", 0, 1)); got != (want && evidence == ByLog) {
				t.Errorf("%s, by %s: %t", text, evidence, got)
			}
		}
	}
}
