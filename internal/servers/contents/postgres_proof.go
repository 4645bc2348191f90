package contents

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/jackc/pgx/v5"
)

// checksum is a row of lockcheck_log.sums.
type checksum struct {
	ID    uint32
	Title string
	Shape string // describes the columns; two totals are comparable only if their shapes are equal
	Total int64
}

// verify has no way to make up for a missed change: nobody can write to a materialized view, and triggers see all
// rows of a table unless it is dropped or they are turned off.
func (p *postgres) verify(ctx context.Context, marks bool) (bool, error) {
	if marks {
		if _, err := p.conn.Exec(ctx, `INSERT INTO lockcheck_log.objects SELECT oid FROM pg_largeobject_metadata ON CONFLICT DO NOTHING`); err != nil {
			return false, err
		}
	}
	rows, _ := p.conn.Query(ctx, `SELECT * FROM lockcheck_log.sums()`) // CollectRows returns the error
	all, err := pgx.CollectRows(rows, pgx.RowToStructByPos[checksum])
	if err != nil {
		return false, postgresError(err)
	}
	sums := map[uint32]checksum{}
	for _, now := range all {
		now.Total -= p.drained[now.ID]
		sums[now.ID] = now
	}
	for _, id := range slices.Sorted(maps.Keys(p.sums)) {
		was := p.sums[id]
		if now, exists := sums[id]; !marks && now.Total != was.Total && (!exists || now.Shape == was.Shape) {
			return false, fmt.Errorf("%s has changed without firing a trigger, so lockcheck can neither compare nor restore it. Turn that work off for the test", was.Title)
		}
	}
	p.sums = sums
	return false, nil
}
