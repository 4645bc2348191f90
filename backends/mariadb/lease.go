package mariadb

import (
	"context"
	"crypto/rand"
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/backends"
)

func init() {
	backends.Register(backends.Backend{
		Name:    "mariadb-lease",
		Summary: "a row in MariaDB with its owner, a lease by the server's clock, and a fencing token (also in MySQL)",
		Servers: servers,
		Open:    openLease,
		Observe: observe,
		MinTTL:  func(backends.Options) time.Duration { return time.Millisecond },
		Traits:  []string{backends.Lease, backends.Token, backends.Durable},
	})
}

// leaseTable keeps the rows of released locks, so that tokens keep rising.
const leaseTable = `
CREATE TABLE IF NOT EXISTS lockcheck_lease (
	name VARBINARY(255) PRIMARY KEY,
	owner VARCHAR(255) NOT NULL, token BIGINT NOT NULL, expires DATETIME(6) NOT NULL)`

// The conditions use SYSDATE, the time at which a row is examined. NOW would be the start of
// the statement, before it waited for the row. LAST_INSERT_ID returns the token to the client.
const (
	newRow = `INSERT INTO lockcheck_lease VALUES (?, '', 0, '2000-01-01') ON DUPLICATE KEY UPDATE name = name`

	acquireLease = `
UPDATE lockcheck_lease SET owner = ?, token = LAST_INSERT_ID(token + 1), expires = SYSDATE(6) + INTERVAL ? MICROSECOND
WHERE name = ? AND expires <= SYSDATE(6)`

	renewLease = `
UPDATE lockcheck_lease SET expires = SYSDATE(6) + INTERVAL ? MICROSECOND
WHERE name = ? AND owner = ? AND expires > SYSDATE(6)`

	releaseLease = `
UPDATE lockcheck_lease SET expires = '2000-01-01'
WHERE name = ? AND owner = ? AND expires > SYSDATE(6)`
)

// leases implements [backends.LeaseService] with these statements. It is not safe for concurrent use.
type leases struct {
	db      *sql.DB
	process string
	ttl     time.Duration
}

func openLease(ctx context.Context, c backends.Config) (backends.Client, error) {
	db, err := connect(ctx, c, utc)
	if err != nil {
		return nil, err
	}
	if _, err := db.ExecContext(ctx, leaseTable); err != nil {
		return nil, errors.Join(fmt.Errorf("make the table of leases: %w", err), db.Close())
	}
	ttl := c.TTL.Truncate(time.Microsecond)
	return backends.NewLeaseClient(&leases{db, c.Process, ttl}, ttl), nil
}

// utc avoids daylight saving time, which would move the ends of leases by an hour.
var utc = map[string]string{"time_zone": "'+00:00'"}

// change runs a statement on the row of a lock. It reports whether the row changed, and
// returns the new token after an acquire.
func (l *leases) change(ctx context.Context, statement string, args ...any) (changed bool, token int64, err error) {
	r, err := l.db.ExecContext(ctx, statement, args...)
	if err != nil {
		return false, 0, outcome(err)
	}
	rows, err := r.RowsAffected()
	if err == nil {
		token, err = r.LastInsertId()
	}
	return rows > 0, token, err
}

func (l *leases) Take(ctx context.Context, key string) (owner string, token *int64, err error) {
	owner = l.process + ":" + rand.Text() // observers read the name
	for {
		got, t, err := l.change(ctx, acquireLease, owner, l.ttl.Microseconds(), key)
		if err != nil || got {
			return owner, &t, err
		}
		made, _, err := l.change(ctx, newRow, key)
		if err != nil {
			return "", nil, backends.Failed(err) // an empty row locks nothing
		}
		if !made {
			return "", nil, backends.ErrBusy
		}
	}
}

func (l *leases) Extend(ctx context.Context, key, owner string) error {
	return l.changeOwn(ctx, renewLease, l.ttl.Microseconds(), key, owner)
}

func (l *leases) Free(ctx context.Context, key, owner string) error {
	return l.changeOwn(ctx, releaseLease, key, owner)
}

// changeOwn runs a statement that changes the row only if the owner still has the lease.
func (l *leases) changeOwn(ctx context.Context, statement string, args ...any) error {
	changed, _, err := l.change(ctx, statement, args...)
	if err == nil && !changed {
		err = backends.ErrNotHeld
	}
	return err
}

func (l *leases) Close() error { return l.db.Close() }

// observer reads the row of a lock, whose owner begins with the holder's name.
type observer struct{ *sql.DB }

func observe(ctx context.Context, c backends.Config) (backends.Observer, error) {
	db, err := connect(ctx, c, utc)
	return observer{db}, err
}

func (o observer) Holder(ctx context.Context, key string) (backends.Holder, error) {
	var owner string
	var token int64
	err := o.QueryRowContext(ctx, "SELECT owner, token FROM lockcheck_lease WHERE name = ? AND expires > SYSDATE(6)", key).Scan(&owner, &token)
	if errors.Is(err, sql.ErrNoRows) {
		return backends.Holder{}, nil
	}
	if err != nil {
		return backends.Holder{}, fmt.Errorf("observe %s: %w", key, err)
	}
	process, _, _ := strings.Cut(owner, ":")
	return backends.Holder{Process: process, Token: &token}, nil
}
