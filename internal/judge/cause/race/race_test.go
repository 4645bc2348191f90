package race

import (
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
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

// callsInTurn numbers the times of some calls, so that each is answered before the next is sent.
func callsInTurn(all ...*call) calls {
	for i, c := range all {
		c.Sent, c.Answered = int64(10*i+1), int64(10*i+2)
	}
	return all
}

func statement(from string, role servicelog.Role, table string) *call {
	return &call{Copy: from, Server: "postgres", Protocol: "PostgreSQL", Role: role, Objects: []string{table}, Text: string(role) + " " + table}
}

func causeOf(all calls, incidents ...string) string {
	l := &servicelog.Log{Requests: []servicelog.Request{{Copy: "A"}, {Copy: "B"}}, Calls: all}
	for _, kind := range incidents {
		l.Incidents = append(l.Incidents, servicelog.Incident{Copy: "A", Kind: kind})
	}
	return Explain(l, checker.State).Cause
}

func TestOfTwoPipelinedReadsTheStaleOneIsBlamed(t *testing.T) {
	all := callsInTurn(statement("A", servicelog.Reads, "accounts"), statement("A", servicelog.Reads, "rates"),
		statement("B", servicelog.Writes, "accounts"), statement("A", servicelog.Writes, "accounts"))
	all[1].Sent, all[0].Answered = all[0].Sent, all[1].Answered
	if cause := causeOf(all); !strings.HasPrefix(cause, "No lock: A read with `reads accounts`") {
		t.Errorf("the cause is %q", cause)
	}
}

func TestATokenIsKnownByItsSource(t *testing.T) {
	for _, tt := range []struct {
		protocol, counter, column, want string
	}{
		{"RESP", "next", "turn", "Token only on writes"},
		{"gRPC", "", "turn", "Token only on writes"},
		{"RESP", "", "tokens", "No fencing"},
	} {
		lock, write := &call{Copy: "A", Protocol: tt.protocol, Role: servicelog.Locks}, statement("A", servicelog.Writes, "accounts")
		lock.Counter, write.Below = tt.counter, []string{tt.column}
		all := callsInTurn(lock, statement("A", servicelog.Reads, "accounts"), statement("B", servicelog.Writes, "accounts"), write)
		if cause := causeOf(all, "cut", servicelog.LeaseEnded); !strings.HasPrefix(cause, tt.want) {
			t.Errorf("%v: the cause is %q", tt, cause)
		}
	}
}

func TestAConflictIsBlamedOnlyIfAWriteFollows(t *testing.T) {
	for role, blamed := range map[servicelog.Role]bool{servicelog.Writes: true, servicelog.Aborts: false} {
		refused := func() *call {
			return &call{Copy: "B", Server: servicelog.API, Role: servicelog.Writes, Facts: servicelog.Facts{Code: "409"}}
		}
		cause := causeOf(callsInTurn(refused(), refused(), statement("B", role, "orders")), worklog.APIConflict)
		if strings.HasPrefix(cause, "Call in progress") != blamed {
			t.Errorf("after a call that %s, the cause is %q", role, cause)
		}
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
