package judge

import (
	"maps"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/candidate"
	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// meeting says that two operations have raced for one row of a table. The operation with the smaller name is first.
type meeting struct {
	first, second *routes.Operation
	table         string
}

func meetingOf(round plan.Round, table string) meeting {
	m := meeting{first: round.Operations[0], second: round.Operations[1], table: schema.Fold(table)}
	if m.second.Name < m.first.Name {
		m.first, m.second = m.second, m.first
	}
	return m
}

// noteMeetings remembers the rows that both requests of a recorded pair have changed. Such a pair needs no aim.
func (rs *Routes) noteMeetings(round plan.Round, requests []learn.Profile) {
	if round.Type != candidate.Pair || round.Phase != plan.Races || len(requests) != 2 {
		return
	}
	for _, row := range requests[0].Rows {
		if slices.ContainsFunc(requests[1].Rows, func(other servicelog.Row) bool { return isSameRow(row, other) }) {
			rs.met[meetingOf(round, row.Table)] = true
		}
	}
}

// isSameRow reports whether two updates have the same key, and that key is no generated value.
func isSameRow(a, b servicelog.Row) bool {
	areUpdates := a.Change == servicelog.Changed && b.Change == servicelog.Changed
	eitherIsSpare := a.Spare || b.Spare
	key := unchangedValues(a)
	shareKey := len(key) > 0 && maps.Equal(key, unchangedValues(b))
	isSameKey := a.Table == b.Table && shareKey
	return areUpdates && !eitherIsSpare && isSameKey
}

func unchangedValues(row servicelog.Row) map[string]string {
	values := maps.Clone(row.Values)
	maps.DeleteFunc(values, func(column, value string) bool {
		_, changed := row.Was[column]
		return changed || strings.HasPrefix(value, servicelog.Varies)
	})
	return values
}
