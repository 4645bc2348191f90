package contents

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lockcheck/lockcheck/internal/record/schema"
)

// ErrDuplicates means that a table has rows which a unique index would refuse.
var ErrDuplicates = errors.New("the table has equal rows")

// trialIndex is the name of the index from AddIndex.
const trialIndex = "lockcheck_trial"

// indexer is a database that can get an index.
type indexer interface {
	// addIndex creates an index. drop is nil if the database lacks the table.
	addIndex(context.Context, schema.Index) (drop func(context.Context) error, _ error)
}

// AddIndex creates a unique index in the first database that has its table. The caller must call drop, which does
// nothing if a restore has removed the index. Both steps return ErrLocked if an open transaction is in the way.
func (d *Data) AddIndex(ctx context.Context, index schema.Index) (drop func(context.Context) error, _ error) {
	for _, s := range d.stores {
		database, isSQL := clientOf(s.store).(indexer)
		if !isSQL {
			continue
		}
		if drop, err := database.addIndex(ctx, index); drop != nil || err != nil {
			return drop, duplicatesError(err)
		}
	}
	return nil, fmt.Errorf("no database has the table %s", index.Table)
}

// defineSoon runs a statement, and waits only briefly for a lock.
func defineSoon(ctx context.Context, database definer, statement string) error {
	if err := database.limitWaits(ctx, "1"); err != nil {
		return err
	}
	err := database.define(ctx, statement)
	return errors.Join(err, database.limitWaits(ctx, lockTimeout))
}

func duplicatesError(err error) error {
	const uniqueViolation, duplicateEntry = "23505", 1062
	e, isPostgres := errors.AsType[*pgconn.PgError](err)
	if (isPostgres && e.Code == uniqueViolation) || errors.Is(err, &mysql.MySQLError{Number: duplicateEntry}) {
		return ErrDuplicates
	}
	return err
}

func (p *postgres) addIndex(ctx context.Context, index schema.Index) (drop func(context.Context) error, _ error) {
	var home string
	const query = `SELECT coalesce((SELECT relnamespace::regnamespace::text FROM pg_class WHERE oid = to_regclass($1)), '')`
	if err := p.conn.QueryRow(ctx, query, index.Table).Scan(&home); err != nil || home == "" {
		return nil, err
	}
	drop = func(ctx context.Context) error {
		return defineSoon(ctx, p, fmt.Sprintf("DROP INDEX IF EXISTS %s.%s", home, trialIndex))
	}
	return drop, defineSoon(ctx, p, fmt.Sprintf("CREATE UNIQUE INDEX %s ON %s", trialIndex, index))
}

// addIndex lets drop bring back the index that the server had made for a foreign key. The server removes that index
// when the new one can take its place, and then refuses to drop the new one alone.
func (m *mariaDB) addIndex(ctx context.Context, index schema.Index) (drop func(context.Context) error, _ error) {
	var table, home, name string
	query := `SELECT table_schema, table_name FROM information_schema.tables WHERE table_schema` + notOfMariaDB
	err := m.each(ctx, query, []any{&home, &name}, func() {
		if name == index.Table && table == "" {
			table = backquote(home) + "." + backquote(name)
		}
	})
	if err != nil || table == "" {
		return nil, err
	}
	before, err := m.definition(ctx, "TABLE "+table)
	if err != nil {
		return nil, mariaDBError(err)
	}
	drop = func(ctx context.Context) error {
		now, err := m.definition(ctx, "TABLE "+table)
		if err != nil || !strings.Contains(now, backquote(trialIndex)) {
			return mariaDBError(err)
		}
		displaced := slices.DeleteFunc(plainIndexes(before), func(key string) bool { return strings.Contains(now, key) })
		changes := append([]string{"DROP INDEX " + trialIndex}, displaced...)
		return defineSoon(ctx, m, "ALTER TABLE "+table+" "+strings.Join(changes, ", ADD "))
	}
	var keys []string
	for _, key := range index.Keys {
		keys = append(keys, backquote(key))
	}
	return drop, defineSoon(ctx, m, fmt.Sprintf("ALTER TABLE %s ADD UNIQUE %s (%s)", table, trialIndex, strings.Join(keys, ", ")))
}

var plainIndex = regexp.MustCompile(`(?m)^ +(KEY .*[^,\n]),?$`)

// plainIndexes returns the indexes in a table's definition that are not unique.
func plainIndexes(definition string) (keys []string) {
	for _, match := range plainIndex.FindAllStringSubmatch(definition, -1) {
		keys = append(keys, match[1])
	}
	return keys
}
