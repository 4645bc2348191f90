package learn

import (
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// Independent reports whether two requests need no race: they change different rows, and in either order each
// answers and changes what it does alone. alone has a run of each, and inTurn both orders with their beginnings.
func Independent(c *program.Config, idle Idle, alone, inTurn []Run) bool {
	m := New(c, strings.Clone)
	m.Requests = make([]Profile, len(alone))
	_ = idle.teach(m) // it never fails
	m.learnNoise(slices.Concat(inTurn, alone)...)
	m.update()
	// Updates of a timestamp alone do not count, because two unrelated requests may both renew their session.
	telling := func(rows []servicelog.Row) []servicelog.Row {
		return slices.DeleteFunc(slices.Clone(rows), func(r servicelog.Row) bool { return r.Spare && r.Change == servicelog.Changed })
	}
	for _, order := range [][]int{{0, 1}, {1, 0}} {
		first, second, both := m.serialView(order[0]), m.serialView(order[1]), m.serialView(order...)
		if both.Answers[1] != second.Answers[0] || servicelog.CompareExactly(telling(slices.Concat(first.Rows, second.Rows)), telling(both.Rows)) != nil ||
			rewrites(alone[order[0]], alone[order[1]]) {
			return false
		}
	}
	return true
}

// rewrites reports whether a run writes rows without changing them, in a table that another run changes. Such a write can undo the other's.
func rewrites(run, other Run) bool {
	changes := func(r Run, table string) bool {
		return slices.ContainsFunc(r.Changes, func(c contents.Change) bool { return schema.Same(c.Table, table) })
	}
	return slices.ContainsFunc(run.Calls, func(c *servicelog.Call) bool {
		return c.Role == servicelog.Writes && !c.Background && !c.HadNoEffect() && !c.Does.Any(fact.Inserts) &&
			slices.ContainsFunc(c.Written, func(table string) bool { return !changes(run, table) && changes(other, table) })
	})
}
