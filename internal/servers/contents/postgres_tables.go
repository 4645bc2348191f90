package contents

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
)

// postgresTable is a table with what is known about its rows. A table that is created anew with
// the same name and columns is the same table, and one whose columns change becomes another.
type postgresTable struct {
	table
	number int    // its relation in lockcheck_log.base
	id     uint32 // its relation in the log; 0 while it is dropped
	stamp  string // changes when its rows are rewritten

	sum    int64            // the checksum of the rows that it should have
	known  map[string]entry // those rows by their texts, less its copy in lockcheck_log.base unless that is loaded
	loaded bool
}

// entry is a number of equal rows.
type entry struct {
	Count  int
	Text   string
	Fields []byte
	Hash   int64
}

func (e entry) addTo(rows map[string]entry) {
	e.Count += rows[e.Text].Count
	rows[e.Text] = e
	if e.Count == 0 {
		delete(rows, e.Text)
	}
}

// note adds rows to those that the table should have.
func (t *postgresTable) note(e entry) {
	t.sum += int64(e.Count) * e.Hash
	e.addTo(t.known)
}

// unlogged is like [watched.unlogged].
func (t *postgresTable) unlogged() string {
	return fmt.Sprintf(`(SELECT 1 AS count, (r.*)::text AS line, to_json(r.*) AS fields FROM ONLY %s r
		UNION ALL SELECT -count, line, fields FROM lockcheck_log.log WHERE relation = %d) unlogged`, t.quoted, t.id)
}

// listedTable is a row of listTables.
type listedTable struct {
	ID                               uint32
	Name, Quoted, Shape, Stamp, List string
	Key                              []string
	Unique, Logged                   bool
	Published                        string
}

// listTables describes the user's tables. Without a primary key, the first column stands for one.
const listTables = `
	SELECT c.oid, replace(coalesce(pg_partition_root(c.oid), c.oid::regclass)::text, '"', ''),
		format('%s.%I', relnamespace::regnamespace, relname), concat(shape), relfilenode::text, concat(list),
		coalesce(key, names[:1]), key IS NOT NULL,
		(SELECT count(*) = 2 FROM pg_trigger
			WHERE tgrelid = c.oid AND tgname IN ('lockcheck_rows', 'lockcheck_all') AND tgenabled = 'A'),
		concat(CASE WHEN EXISTS (SELECT FROM pg_publication) AND pg_get_replica_identity_index(c.oid) IS NULL
			THEN CASE relreplident WHEN 'd' THEN 'DEFAULT' WHEN 'n' THEN 'NOTHING' END END)
	FROM pg_class c, LATERAL (
		SELECT array_agg((attname, format_type(atttypid, atttypmod)) ORDER BY attnum) AS shape,
			string_agg(quote_ident(attname), ', ') FILTER (WHERE attgenerated = '') AS list,
			array_agg(attname::text ORDER BY attnum) AS names,
			array_agg(attname::text ORDER BY attnum) FILTER (WHERE attnum = ANY (conkey)) AS key
		FROM pg_attribute LEFT JOIN pg_constraint ON conrelid = c.oid AND contype = 'p'
		WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped) columns
	WHERE relkind = 'r' AND relnamespace::regnamespace::text !~ '^(pg_|information_schema$|lockcheck_log$)'`

func (p *postgres) watch(ctx context.Context, logRows bool) error {
	rows, _ := p.conn.Query(ctx, listTables) // CollectRows returns the error
	listed, err := pgx.CollectRows(rows, pgx.RowToStructByPos[listedTable])
	if err != nil {
		return postgresError(err)
	}
	exists := map[*postgresTable]bool{}
	for _, now := range listed {
		t, err := p.watchTable(ctx, now, logRows)
		if err != nil {
			return fmt.Errorf("the table %s: %w", now.Name, postgresError(err))
		}
		exists[t] = true
	}
	for _, t := range p.byShape {
		if exists[t] || t.id == 0 {
			continue
		}
		p.assignID(t, 0)
		if err := p.reconcile(ctx, t); err != nil {
			return err
		}
	}
	return nil
}

