package contents

import (
	"context"
	"errors"
	"slices"
)

// notOfMariaDB is the condition on the name of a database that does not belong to the server.
const notOfMariaDB = ` NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema', 'lockcheck_log')`

// wholeMariaDB is all databases of a MariaDB or MySQL server.
type wholeMariaDB struct {
	*mariaDB
	databases, users []string // those of the new server
}

const (
	listDatabases = `SELECT schema_name FROM information_schema.schemata WHERE schema_name` + notOfMariaDB
	listUsers     = `SELECT CONCAT(QUOTE(user), '@', QUOTE(host)) FROM mysql.user`
)

func openWholeMariaDB(ctx context.Context, address string) (_ []store, err error) {
	m := &wholeMariaDB{}
	if m.mariaDB, err = connectMariaDB(address); err != nil {
		return nil, err
	}
	if m.databases, err = m.texts(ctx, listDatabases); err == nil {
		m.users, err = m.texts(ctx, listUsers)
	}
	return []store{&snapshot{dumper: m}}, err
}

func (m *wholeMariaDB) dump(ctx context.Context) (dump, error) {
	d, tables := dump{}, map[string]*table{}
	var schema, name, definition string
	var c column
	var isKey, isGenerated bool
	err := m.each(ctx, `
		SELECT table_schema, table_name, column_name, data_type, column_key = 'PRI', extra LIKE '%auto_increment%',
			CONCAT_WS(' ', column_type, IF(is_nullable = 'NO', 'NOT NULL', NULL), CONCAT('DEFAULT ', column_default))
		FROM information_schema.columns WHERE table_schema`+notOfMariaDB+` ORDER BY ordinal_position`,
		[]any{&schema, &name, &c.name, &c.kind, &isKey, &isGenerated, &definition}, func() {
			quoted := backquote(schema) + "." + backquote(name)
			if !slices.Contains(m.databases, schema) {
				name = schema + "." + name
			}
			if tables[name] == nil {
				tables[name], d[name] = &table{quoted: quoted}, &dumpedTable{first: c.name}
			}
			tables[name].columns = append(tables[name].columns, c.typed())
			if isKey {
				d[name].key = append(d[name].key, c.name)
			}
			if isGenerated {
				d[name].generated = []string{c.name}
			}
			d.define("column "+name+"."+c.name, definition)
		})
	err = errors.Join(err, m.each(ctx, `
		SELECT CONCAT('index ', table_name, '.', index_name), CONCAT(IF(MAX(non_unique), '', 'UNIQUE '), GROUP_CONCAT(column_name ORDER BY seq_in_index))
		FROM information_schema.statistics WHERE table_schema`+notOfMariaDB+` GROUP BY table_schema, table_name, index_name
		UNION ALL SELECT CONCAT('constraint ', table_name, '.', constraint_name), constraint_type
		FROM information_schema.table_constraints WHERE table_schema`+notOfMariaDB, []any{&name, &definition}, func() { d.define(name, definition) }))
	for name, t := range tables {
		lines, failure := m.texts(ctx, either("SET STATEMENT lock_wait_timeout = 0 FOR", "")+" SELECT /*+ SET_VAR(lock_wait_timeout = 1) */ "+encode(t, "")+" FROM "+t.quoted)
		for _, line := range lines {
			d[name].rows = append(d[name].rows, decode(t, line))
		}
		err = errors.Join(err, failure)
	}
	return d, mariaDBError(err)
}

func (m *wholeMariaDB) wipe(ctx context.Context) error {
	sessions, err1 := m.texts(ctx, `SELECT id FROM information_schema.processlist WHERE id <> CONNECTION_ID() AND user NOT IN ('system user', 'event_scheduler')`)
	databases, err2 := m.texts(ctx, listDatabases)
	users, err3 := m.texts(ctx, listUsers)
	for _, id := range sessions {
		_, _ = m.db.ExecContext(ctx, "KILL "+id) // the session may have ended by itself
	}
	var statements []string
	for _, name := range databases {
		statements = append(statements, "DROP DATABASE "+backquote(name))
	}
	for _, name := range m.databases {
		statements = append(statements, "CREATE DATABASE "+backquote(name))
	}
	for _, user := range users {
		if !slices.Contains(m.users, user) {
			statements = append(statements, "DROP USER "+user)
		}
	}
	return errors.Join(err1, err2, err3, m.run(ctx, statements...))
}
