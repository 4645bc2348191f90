package contents

import (
	"context"
	"errors"

	"github.com/jackc/pgx/v5"

	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/sqllabel"
)

// Views reads the current definitions of the views from each SQL server.
func (d *Data) Views(ctx context.Context) (schema.Views, error) {
	type relational interface {
		addViews(context.Context, schema.Views) error
	}
	views := schema.Views{}
	err := eachAble(d, "read the views of", func(server relational) error { return server.addViews(ctx, views) })
	return views, err
}

// addViews leaves out materialized views, which a write to their sources does not change.
// A partition has its root as its source, because changes bear the name of the root.
func (p *postgres) addViews(ctx context.Context, views schema.Views) error {
	var name, text string
	rows, _ := p.conn.Query(ctx, `
		SELECT relname::text, coalesce(pg_get_viewdef(oid), '') FROM pg_class
		WHERE relkind = 'v' AND relnamespace::regnamespace::text !~ '^(pg_|information_schema$|lockcheck_log$)'`) // ForEachRow returns the error
	_, ofViews := pgx.ForEachRow(rows, []any{&name, &text}, func() error {
		views.Add(name, sourcesOf(sqllabel.PostgreSQL, text)...)
		return nil
	})
	rows, _ = p.conn.Query(ctx, `
		SELECT (CASE WHEN relispartition THEN inhrelid ELSE inhparent END)::regclass::text,
			(CASE WHEN relispartition THEN inhparent ELSE inhrelid END)::regclass::text
		FROM pg_inherits JOIN pg_class ON pg_class.oid = inhrelid WHERE relkind IN ('r', 'p')`)
	_, ofHeirs := pgx.ForEachRow(rows, []any{&name, &text}, func() error {
		views.Add(name, text)
		return nil
	})
	return errors.Join(ofViews, ofHeirs)
}

func (m *mariaDB) addViews(ctx context.Context, views schema.Views) error {
	var name, text string
	query := `SELECT table_name, coalesce(view_definition, '') FROM information_schema.views WHERE table_schema` + notOfMariaDB
	return m.each(ctx, query, []any{&name, &text}, func() { views.Add(name, sourcesOf(sqllabel.MySQL, text)...) })
}

// sourcesOf returns what the query of a view reads. The query is "" if the server does not show it.
func sourcesOf(dialect sqllabel.Dialect, query string) []string {
	facts := dialect.Label([]byte(query)).Facts
	if query == "" || facts.Does.Any(fact.Unknown) {
		return append(facts.Objects.List(), schema.AnyTable)
	}
	return facts.Objects.List()
}