func (p *postgres) watchTable(ctx context.Context, now listedTable, logRows bool) (_ *postgresTable, err error) {
	t := p.byShape[now.Quoted+now.Shape]
	isNew := t == nil
	if isNew {
		t = &postgresTable{number: len(p.byShape), known: map[string]entry{}}
		p.byShape[now.Quoted+now.Shape] = t
	}
	t.table = table{name: now.Name, quoted: now.Quoted, key: now.Key, unique: now.Unique, list: now.List}
	p.published[&t.table] = now.Published
	if now.Logged && t.id == now.ID && t.stamp == now.Stamp {
		return t, nil
	}
	t.stamp = ""
	if !now.Logged {
		if _, err := p.conn.Exec(ctx, `SELECT lockcheck_log.watch($1::oid)`, now.ID); err != nil {
			return nil, err
		}
	}
	p.assignID(t, now.ID)
	if isNew && !logRows {
		err = p.copyBase(ctx, t)
	} else {
		err = p.reconcile(ctx, t)
	}
	if err == nil {
		t.stamp = now.Stamp
	}
	return t, err
}

func (p *postgres) assignID(t *postgresTable, id uint32) {
	if p.tables[t.id] == t {
		delete(p.tables, t.id)
	}
	t.id = id
	if id != 0 {
		p.tables[id] = t
	}
}

// copyBase keeps the rows of a table in the server. They are needed only if the table is dropped or rewritten.
func (p *postgres) copyBase(ctx context.Context, t *postgresTable) error {
	return p.conn.QueryRow(ctx, fmt.Sprintf(`
		WITH copied AS (INSERT INTO lockcheck_log.base SELECT %d, * FROM %s RETURNING count::bigint * hashtext(line) AS hash)
		SELECT coalesce(sum(hash), 0)::bigint FROM copied`, t.number, t.unlogged()), planAnew).Scan(&t.sum)
}

func (p *postgres) entries(ctx context.Context, from string) ([]entry, error) {
	rows, _ := p.conn.Query(ctx, `SELECT count, line, fields, hashtext(line) FROM `+from, planAnew) // CollectRows returns the error
	return pgx.CollectRows(rows, pgx.RowToStructByPos[entry])
}

// loadBase completes t.known. If a client has damaged the copy, the next proof fails.
func (p *postgres) loadBase(ctx context.Context, t *postgresTable) error {
	if t.loaded {
		return nil
	}
	base, err := p.entries(ctx, fmt.Sprint("lockcheck_log.base WHERE relation = ", t.number))
	if err != nil {
		return err
	}
	for _, e := range base {
		e.addTo(t.known)
	}
	var sum int64
	for _, e := range t.known {
		sum += int64(e.Count) * e.Hash
	}
	if sum != t.sum {
		p.lost = fmt.Errorf("the copy of the table %s in the schema lockcheck_log has changed. Leave that schema alone", t.name)
	}
	t.sum = sum
	t.loaded = true
	return nil
}

// reconcile reads a whole table, and notes for the next drain how it differs from what is known. A dropped table has no rows.
func (p *postgres) reconcile(ctx context.Context, t *postgresTable) error {
	var present []entry
	err := p.loadBase(ctx, t)
	if err == nil && t.id != 0 {
		present, err = p.entries(ctx, t.unlogged())
	}
	if err != nil {
		return postgresError(err)
	}
	difference := map[string]entry{}
	for _, e := range t.known {
		e.Count = -e.Count
		e.addTo(difference)
	}
	for _, e := range present {
		e.addTo(difference)
	}
	for _, e := range difference {
		t.note(e)
		p.missed = append(p.missed, version{table: &t.table, text: e.Text, count: e.Count, fields: e.Fields, own: true})
	}
	return nil
}
