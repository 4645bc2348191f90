package routes

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// routine has the writes that a service makes for many routes, even for routes that only read. Examples are the renewal
// of a login and the counter of a rate limit. Each write maps to its owner: the one request that is raced for it.
// If a routine write counted for every request, all routes would change data, and any two would make a pair.
type routine map[statement]*Request

// statement is equal for calls that differ only in their values.
type statement string

func statementOf(c *servicelog.Call) statement {
	return statement(fmt.Sprint(c.Form, c.Command, c.Objects))
}

// findRoutine returns the routine writes. A write is routine if at least four routes and a third of all routes send it,
// and a successful read-only request, such as a GET, is among the senders. The first such request owns the write.
func findRoutine(requests []*Request) routine {
	const fewestRoutes = 4
	owners := routine{}
	routesWithCalls := map[string]bool{}
	senders := map[statement]map[string]bool{} // the routes that send each write
	for _, r := range requests {
		for _, c := range r.Calls {
			routesWithCalls[r.Route] = true
			if !hasEffect(c) {
				continue
			}
			write := statementOf(c)
			if senders[write] == nil {
				senders[write] = map[string]bool{}
			}
			senders[write][r.Route] = true
			if owners[write] == nil && r.isSafe() && !r.isRefused() {
				owners[write] = r
			}
		}
	}
	threshold := max(fewestRoutes, len(routesWithCalls)/3)
	maps.DeleteFunc(owners, func(write statement, _ *Request) bool { return len(senders[write]) < threshold })
	return owners
}

// hasAllWrites reports whether each write in calls is a routine write.
func (owners routine) hasAllWrites(calls servicelog.Calls) bool {
	return !slices.ContainsFunc(calls, func(c *servicelog.Call) bool { return hasEffect(c) && owners[statementOf(c)] == nil })
}

// ownCalls returns calls without the routine writes that r does not own.
// A request such as a successful POST keeps all calls if it has no other write: the routine write is then its purpose.
func (owners routine) ownCalls(r *Request, calls servicelog.Calls) servicelog.Calls {
	own := calls.Where(func(c *servicelog.Call) bool {
		owner := owners[statementOf(c)]
		return owner == nil || owner == r
	})
	if r.shouldWrite() && !slices.ContainsFunc(own, hasEffect) {
		return calls
	}
	return own
}

// strip returns a replay of r without its routine writes, and without the changes to tables that only those writes name.
func (owners routine) strip(r *Request, replay Replay) Replay {
	all := replay.Calls
	own := owners.ownCalls(r, all)
	isRoutine := func(c contents.Change) bool { return writesTable(all, c.Table) && !writesTable(own, c.Table) }
	replay.Calls = own
	replay.Changes = slices.DeleteFunc(slices.Clone(replay.Changes), isRoutine)
	replay.Filtered = slices.DeleteFunc(slices.Clone(replay.Filtered), isRoutine)
	return replay
}
