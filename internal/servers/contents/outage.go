package contents

import (
	"context"
	"errors"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/redis/go-redis/v9"

	"github.com/lockcheck/lockcheck/backends"
)

// Checkpoint prepares the stores for a restart or a failover of their servers.
func (d *Data) Checkpoint(ctx context.Context) error {
	return d.each("follow", func(s namedStore) error {
		l, isLedger := s.store.(*ledger)
		if !isLedger {
			return nil
		}
		if p, isPostgres := l.database.(*postgres); isPostgres {
			// An unlogged table is empty after a crash, and on a standby.
			if _, err := p.conn.Exec(ctx, `ALTER TABLE lockcheck_log.log SET LOGGED, REPLICA IDENTITY FULL`); err != nil {
				return err
			}
		}
		return l.checkpoint(ctx)
	})
}

// reconnecter is a store whose client does not get over the death of its server by itself.
type reconnecter interface {
	reconnect(ctx context.Context, url string) error
}

// Reconnect follows the data of a server at a URL, after a restart or a failover. rewound says that the
// data there is that of the checkpoint, because the replica got nothing after it.
func (d *Data) Reconnect(ctx context.Context, server, url string, rewound bool) error {
	return d.each("follow", func(s namedStore) error {
		if s.server != server {
			return nil
		}
		if l, isLedger := s.store.(*ledger); isLedger && rewound {
			l.versions = l.saved
		}
		if r, ok := clientOf(s.store).(reconnecter); ok {
			return r.reconnect(ctx, url)
		}
		return nil
	})
}

// AwaitReplica waits until the replica of a Redis or PostgreSQL server has all that was written so far.
func AwaitReplica(ctx context.Context, primary backends.Endpoint) error {
	const patience = 30 * time.Second
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	if o, err := redis.ParseURL(primary.URL); err == nil {
		o.ReadTimeout, o.ContextTimeoutEnabled = patience, true
		c := redis.NewClient(o)
		_, err := c.Pipelined(ctx, func(p redis.Pipeliner) error {
			p.Publish(ctx, "lockcheck", "") // WAIT covers only what precedes a write on its own connection
			return p.Do(ctx, "WAIT", 1, 0).Err()
		})
		return errors.Join(err, c.Close())
	}
	c, err := pgx.Connect(ctx, primary.URL)
	if err != nil {
		return err
	}
	var written string
	err = c.QueryRow(ctx, `SELECT pg_current_wal_flush_lsn()::text`).Scan(&written)
	for arrived := false; err == nil && !arrived; {
		err = c.QueryRow(ctx, `SELECT EXISTS (SELECT FROM pg_stat_replication WHERE flush_lsn >= $1::text::pg_lsn) FROM pg_sleep(0.002)`, written).Scan(&arrived)
	}
	return errors.Join(err, c.Close(ctx))
}
