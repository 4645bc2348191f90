package contents

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"
)

// sequence is a sequence or an AUTO_INCREMENT.
type sequence struct {
	name string
	at   string  // changes whenever a number is used up; "" if the server does not tell
	room float64 // how many numbers are left
}

// sequencer is an SQL server or database.
type sequencer interface {
	// sequences lets each sequence skip as many numbers as f returns. It leaves out those that are locked.
	sequences(ctx context.Context, f func(sequence) (step int64)) error
}

// Advance lets each sequence and AUTO_INCREMENT skip at least 1,000 numbers, and no two the same amount. One with too
// few numbers left skips fewer, and one that is locked stays. With [Open], those that are unused since then stay too.
// The counters in Redis that some changes name grow by 1.
func (d *Data) Advance(ctx context.Context, counters ...Change) error {
	const stride = 1009 // a prime, so that round distances between two sequences do not cancel it out
	var moved int64
	return d.each("change", func(s namedStore) (err error) {
		switch client := clientOf(s.store).(type) {
		case *redisStore:
			for _, c := range counters {
				if key, ok := c.source.(redisKey); ok && c.Server == s.server {
					err = errors.Join(err, client.client(key.db).Incr(ctx, key.name).Err())
				}
			}
		case sequencer:
			err = client.sequences(ctx, func(q sequence) int64 {
				if l, ok := s.store.(*ledger); ok && q.at != "" && l.unused[q.name] == q.at {
					return 0
				}
				moved++
				step := moved * stride
				for step > 0 && float64(step) > q.room/4 {
					step /= 10
				}
				return step
			})
		}
		return err
	})
}

func (l *ledger) noteSequences(ctx context.Context) error {
	l.unused = map[string]string{}
	return l.sequences(ctx, func(q sequence) int64 {
		l.unused[q.name] = q.at
		return 0
	})
}

func (p *postgres) sequences(ctx context.Context, f func(sequence) int64) error {
	// The column that a sequence fills may have a smaller type.
	rows, _ := p.conn.Query(ctx, `
		SELECT seqrelid::regclass::text, concat('at ', last), seqincrement,
			(CASE WHEN seqincrement > 0 THEN least(seqmax, most) ELSE greatest(seqmin, -most) END::float8 - coalesce(last, seqstart)) / seqincrement
		FROM (SELECT *, pg_sequence_last_value(seqrelid) AS last, (
				SELECT min(CASE atttypid WHEN 'int2'::regtype THEN 32767 WHEN 'int4'::regtype THEN 2147483647 END)
				FROM pg_depend JOIN pg_attrdef d ON d.oid = objid JOIN pg_attribute ON attrelid = adrelid AND attnum = adnum
				WHERE classid = 'pg_attrdef'::regclass AND refclassid = 'pg_class'::regclass AND refobjid = seqrelid) AS most
			FROM pg_sequence WHERE seqrelid IN (SELECT oid FROM pg_class WHERE relpersistence <> 't')
				AND NOT EXISTS (SELECT FROM pg_locks WHERE relation = seqrelid AND mode IN ('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock'))
			OFFSET 0) unlocked ORDER BY 1`) // CollectRows returns the error
	all, err := pgx.CollectRows(rows, pgx.RowToStructByPos[struct {
		Name, At  string
		Increment int64
		Room      float64
	}])
	for _, q := range all {
		if step := f(sequence{q.Name, q.At, q.Room}); step > 0 && err == nil {
			_, err = p.conn.Exec(ctx, `SELECT setval($1::text::regclass, nextval($1::text::regclass) + $2)`, q.Name, (step-1)*q.Increment)
		}
	}
	return unlessLocked(postgresError(err))
}

func unlessLocked(err error) error {
	if errors.Is(err, ErrLocked) {
		return nil
	}
	return err
}

func (m *mariaDB) sequences(ctx context.Context, f func(sequence) int64) (err error) {
	type counter struct {
		schema, name string
		next         uint64 // 0 for a sequence
		most         float64
	}
	var all []counter
	var c counter
	// The catalogue is asked twice, because MariaDB joins its tables in quadratic time.
	most := map[[2]string]float64{}
	err = errors.Join(m.each(ctx, `
		SELECT table_schema, table_name, POW(2, (column_type LIKE '%unsigned%') +
			CASE data_type WHEN 'tinyint' THEN 7 WHEN 'smallint' THEN 15 WHEN 'int' THEN 31 WHEN 'bigint' THEN 63 ELSE 23 END) - 1
		FROM information_schema.columns WHERE extra LIKE '%auto_increment%' AND table_schema`+notOfMariaDB,
		[]any{&c.schema, &c.name, &c.most}, func() { most[[2]string{c.schema, c.name}] = c.most }), m.each(ctx, `
		SELECT table_schema, table_name, IF(table_type = 'SEQUENCE', 0, coalesce(auto_increment, 1)) FROM information_schema.tables
		WHERE table_type <> 'VIEW' AND table_schema`+notOfMariaDB+` ORDER BY 1, 2`, []any{&c.schema, &c.name, &c.next}, func() {
		if c.most = most[[2]string{c.schema, c.name}]; c.most > 0 || c.next == 0 {
			all = append(all, c)
		}
	}), m.run(ctx, "SET lock_wait_timeout = "+either("0", "1"))) // the least that each allows
	for _, c := range all {
		quoted := backquote(c.schema) + "." + backquote(c.name)
		if c.next == 0 {
			err = errors.Join(err, unlessLocked(m.advanceSequence(ctx, quoted, f)))
		} else if step := f(sequence{quoted, fmt.Sprint(c.next), c.most - float64(c.next)}); step > 0 {
			err = errors.Join(err, unlessLocked(m.run(ctx, fmt.Sprintf("ALTER TABLE %s AUTO_INCREMENT = %d", quoted, c.next+uint64(step)))))
		}
	}
	return errors.Join(err, m.run(ctx, "SET lock_wait_timeout = "+lockTimeout))
}

// advanceSequence counts from the end of the numbers that MariaDB has cached, because it does not tell how many of them are used.
func (m *mariaDB) advanceSequence(ctx context.Context, quoted string, f func(sequence) int64) error {
	var next, increment int64
	var end float64
	err := m.db.QueryRowContext(ctx, "SELECT next_not_cached_value, IF(increment = 0, @@auto_increment_increment, increment), "+
		"IF(increment < 0, minimum_value, maximum_value) FROM "+quoted).Scan(&next, &increment, &end)
	if err != nil {
		return mariaDBError(err)
	}
	if step := f(sequence{name: quoted, room: (end - float64(next)) / float64(increment)}); step > 0 {
		return m.run(ctx, fmt.Sprintf("DO SETVAL(%s, %d)", quoted, next+(step-1)*increment))
	}
	return nil
}
