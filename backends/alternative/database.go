// Package alternative offers PostgreSQL features that can replace a lock: a conditional
// write, an idempotency key, a unique constraint. They implement the interface of a
// lock, so that they can be tested with the same workloads and faults. Each one
// documents what acquire, write and release mean.
//
// None of them promises that only one client holds a key at a time. Only verdicts on what
// the resource applied are meaningful.
package alternative

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/client/pgconfig"
	_ "github.com/lockcheck/lockcheck/internal/servers/postgres" // registers the software
)

func servers(backends.Options) []backends.Server {
	return []backends.Server{{Name: "postgres", Software: "postgres"}}
}

// database is a connection. It is not safe for concurrent use.
type database struct {
	config *pgconn.Config
	pg     *pgconn.PgConn // nil or closed after an error
}

// connect connects and creates the objects in schema, unless they exist.
func connect(ctx context.Context, c backends.Config, schema string) (*database, error) {
	config, err := pgconfig.For(c, "postgres")
	if err != nil {
		return nil, err
	}
	d := &database{config: config}
	if err := d.dial(ctx); err != nil {
		return nil, err
	}
	// The lock keeps clients from creating the same objects at the same time, which would
	// fail.
	if err := d.pg.Exec(ctx, "SELECT pg_advisory_xact_lock(7165016, 2);"+schema).Close(); err != nil {
		return nil, errors.Join(fmt.Errorf("make the tables: %w", err), d.Close())
	}
	return d, nil
}

func (d *database) dial(ctx context.Context) error {
	if d.pg != nil && !d.pg.IsClosed() {
		return nil
	}
	pg, err := pgconn.ConnectConfig(ctx, d.config)
	if err != nil {
		return backends.Failed(fmt.Errorf("connect: %w", err))
	}
	d.pg = pg
	return nil
}

// value runs one statement as a transaction and returns its value, or nil for
// NULL or no row.
func (d *database) value(ctx context.Context, sql string, args ...[]byte) ([]byte, error) {
	if err := d.dial(ctx); err != nil {
		return nil, err
	}
	r := d.pg.ExecParams(ctx, sql, args, nil, nil, nil).Read()
	if r.Err != nil {
		if e, ok := errors.AsType[*pgconn.PgError](r.Err); ok && e.Severity == "ERROR" {
			return nil, backends.Failed(r.Err) // it was rolled back
		}
		return nil, r.Err
	}
	if len(r.Rows) == 0 {
		return nil, nil
	}
	return r.Rows[0][0], nil
}

func (d *database) Close() error {
	if d.pg == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	return d.pg.Close(ctx)
}

// write returns the arguments for the SQL functions that write.
func write(w backends.Write) [][]byte {
	return [][]byte{[]byte(w.Key), []byte(w.Value), []byte(w.Process), fmt.Appendf(nil, "%d", w.Op)}
}
