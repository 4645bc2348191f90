package contents

import (
	"context"
	"database/sql"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/go-sql-driver/mysql"
)

// mariaDB is all databases of a MariaDB server. The text of a row has its values in hexadecimal, with
// commas between them, and a dash for NULL.
type mariaDB struct {
	db     *sql.DB
	tables []*table // the log has their indexes
	// cascaded counts the rows of each table that a foreign key may change, because that fires no trigger.
	cascaded map[*table]map[string]int
	undone   []version // the log of the last undo, for the next drain
}

type column struct{ name, kind string }

func connectMariaDB(address string) (*mariaDB, error) {
	u, err := url.Parse(address)
	if err != nil {
		return nil, err
	}
	c := mysql.NewConfig()
	c.Net, c.Addr, c.User, c.MultiStatements, c.Logger = "tcp", u.Host, u.User.Username(), true, &mysql.NopLogger{}
	c.Passwd, _ = u.User.Password()
	c.Params = map[string]string{
		"foreign_key_checks": "0", "sql_mode": "'NO_AUTO_VALUE_ON_ZERO'", "time_zone": "'+00:00'",
		"lock_wait_timeout": lockTimeout, "innodb_lock_wait_timeout": lockTimeout,
	}
	connector, err := mysql.NewConnector(c)
	if err != nil {
		return nil, err
	}
	return &mariaDB{db: sql.OpenDB(connector), cascaded: map[*table]map[string]int{}}, nil
}

func mariaDBError(err error) error {
	const lockWaitTimeout = 1205
	if errors.Is(err, &mysql.MySQLError{Number: lockWaitTimeout}) {
		return ErrLocked
	}
	return err
}

func openMariaDB(ctx context.Context, address string) ([]store, error) {
	m, err := connectMariaDB(address)
	if err != nil {
		return nil, err
	}
	return []store{&ledger{database: m}}, m.run(ctx, `CREATE DATABASE lockcheck_log;
		CREATE TABLE lockcheck_log.log (id bigint unsigned PRIMARY KEY, relation int, count int, line longtext)`)
}

func (m *mariaDB) run(ctx context.Context, statements ...string) error {
	if len(statements) == 0 {
		return nil
	}
	_, err := m.db.ExecContext(ctx, "BEGIN; "+strings.Join(statements, "; ")+"; COMMIT")
	if err == nil {
		return nil
	}
	_, failure := m.db.ExecContext(ctx, "ROLLBACK") // calls are not concurrent, so the pool has one connection
	return errors.Join(mariaDBError(err), failure)
}

// each scans each row of a query into some variables, and then calls f.
func (m *mariaDB) each(ctx context.Context, query string, into []any, f func()) error {
	rows, err := m.db.QueryContext(ctx, query)
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		if err := rows.Scan(into...); err != nil {
			return err
		}
		f()
	}
	return rows.Err()
}

func backquote(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }

var binaryKind = regexp.MustCompile(`binary|blob|bit|geometry|point|linestring|polygon`)

// encode returns the expression for the text of a row, whose columns have a prefix such as "OLD.".
func encode(t *table, prefix string) string {
	var values []string
	for _, c := range t.columns {
		form := "CONVERT(%s USING utf8mb4)"
		if binaryKind.MatchString(c.kind) {
			form = "CAST(%s AS BINARY)"
		} else if c.kind == "timestamp" {
			form = "CONVERT(CONVERT_TZ(%s, @@time_zone, '+00:00') USING utf8mb4)"
		}
		values = append(values, fmt.Sprintf("IFNULL(HEX("+form+"), '-')", prefix+backquote(c.name)))
	}
	return "CONCAT_WS(',', " + strings.Join(values, ", ") + ")"
}

// decode returns the row with a text, and its values as literals.
func decode(t *table, text string) (row Row, literals []string) {
	row = Row{}
	for i, digits := range strings.Split(text, ",") {
		c, literal := t.columns[i], "NULL"
		if value, err := hex.DecodeString(digits); err == nil && binaryKind.MatchString(c.kind) {
			row[c.name], literal = string(value), "x'"+digits+"'"
		} else if err == nil {
			row[c.name], literal = string(value), "_utf8mb4 x'"+digits+"'"
		}
		literals = append(literals, literal)
	}
	return row, literals
}

func (m *mariaDB) watch(ctx context.Context, logRows bool) error {
	var schema, name string
	var c column
	var isKey, cascades bool
	known, schemas := len(m.tables), map[*table]string{}
	err := m.each(ctx, `
		SELECT table_schema, table_name, column_name, data_type, column_key = 'PRI', (table_schema, table_name) IN (
			SELECT constraint_schema, table_name FROM information_schema.referential_constraints WHERE delete_rule IN ('CASCADE', 'SET NULL'))
		FROM information_schema.columns
		WHERE table_schema`+notOfMariaDB+` AND is_generated = 'NEVER'
			AND (table_schema, table_name) IN (SELECT table_schema, table_name FROM information_schema.tables WHERE table_type = 'BASE TABLE')
			AND (table_schema, table_name) NOT IN (
				SELECT event_object_schema, event_object_table FROM information_schema.triggers WHERE trigger_name LIKE 'lockcheck%')
		ORDER BY table_schema, table_name, ordinal_position`, []any{&schema, &name, &c.name, &c.kind, &isKey, &cascades}, func() {
		if quoted := backquote(schema) + "." + backquote(name); len(m.tables) == known || m.tables[len(m.tables)-1].quoted != quoted {
			m.tables = append(m.tables, &table{name: name, quoted: quoted})
			maps.DeleteFunc(m.cascaded, func(dropped *table, _ map[string]int) bool { return dropped.quoted == quoted })
		}
		t := m.tables[len(m.tables)-1]
		t.columns, t.list, schemas[t] = append(t.columns, c), strings.TrimPrefix(t.list+", "+backquote(c.name), ", "), schema
		if isKey {
			t.key = append(t.key, c.name)
		}
		if cascades {
			m.cascaded[t] = map[string]int{}
		}
	})
	for i := known; i < len(m.tables) && err == nil; i++ {
		err = m.watchTable(ctx, i, schemas[m.tables[i]], logRows)
	}
	return err
}

