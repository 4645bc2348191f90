package worklog

import "testing"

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
