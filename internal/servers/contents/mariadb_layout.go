package contents

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// This file makes mariaDB a definer.

// ddlCounter matches the server's counters of the statements that change a definition, or empty a table without a trigger.
var ddlCounter = regexp.MustCompile(
	`^Com_((create|alter|drop|rename)_(table|db|index|view|trigger|function|procedure|sequence)|truncate)$`)

// altered compares the server's counters, because no trigger fires when a definition changes.
func (m *mariaDB) altered(ctx context.Context) (bool, error) {
	var name string
	var count, total int64
	err := m.each(ctx, `SHOW GLOBAL STATUS LIKE 'Com\_%'`, []any{&name, &count}, func() {
		if ddlCounter.MatchString(name) {
			total += count
		}
	})
	if err != nil || total == m.statements {
		return false, err
	}
	// A statement is counted when it begins, so one that still runs needs another look.
	running, err := m.texts(ctx, `SELECT id FROM information_schema.processlist
		WHERE id <> connection_id() AND info RLIKE '(?i)\\b(create|alter|drop|rename|truncate)\\s'`)
	if err == nil && len(running) == 0 {
		m.statements = total
	}
	return true, err
}

// nextID matches the part of a table's definition that changes with its rows.
var nextID = regexp.MustCompile(`(?m)^(\).*?) AUTO_INCREMENT=\d+`)

const listObjects = `
	SELECT 0, 'DATABASE', schema_name, '', ` + sqlMode + ` FROM information_schema.schemata WHERE schema_name` + notOfMariaDB + `
	UNION ALL SELECT 1, CONCAT(routine_type), routine_schema, routine_name, CONCAT(sql_mode)
	FROM information_schema.routines WHERE routine_schema` + notOfMariaDB + `
	UNION ALL SELECT IF(table_type = 'VIEW', 3, 2),
		CASE table_type WHEN 'VIEW' THEN 'VIEW' WHEN 'SEQUENCE' THEN 'SEQUENCE' ELSE 'TABLE' END,
		table_schema, table_name, ` + sqlMode + `
	FROM information_schema.tables WHERE table_schema` + notOfMariaDB + `
	UNION ALL SELECT 3 + action_order, 'TRIGGER', trigger_schema, trigger_name, CONCAT(sql_mode)
	FROM information_schema.triggers WHERE NOT ` + isLogTrigger + ` AND trigger_schema` + notOfMariaDB

func (m *mariaDB) objects(ctx context.Context) (all []object, _ error) {
	type listed struct {
		turn                     int
		kind, schema, name, mode string
	}
	var list []listed
	var l listed
	err := m.each(ctx, listObjects, []any{&l.turn, &l.kind, &l.schema, &l.name, &l.mode}, func() { list = append(list, l) })
	// The wording of a view depends on the session's database.
	if err := errors.Join(err, m.run(ctx, "USE lockcheck_log")); err != nil {
		return nil, mariaDBError(err)
	}
	m.sequenceNames = nil
	for _, l := range list {
		quoted := strings.TrimSuffix(backquote(l.schema)+"."+backquote(l.name), ".``")
		create, err := m.definition(ctx, l.kind+" "+quoted)
		if err != nil {
			return nil, mariaDBError(err)
		}
		switch l.kind {
		case "TABLE":
			create = nextID.ReplaceAllString(create, "$1")
		case "SEQUENCE":
			m.sequenceNames = append(m.sequenceNames, quoted)
		}
		if l.kind != "DATABASE" {
			create = fmt.Sprintf("USE %s; SET sql_mode = '%s'; %s", backquote(l.schema), l.mode, create)
		}
		all = append(all, object{
			Title: "the " + strings.ToLower(l.kind) + " " + quoted, Home: "the database " + backquote(l.schema),
			Turn: l.turn, Create: create, Drop: "DROP " + l.kind + " " + quoted,
		})
	}
	return all, nil
}

func (m *mariaDB) define(ctx context.Context, statements string) error {
	_, err := m.db.ExecContext(ctx, statements)
	return errors.Join(mariaDBError(err), m.run(ctx, "SET sql_mode = "+sqlMode, "USE lockcheck_log"))
}

func (m *mariaDB) limitWaits(ctx context.Context, seconds string) error {
	return m.run(ctx, "SET lock_wait_timeout = "+seconds)
}

// positions leaves out AUTO_INCREMENT, which rises by itself when a row is restored.
func (m *mariaDB) positions(ctx context.Context) (map[string]int64, error) {
	all := map[string]int64{}
	for _, name := range m.sequenceNames {
		var at int64
		query := "SELECT next_not_cached_value - increment FROM " + name + " WHERE increment > 0 AND NOT cycle_option"
		if err := m.each(ctx, query, []any{&at}, func() { all[name] = at }); err != nil && !isRedefined(err) {
			return nil, mariaDBError(err)
		}
	}
	return all, nil
}

func (m *mariaDB) setPosition(ctx context.Context, sequence string, to int64) error {
	return m.run(ctx, fmt.Sprintf("DO SETVAL(%s, %d)", sequence, to))
}
