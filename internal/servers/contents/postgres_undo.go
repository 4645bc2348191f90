package contents

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
)

// replace applies the edits in one transaction. All deletes run before the first insert, because a row that
// has moved to another partition would otherwise exist twice.
func (p *postgres) replace(ctx context.Context, edits []*edit) error {
	return postgresError(pgx.BeginFunc(ctx, p.conn, func(tx pgx.Tx) error {
		for _, step := range []func(context.Context, pgx.Tx, *edit) error{p.remove, insertRows} {
			for _, e := range edits {
				if err := step(ctx, tx, e); err != nil {
					return fmt.Errorf("the table %s: %w", e.table.name, err)
				}
			}
		}
		return nil
	}))
}

// remove gives a published table a replica identity only for the moment, so the user's own deletions still fail.
func (p *postgres) remove(ctx context.Context, tx pgx.Tx, e *edit) error {
	remove, identity := removeEqual, p.published[e.table]
	if e.table.unique {
		remove = removeByKey
	}
	if identity == "" {
		return remove(ctx, tx, e)
	}
	alter := "ALTER TABLE " + e.table.quoted + " REPLICA IDENTITY "
	if _, err := tx.Exec(ctx, alter+"FULL"); err != nil {
		return err
	}
	if err := remove(ctx, tx, e); err != nil {
		return err
	}
	_, err := tx.Exec(ctx, alter+identity)
	return err
}

// planAnew makes the server plan a statement for the size of its arrays.
const planAnew = pgx.QueryExecModeExec

func removeByKey(ctx context.Context, tx pgx.Tx, e *edit) error {
	var equal []string
	for _, column := range e.table.key {
		equal = append(equal, fmt.Sprintf("r.%[1]s = gone.%[1]s", pgx.Identifier{column}.Sanitize()))
	}
	_, err := tx.Exec(ctx, fmt.Sprintf(`DELETE FROM ONLY %[1]s r USING unnest($1::text[]::%[1]s[]) gone WHERE %s`, e.table.quoted, strings.Join(equal, " AND ")),
		planAnew, slices.Concat(e.remove, e.add))
	return err
}

// removeEqual looks for the rows where they were written. If they have moved, it locks the table, and reads all of it.
func removeEqual(ctx context.Context, tx pgx.Tx, e *edit) error {
	// If the first attempt fails, its savepoint releases its row locks. Otherwise a timer could be waiting for
	// one of those rows while the LOCK below waits for the timer.
	if err := pgx.BeginFunc(ctx, tx, func(tx pgx.Tx) error { return removeWhere(ctx, tx, e, "ctid = ANY ($2::text[]::tid[])") }); !errors.Is(err, errMoved) {
		return err
	}
	if _, err := tx.Exec(ctx, "LOCK ONLY "+e.table.quoted+" IN EXCLUSIVE MODE"); err != nil {
		return err
	}
	var log map[string]int
	if err := tx.QueryRow(ctx, `SELECT coalesce(json_object_agg(line, n), '{}') FROM (
		SELECT line, sum(count) AS n FROM lockcheck_log.log WHERE relation = $1::text::regclass GROUP BY line) sums`, e.table.quoted).Scan(&log); err != nil {
		return err
	}
	e.catchUp(log)
	return removeWhere(ctx, tx, e, "true OR $2::text[] IS NULL")
}

// removeWhere deletes all the rows of an edit among those that meet a condition, or none.
func removeWhere(ctx context.Context, tx pgx.Tx, e *edit, condition string) error {
	tag, err := tx.Exec(ctx, fmt.Sprintf(`
		WITH found AS (
			SELECT place FROM (SELECT place, line, row_number() OVER (PARTITION BY line) AS n FROM (
				SELECT ctid AS place, (r.*)::text COLLATE "C" AS line FROM ONLY %[1]s r WHERE %[2]s FOR UPDATE) locked) numbered
			JOIN (SELECT line, count(*) AS wanted FROM unnest($1::text[]) line GROUP BY line) gone USING (line) WHERE n <= wanted)
		DELETE FROM ONLY %[1]s WHERE ctid = ANY (ARRAY(SELECT place FROM found)) AND (SELECT count(*) FROM found) = cardinality($1::text[])`,
		e.table.quoted, condition), planAnew, e.remove, e.places)
	if err == nil && tag.RowsAffected() != int64(len(e.remove)) {
		return errMoved
	}
	return err
}

func insertRows(ctx context.Context, tx pgx.Tx, e *edit) error {
	if e.add == nil {
		return nil
	}
	_, err := tx.Exec(ctx, fmt.Sprintf(`INSERT INTO %[1]s (%[2]s) OVERRIDING SYSTEM VALUE SELECT %[2]s FROM unnest($1::text[]::%[1]s[])`, e.table.quoted, e.table.list),
		planAnew, e.add)
	return err
}
