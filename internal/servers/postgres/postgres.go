// Package postgres describes how to run PostgreSQL servers and their standbys.
package postgres

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lockcheck/lockcheck/internal/client/pgconfig"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/sys/guard"
)

// A postgres server gets its settings from its options. It calls fsync only if it may
// lose power, since a killed process loses no data without it.
func init() {
	servers.Register(servers.Software{
		Name:    "postgres",
		Program: "postgres",
		Places: []string{
			"/usr/lib/postgresql/*/bin/postgres", // Debian
			"/usr/pgsql-*/bin/postgres",          // PGDG's packages for Red Hat
			"/usr/local/pgsql/bin/postgres",
			"/opt/homebrew/opt/postgresql*/bin/postgres",
			"/usr/local/opt/postgresql*/bin/postgres",
			"/usr/libexec/postgresql*/postgres", // Alpine
			"/Applications/Postgres.app/Contents/Versions/*/bin/postgres",
		},
		Complete: func(server string) error {
			if _, err := exec.LookPath(initdb(server)); err != nil {
				return fmt.Errorf("next to %s: %w", server, err)
			}
			return nil
		},
		Version: regexp.MustCompile(`\(PostgreSQL\) (\S+)`),
		Image:   servers.Image{Name: "postgres", Version: "17", User: "postgres"},
		Ports:   []int{5432},
		Schemes: []string{"postgres", "postgresql"},
		Requires: []servers.Requirement{{
			Name: "postgres", Disables: disabledPostgres,
			Packages: map[string]string{"apt-get": "postgresql", "dnf": "postgresql-server", "apk": "postgresql", "brew": "postgresql"},
			Hint:     "install PostgreSQL 14 or later",
		}, {
			Name: "user for Postgres", Disables: disabledPostgres,
			Find: func(context.Context) (servers.Binary, error) {
				_, err := postgresOwner()
				return servers.Binary{}, err
			},
			Hint: "add a user named postgres, or do not run as root",
		}},
		Anywhere:   true,
		StopSignal: os.Interrupt,
		Silence: servers.Silence{
			Timeout:   "idle_session_timeout or idle_in_transaction_session_timeout",
			Keepalive: "tcp_keepalives_idle, by default 2 hours on Linux",
		},
		Shareable: true,
		Programs:  postgresPrograms,
	})
}

// disabledPostgres lists what does not work without a Postgres server.
const disabledPostgres = "all backends on Postgres, and the postgres resource"

func postgresPrograms(s servers.Site) ([]servers.Program, error) {
	account, err := AccountAt(s)
	if err != nil {
		return nil, err
	}
	var all []servers.Program
	for i, server := range s.Servers {
		err := servers.CheckOptions(server, regexp.MustCompile(`^[a-z_.]+$`),
			"port", "listen_addresses", "unix_socket_directories", "data_directory", "logging_collector", "primary_conninfo")
		if err != nil {
			return nil, err
		}
		port, err := s.Port()
		if err != nil {
			return nil, err
		}
		p := &postgres{
			bin: s.Bin, dir: s.Dirs[i], options: server.Options, port: port, account: account, cache: s.Cache, name: server.Name,
			dial: s.Dial, image: s.Image, syncs: s.LosesPower, shared: s.Shared,
		}
		if p.host, err = s.Host(server.Name); err != nil {
			return nil, err
		}
		name, isStandby := server.Options[standbyOf]
		if isStandby != (server.Software == standbySoftware) {
			return nil, fmt.Errorf("server %s: the option %s is required for %s, and not allowed for other servers", server.Name, standbyOf, standbySoftware)
		}
		if isStandby {
			primary, err := s.Reach(server.Name, name)
			if err != nil {
				return nil, err
			}
			p.primary = &primary
		}
		all = append(all, p)
	}
	return all, nil
}

func initdb(server string) string { return filepath.Join(filepath.Dir(server), "initdb") }

// superuser is the name of the only database user.
const superuser = "lockcheck"

var _ interface {
	servers.Replicated
	servers.Clock
	servers.SessionEnder
	servers.Divider
} = (*postgres)(nil)

type postgres struct {
	bin     servers.Binary
	dir     string
	options map[string]string
	host    string // it listens here, unless it is in a container
	dial    func(ctx context.Context, network, addr string) (net.Conn, error)
	port    int
	account Account
	cache   *servers.Cache
	syncs   bool
	shared  bool

	name     string
	primary  *servers.Peer // set if this is a standby
	streamed bool          // it has been connected to its primary
	password string
	image    servers.SiteImage // nil for a process
}