func (m *mariaDB) watchTable(ctx context.Context, i int, schema string, logRows bool) error {
	t := m.tables[i]
	if t.key == nil {
		t.key = []string{t.columns[0].name}
	}
	went, came := fmt.Sprintf("(UUID_SHORT(), %d, -1, %s)", i, encode(t, "OLD.")), fmt.Sprintf("(UUID_SHORT(), %d, 1, %s)", i, encode(t, "NEW."))
	var statements []string
	for verb, rows := range map[string]string{"INSERT": came, "UPDATE": went + ", " + came, "DELETE": went} {
		statements = append(statements, fmt.Sprintf("CREATE TRIGGER %s.lockcheck_%d_%s AFTER %[3]s ON %s FOR EACH ROW INSERT INTO lockcheck_log.log VALUES %s",
			backquote(schema), i, verb, t.quoted, rows))
	}
	if logRows {
		statements = append(statements, fmt.Sprintf("INSERT INTO lockcheck_log.log SELECT UUID_SHORT(), %d, 1, %s FROM %s", i, encode(t, ""), t.quoted))
	} else if m.cascaded[t] != nil {
		if _, err := m.unlogged(ctx, t); err != nil {
			return err
		}
	}
	return m.run(ctx, statements...)
}

// unlogged reads a whole table, and returns the changes that its triggers have missed.
func (m *mariaDB) unlogged(ctx context.Context, t *table) (all []version, err error) {
	var text string
	missing, now := m.cascaded[t], map[string]int{}
	err = m.each(ctx, "SELECT "+encode(t, "")+" FROM "+t.quoted, []any{&text}, func() { now[text]++; missing[text]-- })
	for text, n := range missing {
		if n != 0 {
			all = append(all, version{table: t, text: text, count: -n})
		}
	}
	m.cascaded[t] = now
	return all, err
}

func (m *mariaDB) drain(ctx context.Context) ([]version, error) { return m.drainLog(ctx, true) }

// drainLog is drain. With cascades, it looks for what foreign keys have done if rows were deleted.
func (m *mariaDB) drainLog(ctx context.Context, cascades bool) (all []version, err error) {
	var id uint64
	var relation int
	var v version
	var deletions []string
	growth := map[*table]int{}
	all, m.undone = m.undone, nil
	err = m.each(ctx, "SELECT id, relation, count, line FROM lockcheck_log.log", []any{&id, &relation, &v.count, &v.text}, func() {
		v.table = m.tables[relation]
		if growth[v.table] += v.count; m.cascaded[v.table] != nil {
			m.cascaded[v.table][v.text] += v.count
		}
		// A deletion of several rows might scan the log, and wait for those that are not committed.
		all, deletions = append(all, v), append(deletions, fmt.Sprint("DELETE FROM lockcheck_log.log WHERE id = ", id))
	})
	if cascades && slices.ContainsFunc(all, func(v version) bool { return growth[v.table] < 0 }) {
		for t := range m.cascaded {
			missed, failure := m.unlogged(ctx, t)
			all, err = append(all, missed...), errors.Join(err, failure)
		}
	}
	for i, v := range all {
		all[i].row, _ = decode(v.table, v.text)
	}
	return all, errors.Join(err, m.run(ctx, deletions...))
}

func (m *mariaDB) replace(ctx context.Context, remove, add []*version) (err error) {
	var statements []string
	for _, v := range remove {
		_, literals := decode(v.table, v.text)
		conditions := fmt.Sprintf("%s = '%s'", encode(v.table, ""), v.text)
		for i, c := range v.table.columns {
			if slices.Contains(v.table.key, c.name) && c.kind != "float" { // so that the server uses its index
				conditions = backquote(c.name) + " <=> " + literals[i] + " AND " + conditions
			}
		}
		statements = append(statements, fmt.Sprintf("DELETE FROM %s WHERE %s LIMIT 1", v.table.quoted, conditions))
	}
	for _, v := range add {
		_, literals := decode(v.table, v.text)
		statements = append(statements, fmt.Sprintf("INSERT INTO %s (%s) VALUES (%s)", v.table.quoted, v.table.list, strings.Join(literals, ", ")))
	}
	if err = m.run(ctx, statements...); err == nil {
		m.undone, err = m.drainLog(ctx, false) // this session has foreign keys turned off
	}
	return err
}

// waits does not read innodb_trx, which stays stale while somebody polls it. If as many sessions wait
// for a row as there are other statements in progress, those statements are the ones that wait.
func (m *mariaDB) waits(ctx context.Context) (all []Wait, err error) {
	rows, err := m.db.QueryContext(ctx, `
		SELECT id FROM (
			SELECT id, named, sum(NOT named) OVER () AS others FROM (
				SELECT id, coalesce(state = 'User lock' OR state LIKE 'Waiting for%lock', false) AS named
				FROM information_schema.processlist WHERE info IS NOT NULL AND id <> connection_id()) running) counted
		WHERE named OR others <= (SELECT variable_value FROM information_schema.global_status WHERE variable_name = 'INNODB_ROW_LOCK_CURRENT_WAITS')`)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() && err == nil {
		all = append(all, Wait{})
		err = rows.Scan(&all[len(all)-1].Session)
	}
	return all, errors.Join(err, rows.Err())
}

func (m *mariaDB) close() error { return m.db.Close() }
