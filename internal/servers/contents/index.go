package contents

import (
	"context"
	"errors"
	"fmt"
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
	definer
	// indexStatements returns the statements that create and drop an index. Both are "" if the database lacks its table.
	indexStatements(context.Context, schema.Index) (create, drop string, err error)
}

// AddIndex creates a unique index in the first database that has its table. The caller must drop the index before the
// next restore. Both steps return ErrLocked if an open transaction is in the way.
func (d *Data) AddIndex(ctx context.Context, index schema.Index) (drop func(context.Context) error, _ error) {
	for _, s := range d.stores {
		database, isSQL := clientOf(s.store).(indexer)
		if !isSQL {
			continue
		}
		create, remove, err := database.indexStatements(ctx, index)
		if err != nil {
			return nil, err
		}
		if create != "" {
			drop = func(ctx context.Context) error { return unlessNeeded(defineSoon(ctx, database, remove)) }
			return drop, duplicatesError(defineSoon(ctx, database, create))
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

// unlessNeeded ignores that MySQL keeps an index which has taken the place of the implicit one of a foreign key.
// The next restore creates such a table anew, because its definition has changed.
func unlessNeeded(err error) error {
	const neededInForeignKey = 1553
	if errors.Is(err, &mysql.MySQLError{Number: neededInForeignKey}) {
		return nil
	}
	return err
}

func (p *postgres) indexStatements(ctx context.Context, index schema.Index) (create, drop string, _ error) {
	var home string
	const query = `SELECT coalesce((SELECT relnamespace::regnamespace::text FROM pg_class WHERE oid = to_regclass($1)), '')`
	if err := p.conn.QueryRow(ctx, query, index.Table).Scan(&home); err != nil || home == "" {
		return "", "", err
	}
	return fmt.Sprintf("CREATE UNIQUE INDEX %s ON %s", trialIndex, index), fmt.Sprintf("DROP INDEX %s.%s", home, trialIndex), nil
}

func (m *mariaDB) indexStatements(ctx context.Context, index schema.Index) (create, drop string, _ error) {
	var table, home, name string
	query := `SELECT table_schema, table_name FROM information_schema.tables WHERE table_schema` + notOfMariaDB
	err := m.each(ctx, query, []any{&home, &name}, func() {
		if name == index.Table && table == "" {
			table = backquote(home) + "." + backquote(name)
		}
	})
	if err != nil || table == "" {
		return "", "", err
	}
	var keys []string
	for _, key := range index.Keys {
		keys = append(keys, backquote(key))
	}
	create = fmt.Sprintf("ALTER TABLE %s ADD UNIQUE %s (%s)", table, trialIndex, strings.Join(keys, ", "))
	return create, fmt.Sprintf("ALTER TABLE %s DROP INDEX %s", table, trialIndex), nil
}
