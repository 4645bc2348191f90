package plan

import (
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// This file is a partial-order reduction. Two orders of calls end alike unless they swap two calls that conflict.
// For example, A sends
//
//	SELECT stock; SELECT prices; UPDATE stock
//
// and B only updates the stock. Holding A at its second call gives the same result as holding A at its third,
// so only one of these stories is played.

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
	usesData := hasDataRole || c.Does.Any(fact.Unknown)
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

// interferes reports whether the order of c and rival matters. calls lists all calls of c's request, to find c's transaction.
// rivalWaits means that rival has been sent, but is blocked in its server.
func interferes(calls servicelog.Calls, c, rival *servicelog.Call, rivalWaits bool) bool {
	if !mayWrite(c) && !mayWrite(rival) && !endsTransaction(c) { // fast path: skip the search for the transaction
		return false
	}
	if c.Role == servicelog.Begins || rival.Role == servicelog.Begins || endsTransaction(rival) {
		return false
	}
	connection := calls.Beside(c)
	boundary := connection.Before(c).With(servicelog.Begins, servicelog.Commits, servicelog.Aborts).Last()
	rivalOnlyReads := !mayWrite(rival) && rival.Role != servicelog.Denied
	switch {
	case endsTransaction(c): // the end reveals the transaction's writes, and frees their locks
		isRevealed := func(earlier *servicelog.Call) bool { return mayWrite(earlier) && conflict(earlier, rival) >= possible }
		return slices.ContainsFunc(connection.Before(c).After(boundary), isRevealed)
	case mayWrite(rival) && takesSnapshot(connection, boundary, c):
		return c.Server == rival.Server
	case isUncommitted(c) && (rivalWaits || rivalOnlyReads): // the rival sees nothing before the commit
		return false
	case rivalWaits && !mayWrite(c): // a blocked write cannot change what c reads
		return false
	}
	return conflict(c, rival) >= possible
}

// takesSnapshot reports whether c fixes what the later reads of its transaction see.
// boundary is the last BEGIN, COMMIT or ROLLBACK before c on its connection, or nil.
func takesSnapshot(connection servicelog.Calls, boundary, c *servicelog.Call) bool {
	isFirst := boundary != nil && boundary.Role == servicelog.Begins && connection.After(boundary).First() == c
	keepsSnapshot := func(other *servicelog.Call) bool { return other.Does.Any(fact.KeepsSnapshot) }
	return isFirst && (c.Protocol == "MySQL" || slices.ContainsFunc(connection, keepsSnapshot))
}

func interferesWithAny(calls servicelog.Calls, c *servicelog.Call, rivals servicelog.Calls) bool {
	return slices.ContainsFunc(rivals, func(rival *servicelog.Call) bool { return interferes(calls, c, rival, false) })
}

// canRace reports for each call whether a hold there can give a result that no serial run has. That needs one conflict with
// rivals before the hold, and another after it. A conflicting write needs no earlier conflict, because the request
// may have made its check in memory.
func (p *Plan) canRace(calls, rivals servicelog.Calls) []bool {
	if !p.isReduced() {
		return slices.Repeat([]bool{true}, len(calls))
	}
	conflicts := make([]bool, len(calls))
	for n, c := range calls {
		conflicts[n] = interferesWithAny(calls, c, rivals)
	}
	races := make([]bool, len(calls))
	if len(calls) > 0 && !slices.Contains(conflicts, true) { // keep one hold: the requests may share a file or a cache
		races[slices.Index(calls, firstEffect(calls))] = true
		return races
	}
	for n, c := range calls {
		isBetweenConflicts := slices.Contains(conflicts[:n], true) && slices.Contains(conflicts[n:], true)
		races[n] = isBetweenConflicts || (changes(c) && conflicts[n])
	}
	return races
}

// EquivalentTo returns a predicate for the stories that would end like played, whose theme must be Overtake. A story is
// equivalent if no call between its hold and the hold of played interferes with the calls of B.
func (p *Plan) EquivalentTo(played Story, log *servicelog.Log) func(Story) bool {
	held := log.Calls.Held()
	if held == nil || log.Fault() != "" {
		return func(Story) bool { return false }
	}
	calls := p.Requests[played.Pair[0]].Calls()
	rivals := log.Calls.Of(b).Where(func(c *servicelog.Call) bool { return c.Sent < held.HeldUntil })
	blocked := rivals.Where(func(c *servicelog.Call) bool { return c.Answered == 0 || c.Answered > held.HeldUntil })
	// Check all calls of B if no call of A explains where B stopped, because B may get further during another hold.
	mayStopRival := func(c *servicelog.Call) bool { return changes(c) && interferesWithAny(calls, c, rivals) }
	if !slices.ContainsFunc(calls[:played.Step], mayStopRival) {
		rivals = append(rivals, p.Requests[played.Pair[1]].Calls()...)
	}
	return func(s Story) bool {
		if s.Theme != Overtake || s.Pair != played.Pair {
			return false
		}
		for _, c := range calls[min(s.Step, played.Step):max(s.Step, played.Step)] {
			for _, rival := range rivals {
				staysBlocked := s.Step > played.Step && slices.Contains(blocked, rival)
				if interferes(calls, c, rival, staysBlocked) {
					return false
				}
			}
		}
		return true
	}
}

// areUnrelated reports whether no call of one request is likely to conflict with the other request.
func (p *Plan) areUnrelated(pair [2]int) bool {
	rivals := p.Requests[pair[1]].Calls()
	return !slices.ContainsFunc(p.Requests[pair[0]].Calls(), func(c *servicelog.Call) bool { return worstConflict(c, rivals) == likely })
}
