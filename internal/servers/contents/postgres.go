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
	conn    *pgx.Conn
	tables  map[uint32]*postgresTable // those that exist
	byShape map[string]*postgresTable // all that have ever existed, by name and columns
	// published has the replica identity of the tables from which a publication forbids to delete.
	published map[*table]string
	sums      map[string]int64 // the checksums at the mark of what has no triggers, by title
	missed    []version        // what a check has found, for the next drain
	lost      error            // for the next proof
	sawDDL    bool             // see altered
	databases string           // the ids of the server's databases; see suspend
	dead      int              // the rows that have left the log since its last vacuum
}

func postgresConfig(url string) (*pgx.ConnConfig, error) {
	config, err := pgx.ParseConfig(url)
	if err != nil {
		return nil, err
	}
	maps.Copy(config.RuntimeParams, map[string]string{
		"session_replication_role": "replica", // an undo passes by foreign keys and the user's triggers
		"lockcheck.own":            "on",      // for the log
		"lock_timeout":             lockTimeout + "s", "timezone": "UTC", "datestyle": "ISO", "default_transaction_isolation": "read committed",
		"intervalstyle": "postgres", "extra_float_digits": "1", "bytea_output": "hex", // as in the log
		"jit": "off",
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
		all = append(all, newLedger(&postgres{
			conn: conn, tables: map[uint32]*postgresTable{}, byShape: map[string]*postgresTable{}, published: map[*table]string{},
		}))
		if _, err = conn.Exec(ctx, postgresSchema); err == nil && len(all) == 1 {
			err = conn.QueryRow(ctx, `SELECT array_agg(datname::text ORDER BY datname <> current_database()) FROM pg_database WHERE NOT datistemplate`).Scan(&names)
		}
		if err != nil {
			return all, err
		}
	}
	return all, nil
}

func postgresError(err error) error {
	const lockNotAvailable = "55P03"
	if e, ok := errors.AsType[*pgconn.PgError](err); ok && e.Code == lockNotAvailable {
		return ErrLocked
	}
	return err
}

func (p *postgres) drain(ctx context.Context) (all []version, err error) {
	var relation uint32
	var hash int64
	var place string
	var v version
	rows, _ := p.conn.Query(ctx, `DELETE FROM lockcheck_log.log RETURNING relation, count, place, line, fields, own, hashtext(line)`) // ForEachRow returns the error
	_, err = pgx.ForEachRow(rows, []any{&relation, &v.count, &place, &v.text, &v.fields, &v.own, &hash}, func() error {
		v.places = []string{place}
		p.dead++
		p.sawDDL = p.sawDDL || relation == 0
		if t := p.tables[relation]; t != nil {
			t.note(entry{Count: v.count, Text: v.text, Fields: v.fields, Hash: hash})
			v.table = &t.table
			all = append(all, v)
		}
		return nil
	})
	// Each drain scans the dead rows too, and the server removes those only once a minute.
	const mostDead = 500
	if p.dead > mostDead && err == nil {
		_, err = p.conn.Exec(ctx, `VACUUM (TRUNCATE false, SKIP_LOCKED) lockcheck_log.log`)
		p.dead = 0
	}
	all = append(all, p.missed...)
	p.missed = nil
	return all, err
}

func (*postgres) row(v *version) Row {
	var fields map[string]json.RawMessage
	_ = json.Unmarshal(v.fields, &fields) // the server has made it
	return rowOf(fields)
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
