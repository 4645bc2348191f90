// Command pgx tests PostgreSQL's advisory locks, used directly on a connection of
// github.com/jackc/pgx.
package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lockcheck/lockcheck/clients/go/adapter"
)

func main() {
	adapter.Main(adapter.Adapter{
		Name: "pgx-advisory", Module: "github.com/jackc/pgx/v5",
		Capabilities: []string{"wait", "reentrant", "block", "confirms"},
		Open:         open,
	})
}

// lock is a session. The server keeps a session's locks until the session ends, so they
// have no lease. By default, the server waits for ever for a holder that hangs.
type lock struct {
	conn   *pgx.Conn
	config *pgx.ConnConfig
}

func open(ctx context.Context, c adapter.Config) (adapter.Lock, error) {
	config, err := pgx.ParseConfig(c.URLs[0])
	if err != nil {
		return nil, err
	}
	config.RuntimeParams["application_name"] = c.Process // identifies its session on the server
	l := &lock{config: config}
	return l, l.connect(ctx)
}

// connect keeps the closed connection if it fails, so that other calls return an error.
func (l *lock) connect(ctx context.Context) error {
	conn, err := pgx.ConnectConfig(ctx, l.config)
	if err == nil {
		l.conn = conn
	}
	return err
}

func (l *lock) Acquire(ctx context.Context, key string, wait time.Duration) (adapter.Grant, error) {
	if l.conn.IsClosed() {
		if err := l.connect(ctx); err != nil {
			return adapter.Grant{}, err
		}
	}
	got := true
	var err error
	if wait == 0 {
		err = l.conn.QueryRow(ctx, "SELECT pg_try_advisory_lock(hashtextextended($1, 0))", key).Scan(&got)
	} else {
		limit := wait.Milliseconds()
		if wait == adapter.Forever {
			limit = 0
		}
		_, err = l.conn.Exec(ctx, fmt.Sprintf("SET lock_timeout = %d", limit))
		if err == nil {
			_, err = l.conn.Exec(ctx, "SELECT pg_advisory_lock(hashtextextended($1, 0))", key)
		}
	}
	var refused *pgconn.PgError
	if errors.As(err, &refused) && refused.Code == "55P03" { // lock_not_available
		// The server may have granted the lock just as the wait ended, and the error does not free it.
		got = false
		_, err = l.unlock(ctx, key)
	}
	if !got && err == nil {
		return adapter.Grant{}, adapter.ErrBusy
	}
	return adapter.Grant{}, err
}

// Renew asks the server whether the session still has the lock.
func (l *lock) Renew(ctx context.Context, key string) (adapter.Grant, error) {
	var holds bool
	err := l.conn.QueryRow(ctx, `SELECT EXISTS (SELECT FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid()
		AND classid::bigint << 32 | objid::bigint = hashtextextended($1, 0))`, key).Scan(&holds)
	if err == nil && !holds {
		err = adapter.ErrNotHeld
	}
	return adapter.Grant{}, err
}

func (l *lock) Release(ctx context.Context, key string) error {
	had, err := l.unlock(ctx, key)
	if err == nil && !had {
		return adapter.ErrNotHeld
	}
	return err
}

// unlock ends the session if the statement fails, because the session would keep the lock.
func (l *lock) unlock(ctx context.Context, key string) (had bool, err error) {
	err = l.conn.QueryRow(ctx, "SELECT pg_advisory_unlock(hashtextextended($1, 0))", key).Scan(&had)
	var ended *pgconn.PgError
	switch {
	case err == nil:
		return had, nil
	case l.conn.IsClosed() && (errors.As(err, &ended) || pgconn.SafeToRetry(err)):
		return false, fmt.Errorf("%w: the session has ended: %w", adapter.ErrNotHeld, err)
	}
	return false, errors.Join(err, l.conn.Close(ctx))
}
