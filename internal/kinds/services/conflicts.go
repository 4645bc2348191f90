package services

import (
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// This file says which stories can differ. Two orders of calls end alike unless they swap two calls that conflict.

// changes reports whether a call changes data or a lock.
func changes(c *servicelog.Call) bool {
	return slices.Contains([]servicelog.Role{servicelog.Locks, servicelog.Unlocks, servicelog.Writes, servicelog.Commits, servicelog.Counts}, c.Role)
}

// conflicts reports whether the order of a call and some others can matter. What is not known can.
func conflicts(c *servicelog.Call, others servicelog.Calls) bool {
	return slices.ContainsFunc(others, func(other *servicelog.Call) bool {
		commits := c.Server == other.Server && (c.Role == servicelog.Commits || other.Role == servicelog.Commits && changes(c))
		touches := c.Role != "" && c.Role != servicelog.Begins && c.Role != servicelog.Aborts || c.Does.Any(fact.Unknown)
		return commits || touches && c.MayShare(other) && (changes(c) || changes(other))
	})
}

// touchSameData reports whether two calls may use the same table or key. Calls to Redis are compared by their exact keys.
func touchSameData(c, other *servicelog.Call) bool {
	isMasked := func(name string) bool { return strings.Contains(name, secret.Mask) }
	switch {
	case c.Server != other.Server:
		return false
	case c.Protocol == "gRPC", (c.Does | other.Does).Any(fact.Unknown | fact.Waits), slices.ContainsFunc(slices.Concat(c.Objects, other.Objects), isMasked):
		return true // a call of etcd may name a range of keys
	}
	return c.Shares(other)
}

func endsTransaction(c *servicelog.Call) bool {
	return c.Role == servicelog.Commits || c.Role == servicelog.Aborts
}

// interferes reports whether it matters that a call of a request comes before or after the call of a rival.
// calls are those of the request. A rival that waits has been sent, and gets its turn only later.
func interferes(calls servicelog.Calls, c, rival *servicelog.Call, waits bool) bool {
	writes := func(c *servicelog.Call) bool {
		return changes(c) || c.Does.Any(fact.Unknown|fact.Writes) && c.Role != servicelog.Denied
	}
	if !writes(c) && !writes(rival) && !endsTransaction(c) { // most pairs end here, before the search for the transaction
		return false
	}
	own := calls.Beside(c)
	begin := own.Before(c).With(servicelog.Begins, servicelog.Commits, servicelog.Aborts).Last()
	switch {
	case c.Role == servicelog.Begins, rival.Role == servicelog.Begins, endsTransaction(rival):
		return false
	case endsTransaction(c): // it shows the writes of its transaction, and frees their locks
		return slices.ContainsFunc(own.Before(c).After(begin), func(w *servicelog.Call) bool { return writes(w) && touchSameData(w, rival) })
	case begin != nil && begin.Role == servicelog.Begins && own.After(begin).First() == c && writes(rival) &&
		(c.Protocol == "MySQL" || slices.ContainsFunc(own, func(other *servicelog.Call) bool { return other.Does.Any(fact.KeepsSnapshot) })):
		return c.Server == rival.Server // it takes the snapshot for the later reads
	case c.Protocol == "PostgreSQL" && c.InTransaction && (c.Role == servicelog.Writes || c.UntilCommit) && (waits || !writes(rival) && rival.Role != servicelog.Denied):
		return false // nobody sees it before the commit
	}
	return (writes(c) || writes(rival) && !waits) && touchSameData(c, rival)
}

// interferesWithAny reports whether c interferes with one of rivals, none of which waits.
func interferesWithAny(calls servicelog.Calls, c *servicelog.Call, rivals servicelog.Calls) bool {
	return slices.ContainsFunc(rivals, func(rival *servicelog.Call) bool { return interferes(calls, c, rival, false) })
}

// canRace reports for each call of a request whether a hold there can end differently from one request after
// another. That takes a conflict before the hold, and one after it. A first conflict counts if it writes, because
// the check for it may have used no server.
func (p plan) canRace(calls, rivals servicelog.Calls) []bool {
	if !p.isReduced() {
		return slices.Repeat([]bool{true}, len(calls))
	}
	races, conflict := make([]bool, len(calls)), make([]bool, len(calls))
	for n, c := range calls {
		conflict[n] = interferesWithAny(calls, c, rivals)
	}
	if !slices.Contains(conflict, true) && len(calls) > 0 { // the requests may still share a file or a cache
		races[slices.Index(calls, firstEffect(calls))] = true
		return races
	}
	for n, c := range calls {
		races[n] = slices.Contains(conflict[n:], true) && (slices.Contains(conflict[:n], true) || changes(c) && conflict[n])
	}
	return races
}

// sameAs returns a function that reports whether a story would end like an overtaking that has been played. That is
// so if the calls between the two holds do not interfere with what the second request has sent during the hold.
func (p plan) sameAs(played story, log *servicelog.Log) func(story) bool {
	calls := p.Requests[played.pair[0]].Calls()
	held := log.Calls.Held()
	if held == nil || log.Fault() != "" {
		return func(story) bool { return false }
	}
	rivals := log.Calls.Of(b).Where(func(c *servicelog.Call) bool { return c.Sent < held.HeldUntil })
	waiting := rivals.Where(func(c *servicelog.Call) bool { return c.Answered == 0 || c.Answered > held.HeldUntil })
	// Unless a server shows what has stopped the second request, it may get further at another hold.
	if !slices.ContainsFunc(calls[:played.step], func(c *servicelog.Call) bool { return changes(c) && interferesWithAny(calls, c, rivals) }) {
		rivals = append(rivals, p.Requests[played.pair[1]].Calls()...)
	}
	return func(x story) bool {
		return x.theme == overtake && x.pair == played.pair && !slices.ContainsFunc(calls[min(x.step, played.step):max(x.step, played.step)], func(c *servicelog.Call) bool {
			return slices.ContainsFunc(rivals, func(rival *servicelog.Call) bool {
				return interferes(calls, c, rival, x.step > played.step && slices.Contains(waiting, rival))
			})
		})
	}
}

// isAtomic reports whether a fault can only let a request happen as a whole or not at all: the request has one
// commit before its answer, no lock beyond that, and no outside call.
func (p plan) isAtomic(i int) bool {
	r := p.Requests[i]
	lasting := r.Calls().Where(func(c *servicelog.Call) bool {
		return (changes(c) && c.Role != servicelog.Counts || c.Does.Any(fact.Unknown)) && !(c.InTransaction && (c.Role == servicelog.Writes || c.UntilCommit) && c.Protocol == "PostgreSQL")
	})
	return len(lasting) <= 1 && r.Lease() == 0 && !r.Lingers && p.config.Invariant == "" &&
		!slices.ContainsFunc(r.Calls(), func(c *servicelog.Call) bool { return c.Server == servicelog.API })
}
