package postgres

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lockcheck/lockcheck/backends"
)

func init() {
	b := backends.Backend{
		Summary: "a row in PostgreSQL that stores the holder, a fencing token and an expiry time based on the server's clock",
		Open:    openLease,
		MinTTL:  func(backends.Options) time.Duration { return time.Millisecond },
		Traits:  []string{backends.Lease, backends.Token, backends.Durable},

		Cancellable: true,
	}
	register("lease", b)
	registerAt("postgres-synchronous-lease", ", with a synchronous standby", synchronous, b)
	b.Traits = []string{backends.Lease, backends.Token} // even a killed server may lose the last commits
	registerAt("postgres-async-commit-lease", ", with `synchronous_commit` off", asyncCommit, b)
}

// leaseTable keeps the rows of released locks, so that tokens keep rising. The advisory
// lock protects the creation of the table, which would fail if two clients tried at the
// same time. The table must survive a crash even if grants need not.
const leaseTable = `
SET LOCAL synchronous_commit = on;
SELECT pg_advisory_xact_lock(7165016, 1);
CREATE TABLE IF NOT EXISTS lockcheck_lease (
	key text PRIMARY KEY, owner text NOT NULL, token bigint NOT NULL, expires timestamptz NOT NULL)`

// All statements use clock_timestamp(), the time at which a row is examined.
// now() is the start of the transaction, before it waited for the row.
const (
	// The first condition only avoids locking the row while somebody has a lease. The
	// last condition decides whether the lock is granted.
	acquireLease = `
INSERT INTO lockcheck_lease AS l
SELECT $1, $2, 1, clock_timestamp() + $3::interval
WHERE NOT EXISTS (SELECT FROM lockcheck_lease WHERE key = $1 AND expires > clock_timestamp())
ON CONFLICT (key) DO UPDATE SET owner = $2, token = l.token + 1, expires = clock_timestamp() + $3::interval
WHERE l.expires <= clock_timestamp()
RETURNING token`

	renewLease = `
UPDATE lockcheck_lease SET expires = clock_timestamp() + $3::interval
WHERE key = $1 AND owner = $2 AND expires > clock_timestamp()
RETURNING token`

	releaseLease = `
UPDATE lockcheck_lease SET owner = '', expires = '-infinity'
WHERE key = $1 AND owner = $2 AND expires > clock_timestamp()
RETURNING token`
)

// leases implements [backends.LeaseService] with these statements. It is not safe for concurrent use.
type leases struct {
	config *pgconn.Config
	pg     *pgconn.PgConn // nil or closed after an error
	ttl    time.Duration
}

func openLease(ctx context.Context, c backends.Config) (backends.Client, error) {
	if c.TTL < time.Millisecond {
		return nil, fmt.Errorf("the lease in postgres needs a TTL of at least 1ms, got %v", c.TTL)
	}
	config, err := configure(c)
	if err != nil {
		return nil, err
	}
	l := &leases{config: config, ttl: c.TTL.Truncate(time.Millisecond)}
	if err := l.connect(ctx); err != nil {
		return nil, err
	}
	if err := l.pg.Exec(ctx, leaseTable).Close(); err != nil {
		return nil, errors.Join(fmt.Errorf("make the table of leases: %w", err), l.Close())
	}
	return backends.NewLeaseClient(l, l.ttl), nil
}

func (l *leases) connect(ctx context.Context) error {
	if l.pg != nil && !l.pg.IsClosed() {
		return nil
	}
	pg, err := pgconn.ConnectConfig(ctx, l.config)
	if err != nil {
		return backends.Failed(fmt.Errorf("connect: %w", err))
	}
	l.pg = pg
	return nil
}

// exec runs one of the statements. It returns the token of the changed row, or
// nil if none changed.
func (l *leases) exec(ctx context.Context, sql, key, owner string) (*int64, error) {
	if err := l.connect(ctx); err != nil {
		return nil, err
	}
	args := [][]byte{[]byte(key), []byte(owner)}
	if strings.Contains(sql, "$3") {
		args = append(args, fmt.Appendf(nil, "%d milliseconds", l.ttl.Milliseconds()))
	}
	r := l.pg.ExecParams(ctx, sql, args, nil, nil, nil).Read()
	if r.Err != nil {
		if e, ok := errors.AsType[*pgconn.PgError](r.Err); ok && e.Severity == "ERROR" {
			return nil, backends.Failed(r.Err) // a single statement is rolled back completely
		}
		return nil, r.Err
	}
	if len(r.Rows) == 0 {
		return nil, nil
	}
	token, err := strconv.ParseInt(string(r.Rows[0][0]), 10, 64)
	return &token, err
}

func (l *leases) Take(ctx context.Context, key string) (owner string, token *int64, err error) {
	owner = rand.Text()
	token, err = l.exec(ctx, acquireLease, key, owner)
	if err == nil && token == nil {
		err = backends.ErrBusy
	}
	return owner, token, err
}

func (l *leases) Extend(ctx context.Context, key, owner string) error {
	return l.changeOwn(ctx, renewLease, key, owner)
}

func (l *leases) Free(ctx context.Context, key, owner string) error {
	return l.changeOwn(ctx, releaseLease, key, owner)
}

// changeOwn runs a statement that changes the row only if the owner still has the lease.
func (l *leases) changeOwn(ctx context.Context, sql, key, owner string) error {
	token, err := l.exec(ctx, sql, key, owner)
	if err == nil && token == nil {
		err = backends.ErrNotHeld
	}
	return err
}

func (l *leases) Close() error {
	if l.pg == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	return l.pg.Close(ctx)
}
