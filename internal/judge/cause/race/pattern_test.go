package race

import (
	"testing"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

func TestAPatternSaysOnlyWhatTheCallsShow(t *testing.T) {
	const allowed = ", which a transaction at READ COMMITTED does not prevent."
	inTransaction := func(begin string) func(*cause) calls {
		return func(c *cause) calls {
			start := statement("A", "", "")
			start.Text = begin
			start.Does = fact.Begins
			if begin != "BEGIN" {
				start.Does |= fact.KeepsSnapshot
			}
			commit := statement("A", servicelog.Commits, "")
			commit.Does = fact.Commits
			for _, one := range (calls{start, c.first, c.second}) {
				one.InTransaction = true
			}
			return calls{start, c.first, c.second, commit}
		}
	}
	plain := func(c *cause) calls { return calls{c.first, c.second} }
	for name, test := range map[string]struct {
		anomaly string
		story   func(*cause) calls
		want    string
	}{
		"a lost update":   {lostUpdate, inTransaction("BEGIN"), "This is a read-modify-write race" + allowed},
		"no transaction":  {lostUpdate, plain, "This is a read-modify-write race."},
		"a duplicate":     {duplicate, inTransaction("BEGIN"), "This is a check-then-act race" + allowed},
		"no known harm":   {"", plain, ""},
		"repeatable read": {writeSkew, inTransaction("BEGIN ISOLATION LEVEL REPEATABLE READ"), "This is write skew, which a transaction at REPEATABLE READ does not prevent."},
		"MySQL": {lostUpdate, func(c *cause) calls {
			c.first.Protocol = "MySQL"
			return inTransaction("BEGIN")(c)
		}, "This is a read-modify-write race, which a transaction at READ COMMITTED or at MySQL's REPEATABLE READ does not prevent."},
		"an earlier write": {duplicate, func(c *cause) calls {
			return calls{statement("A", servicelog.Writes, "teams"), c.first, c.second}
		}, "This is a check-then-act race."},
		"a write to another server": {duplicate, func(c *cause) calls {
			c.second.Server = "redis"
			return plain(c)
		}, "This is a check-then-act race."},
		"two writes": {lostUpdate, func(c *cause) calls {
			c.first.Role = servicelog.Writes
			return plain(c)
		}, ""},
		"a read before the lock": {limitExceeded, func(c *cause) calls {
			c.flaw = lockedLate
			c.second.Role = servicelog.Locks
			c.lock = c.second
			return plain(c)
		}, "This is a check-then-act race."},
		"an expired lease": {duplicate, func(c *cause) calls {
			c.flaw = noFencing
			return plain(c)
		}, ""},
	} {
		c := &cause{flaw: noLock, own: "A", first: statement("A", servicelog.Reads, "accounts"), second: statement("A", servicelog.Writes, "accounts")}
		e := &evidence{Log: logOf(callsInTurn(test.story(c)...))}
		e.own, e.other = sidesOf(e.Log)
		if got := e.pattern(c, test.anomaly); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}
