package contents

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/lockcheck/lockcheck/internal/record/schema"
)

// Tables returns the tables in the SQL servers, as they are now.
func (d *Data) Tables(ctx context.Context) (all schema.Tables, err error) {
	type relational interface {
		schema(context.Context) (schema.Tables, error)
	}
	err = eachAble(d, "read the schema of", func(server relational) error {
		some, err := server.schema(ctx)
		all = append(all, some...)
		return err
	})
	return all, err
}

func (p *postgres) schema(ctx context.Context) (schema.Tables, error) {
	rows, _ := p.conn.Query(ctx, `
		SELECT json_build_object('name', t.oid::regclass::text,
			'columns', (SELECT json_agg(quote_ident(attname) ORDER BY attnum) FROM pg_attribute WHERE attrelid = t.oid AND attnum > 0 AND NOT attisdropped),
			'unique', (SELECT json_agg((SELECT json_agg(pg_get_indexdef(indexrelid, n, true) ORDER BY n) FROM generate_series(1, indnkeyatts) n) ORDER BY NOT indisprimary, indexrelid)
				FROM pg_index WHERE indrelid = t.oid AND indisunique),
			'triggers', EXISTS (SELECT FROM pg_trigger WHERE tgrelid = t.oid AND NOT tgisinternal AND tgname NOT IN ('lockcheck_rows', 'lockcheck_all')),
			'parents', (SELECT json_agg(json_build_object('column', quote_ident(own.attname), 'table', confrelid::regclass::text, 'key', quote_ident(other.attname)) ORDER BY own.attnum)
				FROM pg_constraint JOIN pg_attribute own ON (own.attrelid, own.attnum) = (conrelid, conkey[1]) JOIN pg_attribute other ON (other.attrelid, other.attnum) = (confrelid, confkey[1])
				WHERE conrelid = t.oid AND contype = 'f' AND cardinality(conkey) = 1))
		FROM pg_class t WHERE relkind IN ('r', 'p') AND relnamespace::regnamespace::text !~ '^(pg_|information_schema$|lockcheck_log$)' ORDER BY t.oid`) // CollectRows returns the error
	return pgx.CollectRows(rows, pgx.RowTo[schema.Table])
}

func (m *mariaDB) schema(ctx context.Context) (all schema.Tables, err error) {
	tables := map[string]*schema.Table{}
	var database, name, columns string
	var parent schema.Reference
	table := func() *schema.Table {
		if tables[database+"."+name] == nil {
			tables[database+"."+name] = &schema.Table{Name: name}
		}
		return tables[database+"."+name]
	}
	err = errors.Join(m.each(ctx, `
		SELECT table_schema, table_name, column_name FROM information_schema.columns
		WHERE table_schema`+notOfMariaDB+` ORDER BY ordinal_position`, []any{&database, &name, &columns}, func() {
		table().Columns = append(table().Columns, columns)
	}), m.each(ctx, `
		SELECT table_schema, table_name, group_concat(coalesce(column_name, '') ORDER BY seq_in_index SEPARATOR '\n') FROM information_schema.statistics
		WHERE NOT non_unique AND table_schema`+notOfMariaDB+` GROUP BY table_schema, table_name, index_name ORDER BY index_name <> 'PRIMARY', index_name`, []any{&database, &name, &columns}, func() {
		table().Unique = append(table().Unique, strings.Split(columns, "\n"))
	}), m.each(ctx, `
		SELECT table_schema, table_name, min(column_name), min(referenced_table_name), min(referenced_column_name) FROM information_schema.key_column_usage
		WHERE referenced_table_name IS NOT NULL AND table_schema`+notOfMariaDB+` GROUP BY table_schema, table_name, constraint_name HAVING count(*) = 1 ORDER BY 3`,
		[]any{&database, &name, &parent.Column, &parent.Table, &parent.Key}, func() {
			table().Parents = append(table().Parents, parent)
		}), m.each(ctx, `
		SELECT trigger_schema, event_object_table FROM information_schema.triggers
		WHERE NOT `+isLogTrigger+` AND trigger_schema`+notOfMariaDB, []any{&database, &name}, func() {
		table().Triggers = true
	}))
	for _, key := range slices.Sorted(maps.Keys(tables)) {
		all = append(all, *tables[key])
	}
	return all, err
}
