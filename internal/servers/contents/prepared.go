package contents

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/lockcheck/lockcheck/backends"
)

// saver is a store that can return to the data that it has now.
type saver interface {
	save(context.Context) (restore wipeFunc, err error)
}

type wipeFunc func(context.Context) error

// OpenPrepared is like [OpenWhole], but [Data.Wipe] returns to the data and the schema that the servers have now.
func OpenPrepared(ctx context.Context, servers []backends.Endpoint) (*Data, error) {
	d, err := OpenWhole(ctx, servers)
	if err != nil {
		return d, err
	}
	d.restorers = map[any]wipeFunc{}
	return d, eachAble(d, "save", func(s saver) (err error) {
		d.restorers[s], err = s.save(ctx)
		return err
	})
}

func (r *redisStore) save(context.Context) (wipeFunc, error) {
	saved := maps.Clone(r.marked)
	return func(ctx context.Context) error {
		err := r.wipe(ctx)
		return errors.Join(err, r.write(ctx, maps.Clone(saved), nil))
	}, nil
}

func (e *etcdStore) save(ctx context.Context) (wipeFunc, error) {
	saved, err := e.client.Get(ctx, "", clientv3.WithPrefix())
	return func(ctx context.Context) error {
		err := e.wipe(ctx)
		for _, kv := range saved.Kvs {
			if err == nil && kv.Lease == 0 {
				_, err = e.client.Put(ctx, string(kv.Key), string(kv.Value))
			}
		}
		return err
	}, err
}

// save copies each database into a template. A template has neither the rights nor the settings of its original.
func (p *wholePostgres) save(ctx context.Context) (wipeFunc, error) {
	const ofUsers = ` FROM pg_database d WHERE NOT datistemplate`
	copies, err1 := texts(ctx, p.conn, `SELECT format('CREATE DATABASE lockcheck_%s TEMPLATE %I IS_TEMPLATE true ALLOW_CONNECTIONS false', oid, datname)`+ofUsers)
	creations, err2 := texts(ctx, p.conn, `SELECT unnest(ARRAY[
		format('CREATE DATABASE %I TEMPLATE lockcheck_%s OWNER %s', datname, oid, datdba::regrole),
		format('UPDATE pg_database SET datacl = %L WHERE datname = %L', datacl, datname)] || ARRAY(
		SELECT format('INSERT INTO pg_db_role_setting SELECT oid, %s, %L FROM pg_database WHERE datname = %L', setrole, setconfig, datname)
		FROM pg_db_role_setting WHERE setdatabase = d.oid))`+ofUsers)
	roles, err3 := texts(ctx, p.conn, `SELECT oid::text FROM pg_roles`)
	return func(ctx context.Context) error {
		drops, err := texts(ctx, p.conn, `SELECT format('DROP DATABASE %I', datname)`+ofUsers+`
			UNION ALL SELECT format('DROP ROLE %I', rolname) FROM pg_roles WHERE oid NOT IN (`+strings.Join(roles, ",")+`)`)
		return errors.Join(err, p.runAlone(ctx, append(drops, creations...)))
	}, errors.Join(err1, err2, err3, p.runAlone(ctx, copies))
}

// runAlone runs statements while no session uses a database of the user's.
func (p *wholePostgres) runAlone(ctx context.Context, statements []string) error {
	const endSessions = `SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname <> current_database()`
	config := p.conn.Config()
	config.Database = "template1"
	c, err := pgx.ConnectConfig(ctx, config)
	if err != nil {
		return err
	}
	err = p.close()
	for _, statement := range statements {
		if err == nil {
			_, err = c.Exec(ctx, endSessions) // other services connect again at any time
		}
		if err == nil {
			_, err = c.Exec(ctx, statement)
		}
	}
	return errors.Join(err, c.Close(ctx), p.reconnect(ctx, config.ConnString()))
}

// save copies each table into lockcheck's own database, and notes the statements that create all objects.
func (m *wholeMariaDB) save(ctx context.Context) (wipeFunc, error) {
	type object struct{ kind, schema, name, columns string }
	var all []object
	var o object
	err := m.each(ctx, `SELECT kind, place, name, columns FROM (
		SELECT 0 AS turn, 'DATABASE' AS kind, schema_name AS place, '' AS name, '' AS columns FROM information_schema.schemata
		UNION ALL SELECT 1, routine_type, routine_schema, routine_name, '' FROM information_schema.routines
		UNION ALL SELECT CASE table_type WHEN 'SEQUENCE' THEN 2 WHEN 'VIEW' THEN 4 ELSE 3 END, IF(table_type = 'VIEW', 'VIEW', 'TABLE'), table_schema, table_name,
			GROUP_CONCAT(CHAR(96 USING utf8), column_name, CHAR(96 USING utf8) ORDER BY ordinal_position)
		FROM information_schema.tables JOIN information_schema.columns USING (table_schema, table_name)
		WHERE `+isStored+` GROUP BY table_type, table_schema, table_name
		UNION ALL SELECT 5, 'TRIGGER', trigger_schema, trigger_name, '' FROM information_schema.triggers
	) o WHERE place`+notOfMariaDB+` ORDER BY turn, kind, name`, []any{&o.kind, &o.schema, &o.name, &o.columns}, func() { all = append(all, o) })
	copies, creations := []string{"CREATE DATABASE lockcheck_log"}, []string(nil)
	var views []string
	for i, o := range all {
		quoted := strings.TrimSuffix(backquote(o.schema)+"."+backquote(o.name), ".``")
		definition, failure := m.definition(ctx, o.kind+" "+quoted)
		if err = errors.Join(err, failure); o.kind == "DATABASE" {
			creations = append(creations, "DROP DATABASE "+quoted, definition)
		} else if o.kind == "VIEW" {
			views = append(views, "USE "+backquote(o.schema)+"; "+definition)
		} else {
			creations = append(creations, "USE "+backquote(o.schema), definition)
		}
		if o.kind == "TABLE" {
			copies = append(copies, fmt.Sprintf("CREATE TABLE lockcheck_log.saved%d AS SELECT %s FROM %s", i, o.columns, quoted))
			creations = append(creations, fmt.Sprintf("INSERT INTO %s (%s) SELECT * FROM lockcheck_log.saved%d", quoted, o.columns, i))
		}
	}
	return func(ctx context.Context) error {
		return errors.Join(m.wipe(ctx), m.run(ctx, creations...), m.createViews(ctx, views))
	}, errors.Join(err, m.run(ctx, copies...))
}

// createViews repeats the statements that fail while others succeed, because a view may need another one.
func (m *wholeMariaDB) createViews(ctx context.Context, statements []string) error {
	failed := slices.DeleteFunc(slices.Clone(statements), func(statement string) bool { return m.run(ctx, statement) == nil })
	if len(failed) == len(statements) {
		return m.run(ctx, failed...)
	}
	return m.createViews(ctx, failed)
}

// definition returns the statement that creates an object. Its column differs between the kinds of objects.
func (m *mariaDB) definition(ctx context.Context, object string) (string, error) {
	rows, err := m.db.QueryContext(ctx, "SHOW CREATE "+object)
	if err != nil {
		return "", err
	}
	defer rows.Close()
	columns, err := rows.Columns()
	var statement string
	into := make([]any, len(columns))
	for i, column := range columns {
		if into[i] = new(sql.RawBytes); strings.HasPrefix(column, "Create ") || column == "SQL Original Statement" {
			into[i] = &statement
		}
	}
	rows.Next() // Scan returns the error
	err = errors.Join(err, rows.Scan(into...))
	return strings.TrimRight(statement, "; \n"), err // MySQL may keep the semicolon
}
