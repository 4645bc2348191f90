package tour

import (
	"fmt"
	"net/http"
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// routine has the writes that a service makes for many routes, even for those that only read: it renews a session,
// or counts toward a rate limit. One request is raced for each of them. Otherwise all routes would change data, and
// any two would make a pair.
type routine map[statement]*Exchange // with the request that is raced

type statement string

func statementOf(c *servicelog.Call) statement {
	return statement(fmt.Sprint(c.Form, c.Command, c.Objects))
}

func routineOf(exchanges []*Exchange) routine {
	const fewestRoutes, share = 4, 3 // and a third of all
	routes, senders, found := map[string]bool{}, map[statement]map[string]bool{}, routine{}
	for _, e := range exchanges {
		for _, c := range e.Calls {
			if routes[e.Route] = true; !hasEffect(c) {
				continue
			}
			s := statementOf(c)
			if senders[s] == nil {
				senders[s] = map[string]bool{}
			}
			if senders[s][e.Route] = true; found[s] == nil && isSafe(e.Method) && e.Status < http.StatusBadRequest {
				found[s] = e
			}
		}
	}
	for s := range found {
		if len(senders[s]) < max(fewestRoutes, len(routes)/share) {
			delete(found, s)
		}
	}
	return found
}

// own returns the calls of a request without its routine. A request that is meant to write, and has no other write, keeps all.
func (r routine) own(e *Exchange, calls servicelog.Calls) servicelog.Calls {
	own := calls.Where(func(c *servicelog.Call) bool { raced := r[statementOf(c)]; return raced == nil || raced == e })
	if !isSafe(e.Method) && e.Status < http.StatusBadRequest && !slices.ContainsFunc(own, hasEffect) {
		return calls
	}
	return own
}

// ownSighting is own for a sighting. It also leaves out the changes to tables that only the routine writes.
func (r routine) ownSighting(e *Exchange, s Sighting) Sighting {
	all := s.Calls
	writes := func(calls servicelog.Calls, table string) bool {
		return slices.ContainsFunc(calls, func(c *servicelog.Call) bool {
			return hasEffect(c) && slices.ContainsFunc(c.Written, func(name string) bool { return bare(name) == bare(table) })
		})
	}
	s.Calls = r.own(e, all)
	s.Changes = slices.DeleteFunc(s.Changes, func(c contents.Change) bool { return writes(all, c.Table) && !writes(s.Calls, c.Table) })
	return s
}
