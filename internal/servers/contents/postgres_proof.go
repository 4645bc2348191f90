package contents

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"
)

// checksum is a row of lockcheck_log.sums.
type checksum struct {
	ID    uint32
	Title string
	Total int64
}

// verify makes up for no missed change: nobody can write to a materialized view, and the log and watch see all rows of a table.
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
	var changed []string
	sums := map[string]int64{}
	for _, now := range all {
		switch t := p.tables[now.ID]; {
		case t == nil:
			sums[now.Title] = now.Total
		case t.sum == now.Total:
		case marks:
			err = errors.Join(err, p.reconcile(ctx, t))
		default:
			changed = append(changed, now.Title)
		}
	}
	for title, was := range p.sums {
		if !marks && sums[title] != was {
			changed = append(changed, title)
		}
	}
	if changed != nil {
		return false, fmt.Errorf("%s has changed without firing a trigger, so lockcheck can neither compare nor restore it. "+
			"Turn that work off for the test", slices.Min(changed))
	}
	p.sums = sums
	if marks {
		p.lost = nil
	}
	return false, errors.Join(err, p.lost)
}
