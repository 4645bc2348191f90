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

// Independent reports whether two requests commute, and so need no race: they change different rows, and each behaves
// after the other as it does alone. alone has one run of each request. inTurn has both orders, and their prefixes.
func Independent(c *program.Config, idle Idle, alone, inTurn []Run) bool {
	m := New(c, strings.Clone)
	m.Requests = make([]Profile, len(alone))
	_ = idle.teach(m) // Idle never returns an error
	m.Serials.add(slices.Concat(inTurn, alone)...)
	m.Serials.update()
	for _, order := range [][]int{{0, 1}, {1, 0}} {
		if !m.Serials.addsUp(order[0], order[1]) || rewrites(alone[order[0]], alone[order[1]]) {
			return false
		}
	}
	return true
}

// addsUp reports whether request j keeps its answer after request i, and both together change what each changes alone.
func (s *Serials) addsUp(i, j int) bool {
	first := s.firstView(i)
	second := s.firstView(j)
	both := s.firstView(i, j)
	if both.Answers[1] != second.Answers[0] {
		return false
	}
	sum := slices.Concat(first.Rows, second.Rows)
	return servicelog.CompareExactly(withoutTouches(sum), withoutTouches(both.Rows)) == nil
}

// withoutTouches drops the rows in which only a timestamp has changed. Two unrelated requests may both renew a login.
func withoutTouches(rows []servicelog.Row) []servicelog.Row {
	return slices.DeleteFunc(slices.Clone(rows), func(r servicelog.Row) bool { return r.Spare && r.Change == servicelog.Changed })
}

// rewrites reports whether run writes unchanged values back to a table that other changes.
// In a race, such a write can undo the change.
func rewrites(run, other Run) bool {
	onlyOtherChanges := func(table string) bool { return !run.changesTable(table) && other.changesTable(table) }
	return slices.ContainsFunc(run.Calls, func(c *servicelog.Call) bool {
		writes := c.Role == servicelog.Writes && !c.Background && !c.HadNoEffect()
		return writes && !c.Does.Any(fact.Inserts) && slices.ContainsFunc(c.Written, onlyOtherChanges)
	})
}

func (r Run) changesTable(table string) bool {
	return slices.ContainsFunc(r.Changes, func(c contents.Change) bool { return schema.Same(c.Table, table) })
}
