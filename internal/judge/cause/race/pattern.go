package race

import (
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// patterns names a race between a read and a write by its anomaly. Where a write has taken effect that no
// serial run makes, the read must have decided whether to write.
var patterns = map[string]string{
	lostUpdate:    "a read-modify-write race",
	limitExceeded: checkThenAct,
	duplicate:     checkThenAct,
	duplicateCall: checkThenAct,
	chargedTwice:  checkThenAct,
	writeSkew:     "write skew",
}

const checkThenAct = "a check-then-act race"

// unprotectedReads are the flaws in which no lock covers the read that a write relies on.
var unprotectedReads = []*flaw{noLock, noLockInside, noSharedLock, lockedLate, oneSidedLock, oneSidedRowLock, missingRow}

// pattern returns a sentence with the field's name for the race, and with the isolation level that allows it.
// It returns "" if the evidence fits no such name.
func (e *evidence) pattern(c *cause, anomaly string) string {
	name := patterns[anomaly]
	if name == "" || !slices.Contains(unprotectedReads, c.flaw) || c.first == nil || c.second == nil {
		return ""
	}
	// The window of a read before the lock may close at that lock, and the write follows.
	acts := c.second.Role == servicelog.Writes || c.flaw == lockedLate
	if c.first.Role != servicelog.Reads || !acts || anomaly == lostUpdate && !c.second.Affects(c.first) {
		return ""
	}
	if level := e.viewOf(c).levelThatAllows(c); level != "" {
		return "This is " + name + ", which a transaction at " + level + " does not prevent."
	}
	return "This is " + name + "."
}

// levelThatAllows returns the isolation level of the transaction in which the race has happened, or "" if there was none.
// A session's default level is not recorded. So the level is READ COMMITTED, at which a plain read keeps nobody out,
// unless the transaction has chosen REPEATABLE READ.
// In MySQL, REPEATABLE READ is the default and allows the same races, so the result names both levels.
func (e *evidence) levelThatAllows(c *cause) string {
	read, write := c.first, c.second
	changesRows := read.IsSQL() && !write.Does.Any(fact.Defines)
	if !changesRows || !e.inOneTransaction(read, write) || c.lock != nil {
		return ""
	}
	choice := e.own.Before(read).Where(func(x *call) bool { return x.Does.Any(fact.KeepsSnapshot) && e.inOneTransaction(x, read) }).Last()
	switch {
	case choice != nil && strings.Contains(strings.ToUpper(choice.Text), "REPEATABLE READ"):
		return "REPEATABLE READ"
	case read.Protocol == "MySQL":
		// The server may be MariaDB, whose newer versions prevent a lost update at REPEATABLE READ. So the claim is only about MySQL.
		return "READ COMMITTED or at MySQL's REPEATABLE READ"
	}
	return "READ COMMITTED"
}
