package plan

import (
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// This file says which calls may conflict, judging by what they name. overlap.go corrects that with their results.

// likelihood says how likely two calls are to conflict.
type likelihood int

const (
	impossible likelihood = iota
	possible              // the calls name different data, but the names may be incomplete
	likely
)

// conflict is the dependency relation: two calls conflict if they may use the same data, and one of them may write.
// The other functions in this file add what transactions hide or reveal.
func conflict(c, other *servicelog.Call) likelihood {
	switch {
	case c.Server != other.Server, !mayWrite(c) && !mayWrite(other):
		return impossible
	case c.MayShare(other):
		return likely
	case hasVagueNames(c), hasVagueNames(other):
		return possible
	}
	return impossible
}

func mayConflict(c, other *servicelog.Call) bool {
	return conflict(c, other) >= possible && !hasOnlyLongValue(c, other)
}

// hasOnlyLongValue reports whether two calls name different tables, and seem to conflict only because a long value hides
// the end of a statement. That end is nearly always a condition. If it uses another table, the results will show that.
func hasOnlyLongValue(c, other *servicelog.Call) bool {
	isUnderstood := func(c *servicelog.Call) bool {
		return !c.Does.Any(fact.Unknown) || (c.Does.Any(fact.LongValue) && c.Result != 0)
	}
	areUnderstood := isUnderstood(c) && isUnderstood(other)
	return (c.Does | other.Does).Any(fact.LongValue) && areUnderstood && !c.Shares(other)
}

// hasVagueNames reports whether a call may use other keys than those in c.Objects.
func hasVagueNames(c *servicelog.Call) bool {
	mayNameRange := c.Protocol == "gRPC" // etcd
	isMasked := func(name string) bool { return strings.Contains(name, secret.Mask) }
	return mayNameRange || c.Does.Any(fact.Waits) || slices.ContainsFunc(c.Objects, isMasked)
}

// worstConflict returns the highest likelihood that c conflicts with one of rivals. It does not look into transactions,
// so a commit counts as a write to everything in its server.
func worstConflict(c *servicelog.Call, rivals servicelog.Calls) (worst likelihood) {
	hasDataRole := c.Role != "" && c.Role != servicelog.Begins && c.Role != servicelog.Aborts
	usesData := hasDataRole || c.Does.Any(fact.Unknown|fact.Reads|fact.Writes) // a call on the table of a queue or a lock has no role
	for _, rival := range rivals {
		involvesCommit := c.Role == servicelog.Commits || (rival.Role == servicelog.Commits && changes(c))
		if involvesCommit && c.Server == rival.Server {
			return likely
		}
		if usesData {
			worst = max(worst, conflict(c, rival))
		}
	}
	return worst
}

// action is a call, with what its transaction makes of it.
type action struct {
	*servicelog.Call
	reveals       servicelog.Calls // the writes that become visible, or lose their locks, because the call ends their transaction
	takesSnapshot bool             // the call fixes what the later reads of its transaction see
}

// actionsOf returns an action for each call of one request.
func actionsOf(calls servicelog.Calls) (all []action) {
	open := map[int]servicelog.Calls{} // by connection: the calls since the last BEGIN, COMMIT or ROLLBACK, including that one
	for _, c := range calls {
		earlier := open[c.Connection]
		x := action{Call: c}
		if endsTransaction(c) {
			x.reveals = earlier.Where(func(w *servicelog.Call) bool { return mayWrite(w) && !endsTransaction(w) })
		}
		if isFirst := len(earlier) == 1 && earlier[0].Role == servicelog.Begins; isFirst {
			x.takesSnapshot = c.Protocol == "MySQL" || keepsSnapshot(calls.Beside(c))
		}
		if endsTransaction(c) || c.Role == servicelog.Begins {
			earlier = nil
		}
		open[c.Connection] = append(earlier, c)
		all = append(all, x)
	}
	return all
}

func keepsSnapshot(calls servicelog.Calls) bool {
	return slices.ContainsFunc(calls, func(c *servicelog.Call) bool { return c.Does.Any(fact.KeepsSnapshot) })
}

// interferes reports whether the order of x and rival matters. rivalWaits means that rival has been sent, but is blocked
// in its server. conflicts decides about two single calls, of which the first belongs to the request of x.
func (x action) interferes(rival *servicelog.Call, rivalWaits bool, conflicts func(c, rival *servicelog.Call) bool) bool {
	if x.Role == servicelog.Begins || rival.Role == servicelog.Begins || endsTransaction(rival) {
		return false
	}
	rivalOnlyReads := !mayWrite(rival) && rival.Role != servicelog.Denied
	switch {
	case endsTransaction(x.Call):
		return slices.ContainsFunc(x.reveals, func(write *servicelog.Call) bool { return conflicts(write, rival) })
	case mayWrite(rival) && x.takesSnapshot:
		return x.Server == rival.Server
	case isUncommitted(x.Call) && (rivalWaits || rivalOnlyReads): // the rival sees nothing before the commit
		return false
	case rivalWaits && !mayWrite(x.Call): // a blocked write cannot change what x reads
		return false
	}
	return conflicts(x.Call, rival)
}

// mayInterfere reports whether the names allow x to interfere with one of rivals.
func (x action) mayInterfere(rivals servicelog.Calls) bool {
	return slices.ContainsFunc(rivals, func(rival *servicelog.Call) bool { return x.interferes(rival, false, mayConflict) })
}

// areUnrelated reports whether no call of one request is likely to conflict with the other request.
func (p *Plan) areUnrelated(pair [2]int) bool {
	rivals := p.Requests[pair[1]].Calls()
	return !slices.ContainsFunc(p.Requests[pair[0]].Calls(), func(c *servicelog.Call) bool { return worstConflict(c, rivals) == likely })
}
