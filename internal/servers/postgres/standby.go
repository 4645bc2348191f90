package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/jackc/pgx/v5"

	"github.com/lockcheck/lockcheck/internal/servers"
)

// standbyOf is the standby's option that names its primary.
const standbyOf = "primary"

const standbySoftware = "postgres-standby"

// A standby is a PostgreSQL server that is cloned from another one and
// streams from it, asynchronously unless the primary's options say otherwise.
func init() {
	servers.Register(servers.Software{
		Name:       standbySoftware,
		Binary:     "postgres",
		Ports:      []int{5432},
		StandbyOf:  "postgres",
		StopSignal: os.Interrupt,
		Needs:      servers.ServersIn(standbyOf),
		Programs:   postgresPrograms,
	})
}

// clone copies the data of the running primary.
func (p *postgres) clone(ctx context.Context) error {
	primary, ok := p.primary.Program.(*postgres)
	if !ok {
		return errors.New("its primary is not a Postgres server")
	}
	p.password = primary.password
	if err := os.Mkdir(p.dir, 0o700); err != nil {
		return err
	}
	if err := p.account.Own(p.dir); err != nil {
		return err
	}
	host, port, err := net.SplitHostPort(p.primary.Address)
	if err != nil {
		return err
	}
	bin, err := p.companion("pg_basebackup")
	if err != nil {
		return err
	}
	cmd := p.account.Cmd(bin,
		"--pgdata", p.dir, "--host", host, "--port", port, "--username", superuser, "--no-password",
		"--checkpoint", "fast", "--wal-method", "stream", "--no-sync", "--no-manifest", "--write-recovery-conf")
	cmd.Env = append(cmd.Env, "PGPASSWORD="+p.password, "PGAPPNAME="+p.name)
	cmd.Dir = p.dir
	if err := p.run(ctx, cmd, p.dir); err != nil {
		return fmt.Errorf("clone it from its primary: %w", err)
	}
	// Remove the lock files of the primary's sockets, which were copied too. In a
	// container, the clone uses the same socket name. If another process there has the
	// process id in the lock file, Postgres would take the socket for one in use.
	locks, err := filepath.Glob(filepath.Join(p.dir, ".s.PGSQL.*.lock"))
	if err != nil {
		return err
	}
	for _, lock := range locks {
		if err := os.Remove(lock); err != nil {
			return err
		}
	}
	// A standby notices at once that its primary was killed. With this setting, it also
	// notices soon that the primary is back. Once promoted, it must not wait for a standby of its own.
	return servers.AppendTo(filepath.Join(p.dir, "postgresql.auto.conf"), "wal_retrieve_retry_interval = '100ms'\nsynchronous_standby_names = ''\n")
}

// companion returns another program of the server's installation. It looks next to the
// server program and, if that is a link, next to the link's target.
func (p *postgres) companion(name string) (string, error) {
	if p.image != nil {
		return name, nil // on the image's PATH
	}
	found, err := exec.LookPath(filepath.Join(filepath.Dir(p.bin.Path), name))
	if err == nil {
		return found, nil
	}
	real, linkErr := filepath.EvalSymlinks(p.bin.Path)
	if linkErr != nil {
		return "", linkErr
	}
	if found, realErr := exec.LookPath(filepath.Join(filepath.Dir(real), name)); realErr == nil {
		return found, nil
	}
	return "", fmt.Errorf("next to %s: %w", p.bin.Path, err)
}

// streams returns an error until a standby has connected to its primary
// for the first time.
func (p *postgres) streams(ctx context.Context) error {
	if p.primary == nil || p.streamed {
		return nil
	}
	return p.withConnection(ctx, func(c *pgx.Conn) error {
		var n int
		err := c.QueryRow(ctx, `SELECT count(*) FROM pg_stat_wal_receiver WHERE status = 'streaming'`).Scan(&n)
		if err == nil && n == 0 {
			err = errors.New("it does not stream from its primary yet")
		}
		if err == nil {
			err = p.restoreSynchrony(ctx)
		}
		p.streamed = err == nil
		return err
	})
}

func (p *postgres) Follow(to servers.Peer) error {
	p.primary, p.streamed = &to, false
	return os.RemoveAll(p.dir) // its history may have diverged from the primary's
}

const synchronousOption = "synchronous_standby_names"

// restoreSynchrony makes a promoted server wait for this standby, if the pair began as a synchronous one.
func (p *postgres) restoreSynchrony(ctx context.Context) error {
	primary := p.primary.Program.(*postgres) // clone has checked that
	names := cmp.Or(p.options[synchronousOption], primary.options[synchronousOption])
	if names == "" {
		return nil
	}
	return primary.withConnection(ctx, func(c *pgx.Conn) error {
		if _, err := c.Exec(ctx, "ALTER SYSTEM SET "+synchronousOption+" = $1", pgx.QueryExecModeSimpleProtocol, names); err != nil {
			return err
		}
		_, err := c.Exec(ctx, "SELECT pg_reload_conf()")
		return err
	})
}

// Source implements [servers.Streamer].
func (p *postgres) Source() string { return p.options[standbyOf] }

// Persists implements [servers.Streamer].
func (p *postgres) Persists() bool { return true }

// AwaitReplica implements [servers.Streamer].
func (p *postgres) AwaitReplica(ctx context.Context) error {
	return p.withConnection(ctx, func(c *pgx.Conn) error {
		var written string
		err := c.QueryRow(ctx, `SELECT pg_current_wal_flush_lsn()::text`).Scan(&written)
		for arrived := false; err == nil && !arrived; {
			err = c.QueryRow(ctx, `SELECT EXISTS (SELECT FROM pg_stat_replication WHERE flush_lsn >= $1::text::pg_lsn) FROM pg_sleep(0.002)`, written).Scan(&arrived)
		}
		return err
	})
}
