package race

import (
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// callsInTurn numbers the times of some calls, so that each is answered before the next is sent.
func callsInTurn(all ...*call) calls {
	for i, c := range all {
		c.Sent, c.Answered = int64(10*i+1), int64(10*i+2)
	}
	return all
}

func statement(from string, role servicelog.Role, table string) *call {
	text := string(role) + " " + table
	return &call{Copy: from, Server: "postgres", Protocol: "PostgreSQL", Role: role, Objects: []string{table}, Name: text, Text: text, Command: text, Number: 1}
}

func logOf(all calls, incidents ...string) *servicelog.Log {
	l := &servicelog.Log{Model: servicelog.Model{Titles: []string{"POST /a"}}, Requests: []servicelog.Request{{Copy: "A"}, {Copy: "B"}}, Calls: all}
	for _, kind := range incidents {
		l.Incidents = append(l.Incidents, servicelog.Incident{Copy: "A", Kind: kind})
	}
	return l
}

var violatedState = &checker.Property{Name: checker.State}

func causeOf(all calls, incidents ...string) string {
	return Explain(logOf(all, incidents...), violatedState).Cause
}

func TestARaceWithoutAWindowHasNoCause(t *testing.T) {
	all := callsInTurn(statement("A", servicelog.Reads, "accounts"), statement("B", servicelog.Writes, "accounts"), statement("A", servicelog.Writes, "accounts"))
	all[2].HeldUntil = all[2].Sent
	if d := Explain(logOf(all), violatedState); d.Cause != "" || d.Between != "" || len(d.Statements) != 1 || d.Statements[0].Text != "writes accounts" {
		t.Errorf("got %+v", d)
	}
}

func TestTheDecidingReadIsBlamed(t *testing.T) {
	all := callsInTurn(statement("A", servicelog.Reads, "views"), statement("A", servicelog.Reads, "accounts"),
		statement("B", servicelog.Writes, "accounts"), statement("A", servicelog.Writes, "accounts"))
	l := logOf(all)
	l.Window = &servicelog.Window{Opens: all[0].Place(), Read: all[1].Place(), Closes: all[3].Place()}
	if d := Explain(l, violatedState); d.Flaw != "No lock" || d.Statements[0].Text != "reads accounts" {
		t.Errorf("%+v", d)
	}
}

func TestAnIndexIsAdvisedOnlyIfItStatesTheCheckAndIsMissing(t *testing.T) {
	for _, c := range []struct {
		sought  []string
		unique  [][]string
		advised bool
	}{
		{[]string{"email", "team"}, [][]string{{"id"}, {"email", "name"}}, true},
		{[]string{"email", "team"}, [][]string{{"id"}, {"email"}}, false},
		{[]string{"lower(email)"}, [][]string{{"lower(email::text)"}}, false},
		{[]string{"email", fact.Further}, nil, false},
		{[]string{"alias"}, nil, false},
	} {
		all := callsInTurn(statement("A", servicelog.Reads, "users"), statement("B", servicelog.Writes, "users"), statement("A", servicelog.Writes, "users"))
		all[0].Sought, all[0].Says, all[1].Does, all[1].Written = c.sought, fact.Rows|fact.Empty, fact.Inserts, all[1].Objects
		l := logOf(all)
		l.Window, l.Rows = &servicelog.Window{Opens: all[0].Place(), Closes: all[2].Place()}, []servicelog.Row{{Table: "users", Change: servicelog.Added}}
		l.Tables = schema.Tables{{Name: "users", Columns: []string{"id", "email", "name", "team"}, Unique: c.unique}}
		if repair := Explain(l, violatedState).Repair; strings.Contains(repair, "CREATE UNIQUE INDEX") != c.advised {
			t.Errorf("%v: %s", c, repair)
		}
	}
}

func TestAStatementStaysTextInTheWordsOfACause(t *testing.T) {
	all := callsInTurn(statement("A", servicelog.Reads, "{second}"), statement("A", servicelog.Writes, "request"))
	l := logOf(all)
	l.Kind, l.Window = servicelog.Job, &servicelog.Window{Opens: all[0].Place(), Closes: all[1].Place()}
	if cause := Explain(l, violatedState).Cause; !strings.Contains(cause, "`reads {second}` and its `writes request`") {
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
		}}, &checker.Property{Name: checker.Liveness})
		if strings.HasPrefix(d.Cause, "Unlock on another connection") != blamed || d.Repair == "" {
			t.Errorf("with the unlock on connection %d, the cause is %q, and the repair %q", connection, d.Cause, d.Repair)
		}
	}
}
