package contents

import (
	"cmp"
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
)

//go:embed postgres_objects.sql
var postgresObjects string

// ofUser is the condition on the name of a schema that does not belong to PostgreSQL.
const ofUser = `!~ '^(pg_|information_schema$)'`

// wholePostgres is all databases of a PostgreSQL server.
type wholePostgres struct{ postgres }

func openWholePostgres(ctx context.Context, url string) ([]store, error) {
	config, err := postgresConfig(url)
	if err != nil {
		return nil, err
	}
	conn, err := pgx.ConnectConfig(ctx, config)
	if err != nil {
		return nil, err
	}
	return []store{&snapshot{dumper: &wholePostgres{postgres{conn: conn}}}}, nil
}

func texts(ctx context.Context, c *pgx.Conn, query string) ([]string, error) {
	rows, _ := c.Query(ctx, query) // CollectRows returns the error
	return pgx.CollectRows(rows, pgx.RowTo[string])
}

// eachDatabase passes f a connection to each database, and the prefix for the names in it. It keeps no
// connection to further databases, because the program may drop them.
func (p *wholePostgres) eachDatabase(ctx context.Context, f func(c *pgx.Conn, prefix string) error) error {
	names, err := texts(ctx, p.conn, `SELECT datname::text FROM pg_database WHERE NOT datistemplate AND datname <> current_database()`)
	if err != nil {
		return err
	}
	for _, name := range names {
		config := p.conn.Config()
		config.Database = name
		c, err := pgx.ConnectConfig(ctx, config)
		if err != nil {
			return err
		}
		if err := errors.Join(f(c, name+"."), c.Close(ctx)); err != nil {
			return err
		}
	}
	return f(p.conn, "")
}

func (p *wholePostgres) dump(ctx context.Context) (dump, error) {
	d := dump{}
	return d, postgresError(p.eachDatabase(ctx, func(c *pgx.Conn, prefix string) error {
		locked, err := texts(ctx, c, `SELECT relname::text FROM pg_locks JOIN pg_class c ON c.oid = relation WHERE mode = 'AccessExclusiveLock' AND relpersistence <> 't'`)
		if err != nil || len(locked) > 0 {
			return cmp.Or(err, ErrLocked)
		}
		var name, definition string
		rows, _ := c.Query(ctx, postgresObjects) // ForEachRow returns the error
		if _, err := pgx.ForEachRow(rows, []any{&name, &definition}, func() error { d.define(prefix+name, definition); return nil }); err != nil {
			return err
		}
		return dumpTables(ctx, c, prefix, d)
	}))
}

func dumpTables(ctx context.Context, c *pgx.Conn, prefix string, into dump) error {
	rows, _ := c.Query(ctx, `
		SELECT c.oid::regclass::text, (array_agg(attname::text ORDER BY attnum))[1], array_agg(attname::text) FILTER (WHERE attnum = ANY (conkey)),
			array_agg(attname::text) FILTER (WHERE pg_get_serial_sequence(c.oid::regclass::text, attname) IS NOT NULL)
		FROM pg_class c JOIN pg_attribute ON attrelid = c.oid LEFT JOIN pg_constraint ON conrelid = c.oid AND contype = 'p'
		WHERE relkind IN ('r', 'p') AND NOT relispartition AND attnum > 0 AND NOT attisdropped AND relnamespace::regnamespace::text `+ofUser+` GROUP BY c.oid`)
	tables, err := pgx.CollectRows(rows, pgx.RowToStructByPos[struct {
		Quoted, First  string
		Key, Generated []string
	}])
	for _, t := range tables {
		rows, _ := c.Query(ctx, `SELECT to_json(r.*) FROM `+t.Quoted+` r`)
		all, err := pgx.CollectRows(rows, func(r pgx.CollectableRow) (Row, error) {
			fields, err := pgx.RowTo[map[string]json.RawMessage](r)
			return rowOf(fields), err
		})
		if err != nil {
			return err
		}
		into[prefix+strings.ReplaceAll(t.Quoted, `"`, "")] = &dumpedTable{t.Key, t.First, t.Generated, all}
	}
	return err
}

func (p *wholePostgres) wipe(ctx context.Context) error {
	drops, err := texts(ctx, p.conn, `
		SELECT format('DROP DATABASE %I (FORCE)', datname) FROM pg_database WHERE NOT datistemplate AND datname <> current_database()
		UNION ALL SELECT format('ALTER DATABASE %I RESET ALL', current_database())
		UNION ALL SELECT format('DROP PUBLICATION %I', pubname) FROM pg_publication
		UNION ALL SELECT format('DROP SCHEMA IF EXISTS %I CASCADE', nspname) FROM pg_namespace WHERE nspname `+ofUser+`
		UNION ALL SELECT format('DROP OWNED BY %1$I; DROP ROLE %1$I', rolname) FROM pg_roles WHERE rolname <> current_user AND rolname !~ '^pg_'`)
	const endSessions = `SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()`
	for _, statement := range slices.Concat([]string{endSessions}, drops, []string{`CREATE SCHEMA public; GRANT ALL ON SCHEMA public TO public`}) {
		if err == nil {
			_, err = p.conn.Exec(ctx, statement)
		}
	}
	return err
}

func (p *wholePostgres) sequences(ctx context.Context, f func(sequence) (step int64)) error {
	return p.eachDatabase(ctx, func(c *pgx.Conn, _ string) error { return (&postgres{conn: c}).sequences(ctx, f) })
}
