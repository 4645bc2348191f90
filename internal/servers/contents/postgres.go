package contents

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

//go:embed postgres.sql
var postgresSchema string

// postgres is one database of a PostgreSQL server.
type postgres struct {
	conn   *pgx.Conn
	tables map[uint32]*table
}

func postgresConfig(url string) (*pgx.ConnConfig, error) {
	config, err := pgx.ParseConfig(url)
	if err != nil {
		return nil, err
	}
	maps.Copy(config.RuntimeParams, map[string]string{
		"session_replication_role": "replica", // an undo passes by foreign keys and the user's triggers
		"lock_timeout":             lockTimeout + "s", "timezone": "UTC", "datestyle": "ISO", "default_transaction_isolation": "read committed",
	})
	return config, nil
}

func openPostgres(ctx context.Context, url string) (all []store, err error) {
	config, err := postgresConfig(url)
	if err != nil {
		return nil, err
	}
	for names := []string{config.Database}; len(names) > 0; names = names[1:] {
		config.Database = names[0]
		conn, err := pgx.ConnectConfig(ctx, config)
		if err != nil {
			return all, err
		}
		all = append(all, &ledger{database: &postgres{conn, map[uint32]*table{}}})
		if _, err = conn.Exec(ctx, postgresSchema); err == nil && len(all) == 1 {
			err = conn.QueryRow(ctx, `SELECT array_agg(datname::text ORDER BY datname <> current_database()) FROM pg_database WHERE NOT datistemplate`).Scan(&names)
		}
		if err != nil {
			return all, err
		}
	}
	return all, nil
}

func (p *postgres) watch(ctx context.Context, logRows bool) error {
	_, err := p.conn.Exec(ctx, `SELECT lockcheck_log.watch($1)`, logRows)
	return postgresError(err)
}

func postgresError(err error) error {
	const lockNotAvailable = "55P03"
	if e, ok := errors.AsType[*pgconn.PgError](err); ok && e.Code == lockNotAvailable {
		return ErrLocked
	}
	return err
}

// describe returns a table, or nil if it has been dropped. Without a primary key, its first column stands for one.
func (p *postgres) describe(ctx context.Context, id uint32) (*table, error) {
	if t := p.tables[id]; t != nil {
		return t, nil
	}
	t := &table{}
	err := p.conn.QueryRow(ctx, `
		SELECT replace(coalesce(pg_partition_root(attrelid), attrelid::regclass)::text, '"', ''),
			(pg_identify_object('pg_class'::regclass, attrelid, 0)).identity,
			string_agg(quote_ident(attname), ', ') FILTER (WHERE attgenerated = ''),
			array_agg(attname::text) FILTER (WHERE attnum = ANY (coalesce(conkey, '{1}')))
		FROM pg_attribute LEFT JOIN pg_constraint ON conrelid = attrelid AND contype = 'p'
		WHERE attrelid = $1 AND attnum > 0 AND NOT attisdropped GROUP BY attrelid`, id).Scan(&t.name, &t.quoted, &t.list, &t.key)
	if errors.Is(err, pgx.ErrNoRows) {
		return nil, nil
	}
	p.tables[id] = t
	return t, err
}

func (p *postgres) drain(ctx context.Context) (all []version, err error) {
	rows, _ := p.conn.Query(ctx, `DELETE FROM lockcheck_log.log RETURNING relation, count, place, line, fields`) // CollectRows returns the error
	logged, err := pgx.CollectRows(rows, pgx.RowToStructByPos[struct {
		Relation    uint32
		Count       int
		Place, Line string
		Fields      map[string]json.RawMessage
	}])
	for _, entry := range logged {
		v := version{text: entry.Line, row: rowOf(entry.Fields), count: entry.Count, places: []string{entry.Place}}
		if v.table, err = p.describe(ctx, entry.Relation); err != nil {
			return nil, err
		} else if v.table != nil {
			all = append(all, v)
		}
	}
	return all, err
}

func rowOf(fields map[string]json.RawMessage) Row {
	row := Row{}
	for column, value := range fields {
		if text := string(value); text != "null" {
			_ = json.Unmarshal(value, &text) // anything but a string stays JSON
			row[column] = text
		}
	}
	return row
}

func (p *postgres) replace(ctx context.Context, remove, add []*version) error {
	var batch pgx.Batch
	for _, v := range remove {
		batch.Queue(fmt.Sprintf(`DELETE FROM ONLY %[1]s WHERE ctid = (
			SELECT ctid FROM ONLY %[1]s r WHERE ctid = ANY ($1::text[]::tid[]) AND (r.*)::text = $2 LIMIT 1)`, v.table.quoted), v.places, v.text)
	}
	for _, v := range add {
		batch.Queue(fmt.Sprintf(`INSERT INTO %[1]s (%[2]s) OVERRIDING SYSTEM VALUE SELECT %[2]s FROM (SELECT ($1::text::%[1]s).*) r`, v.table.quoted, v.table.list), v.text)
	}
	return postgresError(p.conn.SendBatch(ctx, &batch).Close())
}

func (p *postgres) prolong(ctx context.Context, to time.Duration) error {
	_, err := p.conn.Exec(ctx, fmt.Sprintf(`CREATE OR REPLACE FUNCTION lockcheck_log.pause() RETURNS void LANGUAGE sql
		AS $$ SELECT pg_sleep_until(statement_timestamp() + '%d ms') $$`, to.Milliseconds()))
	return err
}

func (p *postgres) waits(ctx context.Context) ([]Wait, error) {
	rows, _ := p.conn.Query(ctx, `SELECT pid AS session, pg_blocking_pids(pid) AS blockers FROM pg_locks WHERE NOT granted`) // CollectRows returns the error
	return pgx.CollectRows(rows, pgx.RowToStructByNameLax[Wait])
}

func (p *postgres) idleLocks(ctx context.Context) (n int, err error) {
	err = p.conn.QueryRow(ctx, `SELECT count(*) FROM pg_locks JOIN pg_stat_activity USING (pid) WHERE locktype = 'advisory' AND state = 'idle'`).Scan(&n)
	return n, err
}

func (p *postgres) reconnect(ctx context.Context, url string) error {
	config, err := postgresConfig(url)
	if err != nil {
		return err
	}
	config.Database = p.conn.Config().Database
	conn, err := pgx.ConnectConfig(ctx, config)
	if err == nil {
		_ = p.close() // its server has died
		p.conn = conn
	}
	return err
}

func (p *postgres) close() error { return p.conn.Close(context.Background()) }
