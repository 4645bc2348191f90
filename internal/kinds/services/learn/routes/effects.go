package routes

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// hasEffect reports whether a call may have changed data.
func hasEffect(c *servicelog.Call) bool {
	if c.Does.Any(fact.Unknown) {
		return true
	}
	writes := c.Role == servicelog.Writes || c.Does.Any(fact.Writes)
	return writes && !c.Failed && !c.HadNoEffect()
}

// effectsOf returns the commands of the calls that may have changed data, such as UPDATE:accounts.
func effectsOf(calls servicelog.Calls) map[string]bool {
	effects := map[string]bool{}
	for _, c := range calls {
		if hasEffect(c) {
			effects[c.Command] = true
		}
	}
	return effects
}

// writesTable reports whether one of calls names table as its target, and may have changed it.
func writesTable(calls servicelog.Calls, table string) bool {
	isTable := func(name string) bool { return schema.Same(name, table) }
	return slices.ContainsFunc(calls, func(c *servicelog.Call) bool {
		return hasEffect(c) && slices.ContainsFunc(c.Written, isTable)
	})
}

func hasUnknownProtocol(c *servicelog.Call) bool { return c.Protocol == "" }

// mayChangeUnseen reports whether a call goes to a server whose changes a recording does not show.
func mayChangeUnseen(c *servicelog.Call) bool {
	return c.Server == servicelog.API || hasUnknownProtocol(c)
}
