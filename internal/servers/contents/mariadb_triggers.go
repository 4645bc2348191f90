package contents

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// triggerParts matches the head and the body of a trigger's definition.
var triggerParts = regexp.MustCompile(`(?is)^(.*?\bFOR\s+EACH\s+ROW\b)(?:\s+(?:FOLLOWS|PRECEDES)\s+\S+)?(.*)`)

// isLogTrigger is the condition on a trigger that lockcheck has added.
const isLogTrigger = `(action_statement LIKE '%INSERT INTO lockcheck_log.log%')`

// dropLogTriggers removes what an earlier [Open] has left.
func (m *mariaDB) dropLogTriggers(ctx context.Context) error {
	var schema, name string
	var drops []string
	const query = `SELECT trigger_schema, trigger_name FROM information_schema.triggers WHERE ` + isLogTrigger
	err := m.each(ctx, query, []any{&schema, &name}, func() { drops = append(drops, "DROP TRIGGER "+backquote(schema)+"."+name) })
	return errors.Join(err, m.run(ctx, drops...))
}

// guardTriggers makes the user's triggers do nothing in lockcheck's sessions, because a session cannot turn them
// off. It returns the names of lockcheck's own triggers, by the quoted names of their tables.
func (m *mariaDB) guardTriggers(ctx context.Context) (logged map[string][]string, err error) {
	type trigger struct{ schema, name, table, mode, collation string }
	var unguarded []trigger
	var t trigger
	var guarded bool
	logged = map[string][]string{}
	err = m.each(ctx, `
		SELECT trigger_schema, trigger_name, event_object_table, sql_mode, collation_connection, action_statement LIKE '%`+ownSession+`%'
		FROM information_schema.triggers WHERE trigger_schema`+notOfMariaDB+` ORDER BY action_order`, []any{&t.schema, &t.name, &t.table, &t.mode, &t.collation, &guarded}, func() {
		if !guarded {
			unguarded = append(unguarded, t)
		} else if strings.HasPrefix(t.name, "lockcheck_") {
			table := backquote(t.schema) + "." + backquote(t.table)
			logged[table] = append(logged[table], t.name)
		}
	})
	for _, t := range unguarded { // each comes last when it is created, so they end up in their old order
		quoted := backquote(t.schema) + "." + backquote(t.name)
		definition, err := m.definition(ctx, "TRIGGER "+quoted)
		parts := triggerParts.FindStringSubmatch(definition)
		if err == nil && parts != nil {
			err = errors.Join(m.run(ctx, "USE "+backquote(t.schema), "LOCK TABLES "+backquote(t.table)+" WRITE", "DROP TRIGGER "+quoted,
				fmt.Sprintf("SET sql_mode = '%s', collation_connection = '%s'", t.mode, t.collation),
				fmt.Sprintf("%s BEGIN IF NOT (%s) THEN %s\n; END IF; END", parts[1], ownSession, parts[2])),
				m.run(ctx, "UNLOCK TABLES", "SET NAMES utf8mb4, sql_mode = "+sqlMode))
		}
		if err != nil {
			return nil, fmt.Errorf("keep the trigger %s out of the restore: %w", t.name, err)
		}
	}
	return logged, err
}
