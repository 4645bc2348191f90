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

// results sets the result of each call to a digit of text. A star after the digit marks a generated value.
func results(calls servicelog.Calls, text string) servicelog.Calls {
	for n, word := range strings.Fields(text) {
		calls[n].Command = fmt.Sprint(n)
		calls[n].Result = uint32(word[0] - '0')
		calls[n].Generated = strings.HasSuffix(word, "*")
	}
	return calls
}

func TestWhichCallMattersFirst(t *testing.T) {
	const held = "SELECT users; SELECT stock; SELECT summary; UPDATE orders"
	for name, c := range map[string]struct {
		alone, overtaken string
		change           func(*overlap)
		want             int
	}{
		"a changed result":        {alone: "1 1 1 1", overtaken: "1 2 1 1", want: 1},
		"no changed result":       {alone: "1 1 1 1", overtaken: "1 1 1 1", want: 4},
		"a read through a view":   {alone: "1 1 1 1", overtaken: "1 1 2 1", want: 2},
		"a generated value":       {alone: "1 1* 1 1", overtaken: "1 1* 1 1", want: 1},
		"a result that is unread": {alone: "1 0 1 1", overtaken: "1 0 1 1", want: 1},
		"a generated value in a row of its own": {alone: "1 1* 1 1", overtaken: "1 1* 1 1", want: 4, change: func(o *overlap) {
			o.ownRows = map[string]bool{"stock": true}
		}},
		"a serializable transaction": {alone: "1 1 1 1", overtaken: "1 1 1 1", want: 1, change: func(o *overlap) {
			o.calls[0].Does |= fact.KeepsSnapshot
		}},
		"a write that the rival sees through a view": {alone: "1 1 1 1", overtaken: "1 1 1 1", want: 3, change: func(o *overlap) {
			o.later[0].Result = 2
		}},
		"a long value": {alone: "1 1 1 1", overtaken: "1 1 1 1", want: 4, change: func(o *overlap) {
			o.rivals[1].Does |= fact.Unknown | fact.LongValue
		}},
		"a long value before a condition on the rival's table": {alone: "1 1 1 1", overtaken: "1 1 1 2", want: 3, change: func(o *overlap) {
			o.calls[3].Does |= fact.Unknown | fact.LongValue
		}},
		"a function": {alone: "1 1 1 1", overtaken: "1 1 1 1", want: 3, change: func(o *overlap) {
			o.rivals[1].Does |= fact.Unknown
		}},
	} {
		const rival = "SELECT totals; UPDATE stock"
		o := overlap{calls: results(callsOf(held), c.alone), overtaken: results(callsOf(held), c.overtaken)}
		o.rivals = results(callsOf(rival), "1 1")
		o.later = results(callsOf(rival), "1 1")
		if c.change != nil {
			c.change(&o)
		}
		if got := o.dependence().equivalentHolds().Last; got != c.want {
			t.Errorf("%s: got call %d, want %d", name, got, c.want)
		}
	}
}

// The request reads the region while it looks for the customer, and then adds the customer.
func TestAHoldSaysNothingAboutAConcurrentBranch(t *testing.T) {
	const held = "SELECT customers; SELECT regions; UPDATE customers; SELECT countries; UPDATE carts"
	o := overlap{calls: results(callsOf(held), "1 1 1 1 1"), from: 1, overtaken: results(callsOf(held), "1 1 1 1 1")}
	for n, answered := range []int64{1, 11, 3, 12, 13} {
		o.overtaken[n].Answered = answered
	}
	alike := o.during(results(callsOf("SELECT customers; UPDATE carts"), "1 1"), 10, nil).dependence().equivalentHolds()
	if alike.contain(2) || !alike.contain(3) {
		t.Errorf("the hold at the regions stands for %+v", alike)
	}
}
