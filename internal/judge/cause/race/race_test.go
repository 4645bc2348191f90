package race

import (
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// In a burst, the calls of both copies are under way together, and their replies come in any order.
func TestAReadMayMissACommitThatOverlapsIt(t *testing.T) {
	const commitSent, commitAnswered = 50, 70
	for _, c := range []struct {
		name           string
		sent, answered int64
		blamed         bool
	}{
		{"the read is answered first", 60, commitAnswered - 1, true},
		{"the commit is answered first", 60, commitAnswered + 1, true},
		{"the read follows the commit", commitAnswered + 1, commitAnswered + 2, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := &servicelog.Log{Requests: []servicelog.Request{{Copy: "A"}, {Copy: "B"}}}
			add := func(from, server string, connection int, role servicelog.Role, sent, answered int64) {
				l.Calls = append(l.Calls, &call{Copy: from, Server: server, Connection: connection, Role: role, Sent: sent, Answered: answered})
			}
			add("A", "redis", 1, servicelog.Locks, 10, 11)
			add("A", "postgres", 2, servicelog.Writes, 20, 21)
			add("A", "redis", 1, servicelog.Unlocks, 30, 31)
			add("B", "redis", 3, servicelog.Locks, 40, 41)
			add("A", "postgres", 2, servicelog.Commits, commitSent, commitAnswered)
			add("B", "postgres", 4, servicelog.Reads, c.sent, c.answered)
			add("B", "postgres", 4, servicelog.Writes, 80, 81)
			if cause := Explain(l, checker.State).Cause; strings.HasPrefix(cause, "Release before commit: A") != c.blamed {
				t.Errorf("the cause is %q", cause)
			}
		})
	}
}

func TestASessionLockMustBeReleasedOnItsConnection(t *testing.T) {
	for connection, blamed := range map[int]bool{1: false, 2: true} {
		d := Explain(&servicelog.Log{Calls: calls{
			{Copy: "A", Connection: 1, Protocol: "PostgreSQL", Role: servicelog.Locks, Facts: servicelog.Facts{Does: fact.Advisory}, Sent: 1, Answered: 2},
			{Copy: "A", Connection: connection, Protocol: "PostgreSQL", Role: servicelog.Unlocks, Text: "SELECT pg_advisory_unlock(…)", Sent: 3, Answered: 4},
		}}, checker.Liveness)
		if strings.HasPrefix(d.Cause, "Unlock on another connection") != blamed || d.Repair == "" {
			t.Errorf("with the unlock on connection %d, the cause is %q, and the repair %q", connection, d.Cause, d.Repair)
		}
	}
}
