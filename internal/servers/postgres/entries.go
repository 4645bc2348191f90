package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"
)

const (
	userTables = `SELECT format('%I.%I', schemaname, tablename) FROM pg_tables WHERE schemaname NOT IN ('pg_catalog', 'information_schema')`
	mentioning = ` AS entry WHERE strpos(entry::text, $1) > 0`
)

// Mentions implements servers.Eraser. An entry is all rows of one table that have the text in a column. So a row
// whose other columns change, such as a counter, stays the same entry.
func (p *postgres) Mentions(ctx context.Context, text string) (names []string, err error) {
	err = p.withConnection(ctx, func(c *pgx.Conn) error {
		rows, _ := c.Query(ctx, userTables) // CollectRows returns the error
		tables, err := pgx.CollectRows(rows, pgx.RowTo[string])
		if err != nil {
			return err
		}
		for _, table := range tables {
			var mentions bool
			if err := c.QueryRow(ctx, "SELECT EXISTS (SELECT FROM "+table+mentioning+")", text).Scan(&mentions); err != nil {
				return err
			}
			if mentions {
				names = append(names, table)
			}
		}
		return nil
	})
	return names, err
}

// Erase implements servers.Eraser.
func (p *postgres) Erase(ctx context.Context, table, text string) error {
	return p.withConnection(ctx, func(c *pgx.Conn) error {
		_, err := c.Exec(ctx, "DELETE FROM "+table+mentioning, text)
		return err
	})
}
