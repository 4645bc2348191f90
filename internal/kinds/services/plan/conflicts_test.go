package plan

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// callsOf reads statements of PostgreSQL such as "BEGIN; SELECT stock; UPDATE stock; COMMIT". CALL is a procedure.
func callsOf(text string) (calls servicelog.Calls) {
	roles := map[string]servicelog.Role{
		"BEGIN": servicelog.Begins, "COMMIT": servicelog.Commits, "SELECT": servicelog.Reads, "UPDATE": servicelog.Writes,
	}
	inTransaction := false
	for statement := range strings.SplitSeq(text, ";") {
		words := strings.Fields(statement)
		c := &servicelog.Call{Copy: a, Server: "db", Protocol: "PostgreSQL", Role: roles[words[0]], Sent: int64(len(calls) + 1)}
		c.Objects = append(c.Objects, words[1:]...)
		switch words[0] {
		case "BEGIN", "COMMIT":
			inTransaction = words[0] == "BEGIN"
		case "CALL":
			c.Does = fact.Unknown
		}
		c.InTransaction = inTransaction
		calls = append(calls, c)
	}
	return calls
}

func TestWhichCallsConflict(t *testing.T) {
	for _, c := range []struct {
		protocol, calls string
		want            likelihood
	}{
		{protocol: "PostgreSQL", calls: "SELECT accounts; UPDATE accounts", want: likely},
		{protocol: "PostgreSQL", calls: "SELECT Accounts; UPDATE accounts", want: likely},
		{protocol: "MySQL", calls: "SELECT shop.ACCOUNTS; UPDATE accounts", want: likely},
		{protocol: "PostgreSQL", calls: "SELECT accounts; CALL debit", want: likely},
		{protocol: "PostgreSQL", calls: "SELECT accounts; SELECT accounts"},
		{protocol: "PostgreSQL", calls: "UPDATE orders; UPDATE accounts"},
		{protocol: "RESP", calls: "SELECT Accounts; UPDATE accounts"},
		{protocol: "RESP", calls: "SELECT a.count; UPDATE b.count"},
		{protocol: "RESP", calls: "SELECT token:" + secret.Mask + "; UPDATE token:*", want: possible},
		{protocol: "gRPC", calls: "SELECT seats/; UPDATE seats/*", want: possible},
	} {
		pair := callsOf(c.calls)
		for _, call := range pair {
			call.Protocol = c.protocol
		}
		if conflict(pair[0], pair[1]) != c.want || conflict(pair[1], pair[0]) != c.want {
			t.Errorf("%s in %s: want %v", c.calls, c.protocol, c.want)
		}
	}
}

func TestWhereAHoldCanRace(t *testing.T) {
	for _, c := range []struct{ held, rival, want string }{
		{held: "SELECT stock; SELECT prices; UPDATE stock; SELECT users", rival: "UPDATE stock", want: "[false true true false]"},
		{held: "SELECT Stock; UPDATE orders; SELECT STOCK", rival: "UPDATE stock", want: "[false true true]"},
		{held: "BEGIN; UPDATE stock; COMMIT", rival: "SELECT stock", want: "[false false true]"},
		{held: "SELECT users; UPDATE users; UPDATE logs", rival: "UPDATE stock", want: "[false true false]"},
	} {
		p := New(&program.Config{}, learn.Knowledge{})
		if got := fmt.Sprint(p.canRace(overlap{calls: callsOf(c.held), rivals: callsOf(c.rival)})); got != c.want {
			t.Errorf("%s beside %s: got %s, want %s", c.held, c.rival, got, c.want)
		}
	}
}

func TestWhichRequestsAreAtomic(t *testing.T) {
	for calls, want := range map[string]bool{
		"SELECT stock; UPDATE stock":                 true,
		"BEGIN; UPDATE stock; UPDATE orders; COMMIT": true,
		"UPDATE stock; UPDATE orders":                false,
		"BEGIN; UPDATE stock; COMMIT; CALL ship":     false,
	} {
		var profile learn.Profile
		for _, c := range callsOf(calls) {
			profile.Steps = append(profile.Steps, learn.Step{Call: c})
		}
		if got := New(&program.Config{}, learn.Knowledge{Requests: []learn.Profile{profile}}).isAtomic(0); got != want {
			t.Errorf("%s: got %v, want %v", calls, got, want)
		}
	}
}
