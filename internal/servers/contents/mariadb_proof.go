package contents

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/go-sql-driver/mysql"
)

// unlogged returns a query for the count and the text of a table's rows, less those in the log. Since it is one
// statement, writers do not disturb it.
func (w *watched) unlogged() string {
	return fmt.Sprintf("SELECT 1 AS count, CAST(%s AS BINARY) AS line FROM %s UNION ALL SELECT -count, line FROM lockcheck_log.log WHERE relation = %d",
		encode(&w.table, ""), w.quoted, w.relation)
}

// checksum returns the checksum of the rows of [watched.unlogged].
func (m *mariaDB) checksum(ctx context.Context, w *watched) (sum int64, err error) {
	err = m.db.QueryRowContext(ctx, fmt.Sprintf(`SELECT (SELECT coalesce(sum(CRC32(%s)), 0) FROM %s)
		- (SELECT coalesce(sum(count * CAST(CRC32(line) AS SIGNED)), 0) FROM lockcheck_log.log WHERE relation = %d)`, encode(&w.table, ""), w.quoted, w.relation)).Scan(&sum)
	return sum, mariaDBError(err)
}

// copyBase keeps the rows of a table in the server. They are needed only if its log turns out to be incomplete.
func (m *mariaDB) copyBase(ctx context.Context, w *watched) error {
	if err := m.run(ctx, fmt.Sprintf("INSERT INTO lockcheck_log.base SELECT %d, count, line FROM (%s) r", w.relation, w.unlogged())); err != nil {
		return err
	}
	return m.db.QueryRowContext(ctx, fmt.Sprint("SELECT coalesce(sum(count * CAST(CRC32(line) AS SIGNED)), 0) FROM lockcheck_log.base WHERE relation = ", w.relation)).Scan(&w.sum)
}

// check returns those of some tables whose log has missed a change, and notes these changes for the next drain.
func (m *mariaDB) check(ctx context.Context, which func(*watched) bool) (missed []*watched, _ error) {
	for _, w := range m.tables {
		if w.dropped || !which(w) {
			continue
		}
		sum, err := m.checksum(ctx, w)
		if err == nil && sum != w.sum {
			missed, err = append(missed, w), m.reconcile(ctx, w)
		}
		if isRedefined(err) { // the next watch deals with it
			continue
		} else if err != nil {
			return nil, fmt.Errorf("the table %s: %w", w.name, err)
		}
	}
	return missed, nil
}

// Numbers of the server's errors.
const (
	noSuchDatabase = 1049
	noSuchColumn   = 1054
	noSuchTable    = 1146
)

func isRedefined(err error) bool {
	e, ok := errors.AsType[*mysql.MySQLError](err)
	return ok && slices.Contains([]uint16{noSuchDatabase, noSuchColumn, noSuchTable}, e.Number)
}

// reconcile reads a whole table, and notes how it differs from what is known. A dropped table has no rows.
func (m *mariaDB) reconcile(ctx context.Context, w *watched) error {
	var text string
	var count int
	if !w.loaded {
		err := m.each(ctx, fmt.Sprint("SELECT count, line FROM lockcheck_log.base WHERE relation = ", w.relation), []any{&count, &text}, func() { w.known[text] += count })
		if w.loaded = true; err != nil {
			return err
		}
	}
	lacking := maps.Clone(w.known)
	if !w.dropped {
		if err := m.each(ctx, w.unlogged(), []any{&count, &text}, func() { lacking[text] -= count }); err != nil {
			return mariaDBError(err)
		}
	}
	for text, n := range lacking {
		if n != 0 {
			w.note(text, -n)
			m.missed = append(m.missed, version{table: &w.table, text: text, count: -n, own: true})
		}
	}
	return nil
}

// verify first drains the log, so that a cascade that the log announces does not make its table slow.
func (m *mariaDB) verify(ctx context.Context, _ bool) (bool, error) {
	var err error
	if m.missed, err = m.drain(ctx); err != nil {
		return false, err
	}
	missed, err := m.check(ctx, func(w *watched) bool { return !w.slow })
	for _, w := range missed {
		w.slow = true
	}
	return missed != nil, err
}
