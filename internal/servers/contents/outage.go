package contents

import (
	"context"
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
			const keep = `ALTER TABLE lockcheck_log.log SET LOGGED, REPLICA IDENTITY FULL; ALTER TABLE lockcheck_log.base SET LOGGED`
			if _, err := p.conn.Exec(ctx, keep); err != nil {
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
			l.stale = true
		}
		if r, ok := clientOf(s.store).(reconnecter); ok {
			return r.reconnect(ctx, url)
		}
		return nil
	})
}
