package contents

import (
	"context"
	_ "embed"

	"github.com/jackc/pgx/v5"
)

// This file makes postgres a definer.

//go:embed postgres_layout.sql
var postgresLayout string

// altered also looks at our triggers, because a client that writes to the catalogue itself fires no event trigger.
func (p *postgres) altered(ctx context.Context) (bool, error) {
	saw := p.sawDDL
	p.sawDDL = false
	var turnedOff bool
	const query = `SELECT EXISTS (SELECT FROM pg_trigger WHERE tgenabled <> 'A' AND tgname = 'lockcheck_rows')`
	err := p.conn.QueryRow(ctx, query).Scan(&turnedOff)
	return saw || turnedOff, err
}

func (p *postgres) objects(ctx context.Context) (all []object, _ error) {
	err := pgx.BeginFunc(ctx, p.conn, func(tx pgx.Tx) error {
		// The statistics of a new catalogue are far too low, and would lead to joins in quadratic time.
		_, err := tx.Exec(ctx, `SET LOCAL search_path = ''; SET LOCAL enable_nestloop = off`)
		if err != nil {
			return err
		}
		rows, _ := tx.Query(ctx, postgresLayout) // CollectRows returns the error
		all, err = pgx.CollectRows(rows, pgx.RowToStructByPos[object])
		return err
	})
	return all, postgresError(err)
}

func (p *postgres) define(ctx context.Context, statements string) error {
	_, err := p.conn.Exec(ctx, "SET LOCAL check_function_bodies = off; "+statements)
	return postgresError(err)
}

func (p *postgres) limitWaits(ctx context.Context, seconds string) error {
	_, err := p.conn.Exec(ctx, "SET lock_timeout = '"+seconds+"s'")
	return err
}

func (p *postgres) positions(ctx context.Context) (all map[string]int64, _ error) {
	err := p.conn.QueryRow(ctx, `
		SELECT coalesce(json_object_agg(seqrelid::regclass, coalesce(pg_sequence_last_value(seqrelid), 0)), '{}')
		FROM pg_sequence JOIN pg_class c ON c.oid = seqrelid
		WHERE seqincrement > 0 AND NOT seqcycle AND relpersistence <> 't' AND seqrelid NOT IN (
			SELECT relation FROM pg_locks WHERE locktype = 'relation' AND mode NOT IN ('AccessShareLock', 'RowExclusiveLock'))`).Scan(&all)
	return all, postgresError(err)
}

// setPosition never goes back, although positions has 0 for a sequence that is unused since a restart at a high number.
func (p *postgres) setPosition(ctx context.Context, sequence string, to int64) error {
	_, err := p.conn.Exec(ctx, `SELECT setval(seqrelid, greatest(nextval(seqrelid), $2))
		FROM pg_sequence WHERE seqrelid = $1::text::regclass AND $2 < seqmax`, sequence, to)
	return postgresError(err)
}
