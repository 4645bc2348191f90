package postgres

import (
	"context"
	"crypto/rand"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"

	"github.com/jackc/pgx/v5"
)

// sharedSettings allow the connections of many runs. PostgreSQL reserves lock memory for each connection,
// so the two lower limits keep the total small.
const sharedSettings = "max_connections = 2000\nmax_locks_per_transaction = 10\nmax_pred_locks_per_transaction = 10\n"

// NewDatabase implements [servers.Divider]. Advisory locks belong to a database, as tables do.
func (p *postgres) NewDatabase(ctx context.Context) (string, error) {
	name := "guest_" + strings.ToLower(rand.Text()[:8])
	err := p.withConnection(ctx, func(c *pgx.Conn) error {
		_, err := c.Exec(ctx, "CREATE DATABASE "+name)
		return err
	})
	return p.databaseURL(net.JoinHostPort(p.host, strconv.Itoa(p.port)), name), err
}

// removeDatabases removes the files of all databases at once. One after another, dozens of them would take
// seconds on a disk. The server must have ended for good.
func (p *postgres) removeDatabases() {
	folders, _ := filepath.Glob(filepath.Join(p.dir, "base", "*"))
	var removing sync.WaitGroup
	for _, folder := range folders {
		removing.Go(func() { _ = os.RemoveAll(folder) }) // the removal of the data folder reports errors
	}
	removing.Wait()
}
