package contents

import (
	"context"
	"errors"
	"time"

	"github.com/lockcheck/lockcheck/backends"
)

// Preload splits [Open] in two, so that the data can be read long before it is marked. In between, clients
// may change anything, and may even drop a database. The zero value is ready to use.
type Preload struct {
	// ProofTime is how long [Data.Prove] took during Read.
	ProofTime time.Duration

	data  *Data
	ready bool
}

// Read reads all data. The result may only be closed, and a call of Open takes over that duty.
func (p *Preload) Read(ctx context.Context, servers []backends.Endpoint) (_ *Data, err error) {
	p.data, err = Open(ctx, servers)
	if err == nil {
		began := time.Now()
		_, err = p.data.Prove(ctx)
		p.ProofTime = time.Since(began)
	}
	err = errors.Join(err, eachAble(p.data, "follow", func(db *postgres) error { return db.suspend(ctx) }))
	p.ready = err == nil
	return p.data, err
}

// Open is like [Open]. From SQL servers it reads only the changes since Read, unless the log cannot supply them cheaply.
func (p *Preload) Open(ctx context.Context, servers []backends.Endpoint) (*Data, error) {
	if p.ready && p.data.resume(ctx) == nil {
		return p.data, nil
	}
	if p.data != nil {
		_ = p.data.Close() // its databases may be gone
	}
	return Open(ctx, servers)
}

// longestCatchUp is the most log entries that Preload.Open reads. The server copies a larger amount faster by itself.
const longestCatchUp = 100_000

var errOutdated = errors.New("the data must be read again")

func (d *Data) resume(ctx context.Context) error {
	return d.each("follow", func(s namedStore) error {
		catchUp := s.takeStock
		if l, isLedger := s.store.(*ledger); isLedger {
			catchUp = l.resume
		}
		if err := catchUp(ctx); err != nil {
			return err
		}
		_, err := s.cut(ctx)
		return err
	})
}

func (l *ledger) resume(ctx context.Context) error {
	entries, intact, err := l.inspectLog(ctx)
	if err != nil {
		return err
	}
	if !intact || entries > longestCatchUp {
		return errOutdated
	}
	if altered, err := l.altered(ctx); err != nil || !altered {
		return err
	}
	return l.refresh(ctx, false)
}

// logState is a query for the results of inspectLog. The table base starts with a marker row, whose relation is NULL.
// If the marker is missing, a client has emptied lockcheck's tables, and the log is incomplete.
const logState = `SELECT count(*), EXISTS (SELECT 1 FROM lockcheck_log.base WHERE relation IS NULL) FROM lockcheck_log.log`

const databaseIDs = `SELECT array_agg(oid ORDER BY oid)::text FROM pg_database`

// suspend closes the connection, because a database with a session can be neither dropped nor copied.
func (p *postgres) suspend(ctx context.Context) error {
	err := p.conn.QueryRow(ctx, databaseIDs).Scan(&p.databases)
	return errors.Join(err, p.close())
}

func (p *postgres) inspectLog(ctx context.Context) (entries int, intact bool, err error) {
	if err := p.reconnect(ctx, p.conn.Config().ConnString()); err != nil {
		return 0, false, err
	}
	var databases string
	query := `SELECT *, (` + databaseIDs + `), EXISTS (SELECT FROM lockcheck_log.log WHERE relation = 0)
		FROM (` + logState + `) state`
	err = p.conn.QueryRow(ctx, query).Scan(&entries, &intact, &databases, &p.sawDDL)
	return entries, intact && databases == p.databases, err
}

func (m *mariaDB) inspectLog(ctx context.Context) (entries int, intact bool, err error) {
	err = m.db.QueryRowContext(ctx, logState).Scan(&entries, &intact)
	return entries, intact, err
}
