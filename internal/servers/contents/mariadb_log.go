package contents

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
)

// Only lockcheck's sessions give this setting this value. A user variable would not do, because a trigger
// that MySQL has cached may read the one of the session that ran it before.
const (
	markSetting, markValue = "max_error_count", "61021"
	ownSession             = "@@" + markSetting + " = " + markValue
)

// watched is a table of MariaDB, with what is known about its rows.
type watched struct {
	table
	schema     string
	relation   int      // its number in the log
	referenced []string // the columns to which a foreign key with an action refers
	cascaded   bool     // such a key may change its rows, which fires no trigger
	slow       bool     // its log is incomplete, so each drain checks it
	busy       bool     // a transaction has kept its triggers out, so it does without
	dropped    bool
	stamp      string   // see stamps
	triggers   []string // the sorted names of those that write its log

	sum    int64          // the checksum of the rows that it should have
	known  map[string]int // those rows, less its copy in lockcheck_log.base unless that is loaded
	loaded bool
}

// note adds rows to those that the table should have.
func (w *watched) note(text string, count int) {
	w.sum += int64(count) * int64(crc32.ChecksumIEEE([]byte(text)))
	if w.known[text] += count; w.known[text] == 0 {
		delete(w.known, text)
	}
}

// catalogue returns the user's tables by their quoted names.
func (m *mariaDB) catalogue(ctx context.Context) (map[string]*watched, error) {
	all := map[string]*watched{}
	var schema, name, parentSchema, parent string
	var c column
	var flag, stored bool
	quoted := func(schema, name string) string { return backquote(schema) + "." + backquote(name) }
	find := func(schema, name string) *watched { return cmp.Or(all[quoted(schema, name)], &watched{}) }
	// A rollback removes the log of a write to an engine without transactions, but not the write.
	return all, errors.Join(m.each(ctx, `
		SELECT table_schema, table_name, coalesce(engine, '') NOT IN (SELECT engine FROM information_schema.engines WHERE transactions = 'YES')
		FROM information_schema.tables WHERE table_type IN ('BASE TABLE', 'SYSTEM VERSIONED') AND table_schema`+notOfMariaDB, []any{&schema, &name, &flag}, func() {
		all[quoted(schema, name)] = &watched{table: table{name: name, quoted: quoted(schema, name), unique: true}, schema: schema, slow: flag}
	}), m.each(ctx, `
		SELECT table_schema, table_name, column_name, data_type, column_key = 'PRI', `+isStored+`
		FROM information_schema.columns WHERE table_schema`+notOfMariaDB+` ORDER BY ordinal_position`, []any{&schema, &name, &c.name, &c.kind, &flag, &stored}, func() {
		w := find(schema, name)
		if flag && (!stored || c.kind == "float" || c.kind == "bit") { // no literal finds such a value
			w.unique = false
		}
		if stored {
			w.columns, w.list = append(w.columns, c.typed()), strings.TrimPrefix(w.list+", "+backquote(c.name), ", ")
		}
		if stored && flag {
			w.key = append(w.key, c.name)
		}
	}), m.each(ctx, `
		SELECT table_schema, table_name, referenced_table_schema, referenced_table_name, referenced_column_name
		FROM information_schema.key_column_usage WHERE referenced_table_name IS NOT NULL AND table_schema`+notOfMariaDB+` AND (table_schema, constraint_name) IN (
			SELECT constraint_schema, constraint_name FROM information_schema.referential_constraints
			WHERE delete_rule IN ('CASCADE', 'SET NULL') OR update_rule IN ('CASCADE', 'SET NULL'))`, []any{&schema, &name, &parentSchema, &parent, &c.name}, func() {
		w := find(parentSchema, parent)
		if find(schema, name).cascaded = true; !slices.Contains(w.referenced, c.name) {
			w.referenced = append(w.referenced, c.name)
		}
	}))
}

// addTriggers replaces the old log triggers of a table.
func (m *mariaDB) addTriggers(ctx context.Context, w *watched, old []string) error {
	deletes, updates := "false", "false"
	for _, name := range w.referenced {
		deletes, updates = "true", fmt.Sprintf("%s OR NOT CAST(OLD.%[2]s AS BINARY) <=> CAST(NEW.%[2]s AS BINARY)", updates, backquote(name))
	}
	entry := func(count int, row, cascades string) string {
		return fmt.Sprintf("(UUID_SHORT(), %d, %d, %s, %s, %s)", w.relation, count, encode(&w.table, row), ownSession, cascades)
	}
	m.triggers++
	w.triggers = nil
	var statements []string
	for _, name := range old {
		statements = append(statements, "DROP TRIGGER "+backquote(w.schema)+"."+name)
	}
	came := entry(1, "NEW.", "false")
	for verb, rows := range map[string]string{"INSERT": came, "UPDATE": entry(-1, "OLD.", updates) + ", " + came, "DELETE": entry(-1, "OLD.", deletes)} {
		name := fmt.Sprintf("lockcheck_%d_%s", m.triggers, verb)
		w.triggers = append(w.triggers, name)
		// The handler lets clients write after a migration has removed a column. The next watch reads such a table.
		statements = append(statements, fmt.Sprintf(`CREATE TRIGGER %s.%s AFTER %s ON %s FOR EACH ROW
			BEGIN DECLARE CONTINUE HANDLER FOR %d, %d, %d BEGIN END; INSERT INTO lockcheck_log.log VALUES %s; END`,
			backquote(w.schema), name, verb, w.quoted, noSuchDatabase, noSuchTable, noSuchColumn, rows))
	}
	slices.Sort(w.triggers)
	return m.run(ctx, statements...)
}

func (m *mariaDB) drain(ctx context.Context) (all []version, err error) {
	var id string
	var ids, deletions []string
	var relation int
	var v version
	var cascades bool
	// A table without triggers cannot announce its cascades.
	cascaded := slices.ContainsFunc(m.tables, func(w *watched) bool { return w.busy && w.referenced != nil })
	err = m.each(ctx, "SELECT * FROM lockcheck_log.log", []any{&id, &relation, &v.count, &v.text, &v.own, &cascades}, func() {
		ids, cascaded = append(ids, id), cascaded || cascades && !v.own // an undo has foreign keys turned off
		if w := m.tables[relation]; !w.dropped {
			w.note(v.text, v.count)
			v.table = &w.table
			all = append(all, v)
		}
	})
	for _, some := range batches(ids) {
		// Without FORCE INDEX the server may scan the table, and then waits for the log rows of open transactions.
		deletions = append(deletions, "DELETE lockcheck_log.log FROM lockcheck_log.log FORCE INDEX (PRIMARY) WHERE id IN ("+strings.Join(some, ",")+")")
	}
	if err = errors.Join(err, m.run(ctx, deletions...)); err == nil {
		_, err = m.check(ctx, func(w *watched) bool { return w.slow || w.cascaded && cascaded })
	}
	all, m.missed = append(all, m.missed...), nil
	return all, err
}