func (p *postgres) Prepare(ctx context.Context, _ bool) error {
	if p.primary != nil {
		return p.clone(ctx)
	}
	if err := p.copyTemplate(ctx); err != nil {
		return err
	}
	var conf strings.Builder
	// Files in the data folder are removed with it, unlike those in /dev/shm.
	fmt.Fprintf(&conf, "fsync = %t\ndynamic_shared_memory_type = mmap\n", p.syncs)
	// Statements and their errors quote a client's values, which may be secret. The client gets these errors itself.
	conf.WriteString("log_min_messages = log\nlog_min_error_statement = panic\n")
	if p.shared {
		conf.WriteString(sharedSettings)
	}
	for _, k := range slices.Sorted(maps.Keys(p.options)) {
		if k == standbyOf {
			continue
		}
		fmt.Fprintf(&conf, "%s = '%s'\n", k, strings.NewReplacer(`\`, `\\`, `'`, `''`).Replace(p.options[k]))
	}
	if p.image != nil {
		if err := servers.AppendTo(filepath.Join(p.dir, "pg_hba.conf"), "host all,replication all all scram-sha-256\n"); err != nil {
			return err
		}
	} else if p.host != "127.0.0.1" {
		// The clients are on the same network, but not on the same machine.
		if err := servers.AppendTo(filepath.Join(p.dir, "pg_hba.conf"), "host all all samenet scram-sha-256\n"); err != nil {
			return err
		}
	}
	return servers.AppendTo(filepath.Join(p.dir, "postgresql.conf"), conf.String())
}

func (p *postgres) Command() (*exec.Cmd, error) {
	// Socket paths are limited to 103 bytes on macOS and 107 on Linux.
	sockets := p.dir
	if len(sockets) > 80 {
		sockets = ""
	}
	// Remove the PID file of an earlier server that was killed.
	if err := os.Remove(p.pidFile()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return p.account.Cmd(p.bin.Path, "-D", p.dir,
		"-c", "port="+strconv.Itoa(p.port),
		"-c", "listen_addresses="+p.binding(),
		"-c", "unix_socket_directories="+sockets), nil
}

func (p *postgres) binding() string {
	if p.image != nil {
		return "*"
	}
	return p.host
}

// run runs another Postgres program until it ends. The program fills folder.
func (p *postgres) run(ctx context.Context, cmd *exec.Cmd, folder string) error {
	if p.image != nil {
		_, err := p.image.Run(ctx, cmd, folder)
		return err
	}
	_, err := servers.Output(ctx, cmd)
	return err
}

func (p *postgres) pidFile() string { return filepath.Join(p.dir, "postmaster.pid") }

// Ready reads postmaster.pid. The server writes its process and address
// there, and "ready" once it accepts connections. By then it has bound its
// port, so no other program can use the port.
func (p *postgres) Ready(ctx context.Context, pid int) error {
	if p.image != nil {
		return p.withConnection(ctx, func(c *pgx.Conn) error { return errors.Join(c.Ping(ctx), p.streams(ctx)) })
	}
	lines, err := p.pidLines()
	if err != nil {
		return err
	}
	if lines[0] != strconv.Itoa(pid) || lines[3] != strconv.Itoa(p.port) {
		return fmt.Errorf("postmaster.pid names process %s on port %s, want process %d on port %d", lines[0], lines[3], pid, p.port)
	}
	if id, ok := segment(lines); ok {
		if err := guard.KeepSegment(id); err != nil {
			return err
		}
	}
	if status := strings.TrimSpace(lines[7]); status != "ready" {
		return fmt.Errorf("postmaster.pid says %q", status)
	}
	return p.streams(ctx)
}

// Ended removes the shared memory of a dead server. Postgres would use it to detect
// surviving processes, but none survive here.
func (p *postgres) Ended() error {
	if p.shared {
		p.removeDatabases()
	}
	lines, err := p.pidLines()
	if err != nil {
		return nil // it ended before writing the file, or cleaned up itself
	}
	if id, ok := segment(lines); ok {
		return guard.RemoveSegment(id)
	}
	return nil
}

// pidLines returns the lines of postmaster.pid, at least eight; see
// LOCK_FILE_LINE_* in Postgres' src/include/utils/pidfile.h.
func (p *postgres) pidLines() ([]string, error) {
	b, err := os.ReadFile(p.pidFile())
	if err != nil {
		return nil, err
	}
	lines := strings.Split(string(b), "\n")
	if len(lines) < 8 {
		return nil, errors.New("postmaster.pid is incomplete")
	}
	return lines, nil
}

// segment returns the id of the shared memory segment: the second number of
// the seventh line.
func segment(lines []string) (int, bool) {
	var key, id int
	n, err := fmt.Sscan(lines[6], &key, &id)
	return id, n == 2 && err == nil
}

func (p *postgres) URL() string { return p.URLAt(net.JoinHostPort(p.host, strconv.Itoa(p.port))) }

// URLAt returns the URL for clients that reach the server at another address.
func (p *postgres) URLAt(address string) string { return p.databaseURL(address, "postgres") }

func (p *postgres) databaseURL(address, database string) string {
	u := url.URL{
		Scheme:   "postgres",
		User:     url.UserPassword(superuser, p.password),
		Host:     address,
		Path:     "/" + database,
		RawQuery: "sslmode=disable",
	}
	return u.String()
}

func (p *postgres) Listens() []int { return []int{p.port} }

func (p *postgres) connect(ctx context.Context) (*pgx.Conn, error) {
	c, err := pgx.ParseConfig(p.URL())
	if err != nil {
		return nil, err
	}
	if p.dial != nil {
		c.DialFunc = p.dial
	}
	return pgx.ConnectConfig(ctx, c)
}

// withConnection calls f with a connection to the server.
func (p *postgres) withConnection(ctx context.Context, f func(*pgx.Conn) error) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	c, err := p.connect(ctx)
	if err != nil {
		return err
	}
	return errors.Join(f(c), c.Close(ctx))
}

func (p *postgres) Time(ctx context.Context) (now time.Time, err error) {
	err = p.withConnection(ctx, func(c *pgx.Conn) error { return c.QueryRow(ctx, "SELECT clock_timestamp()").Scan(&now) })
	return now, err
}

func (p *postgres) Role(ctx context.Context) (role string, err error) {
	err = p.withConnection(ctx, func(c *pgx.Conn) error {
		var standby bool
		if err := c.QueryRow(ctx, `SELECT pg_is_in_recovery()`).Scan(&standby); err != nil {
			return err
		}
		role = servers.Primary
		if standby {
			role = servers.Replica
		}
		return nil
	})
	return role, err
}

// promoteLimit is how long Postgres may take to become a primary, in seconds.
const promoteLimit = 20

func (p *postgres) Promote(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, (promoteLimit+5)*time.Second)
	defer cancel()
	c, err := p.connect(ctx)
	if err != nil {
		return err
	}
	defer c.Close(ctx)
	var standby, done bool
	if err := c.QueryRow(ctx, `SELECT pg_is_in_recovery()`).Scan(&standby); err != nil {
		return err
	}
	if standby {
		if err := c.QueryRow(ctx, `SELECT pg_promote(true, $1)`, promoteLimit).Scan(&done); err != nil {
			return err
		}
		if !done {
			return fmt.Errorf("it is still in recovery after %d s", promoteLimit)
		}
	}
	p.primary = nil
	return nil
}

// EndSessions implements [servers.SessionEnder], with pg_terminate_backend.
func (p *postgres) EndSessions(ctx context.Context, application string) ([]int, error) {
	var pids []int
	err := p.withConnection(ctx, func(c *pgx.Conn) error {
		rows, err := c.Query(ctx, `SELECT pid FROM pg_stat_activity WHERE application_name = $1`, pgconfig.Application(application))
		if err != nil {
			return err
		}
		if pids, err = pgx.CollectRows(rows, pgx.RowTo[int]); err != nil {
			return err
		}
		if _, err := c.Exec(ctx, `SELECT pg_terminate_backend(pid) FROM unnest($1::int[]) AS pid`, pids); err != nil {
			return err
		}
		for {
			var left int
			err := c.QueryRow(ctx, `SELECT count(*) FROM pg_stat_activity WHERE pid = ANY($1)`, pids).Scan(&left)
			if err != nil || left == 0 {
				return err
			}
			select {
			case <-time.After(servers.Poll):
			case <-ctx.Done():
				return fmt.Errorf("%d of the processes %v are still there: %w", left, pids, context.Cause(ctx))
			}
		}
	})
	return pids, err
}
