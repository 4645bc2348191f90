package servers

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
	"os/user"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lockcheck/lockcheck/internal/guard"
)

// A postgres server gets its settings from its options. By default it does not call
// fsync, since a killed process loses no data without it.
func init() {
	Register(Software{
		Name:    "postgres",
		program: "postgres",
		places: []string{
			"/usr/lib/postgresql/*/bin/postgres", // Debian
			"/usr/pgsql-*/bin/postgres",          // PGDG's packages for Red Hat
			"/usr/local/pgsql/bin/postgres",
			"/opt/homebrew/opt/postgresql*/bin/postgres",
			"/usr/local/opt/postgresql*/bin/postgres",
			"/usr/libexec/postgresql*/postgres", // Alpine
			"/Applications/Postgres.app/Contents/Versions/*/bin/postgres",
		},
		complete: func(server string) error {
			if _, err := exec.LookPath(initdb(server)); err != nil {
				return fmt.Errorf("next to %s: %w", server, err)
			}
			return nil
		},
		version: regexp.MustCompile(`\(PostgreSQL\) (\S+)`),
		image:   image{name: "postgres", version: "17", user: "postgres"},
		ports:   []int{5432},
		schemes: []string{"postgres", "postgresql"},
		example: "postgres://user@127.0.0.1/db",
		requires: []requirement{{
			name: "postgres", disables: disabledPostgres,
			packages: map[string]string{"apt-get": "postgresql", "dnf": "postgresql-server", "apk": "postgresql", "brew": "postgresql"},
			hint:     "install PostgreSQL 14 or later",
		}, {
			name: "user for Postgres", disables: disabledPostgres,
			find: func(context.Context) (Binary, error) {
				_, err := postgresOwner()
				return Binary{}, err
			},
			hint: "add a user named postgres, or do not run as root",
		}},
		anywhere: true,
		programs: postgresPrograms,
	})
}

// disabledPostgres lists what does not work without a Postgres server.
const disabledPostgres = "all backends on Postgres, and the postgres resource"

func postgresPrograms(s site) ([]program, error) {
	owner, err := s.owner()
	if err != nil {
		return nil, err
	}
	var all []program
	for i, server := range s.servers {
		err := checkOptions(server, regexp.MustCompile(`^[a-z_.]+$`),
			"port", "listen_addresses", "unix_socket_directories", "data_directory", "logging_collector", "primary_conninfo")
		if err != nil {
			return nil, err
		}
		port, err := s.port()
		if err != nil {
			return nil, err
		}
		p := &postgres{
			bin: s.bin, dir: s.dirs[i], options: server.Options, port: port, owner: owner, cache: s.cache, name: server.Name,
			dial: s.dial, image: s.image,
		}
		if p.host, err = s.hostOf(server.Name); err != nil {
			return nil, err
		}
		name, isStandby := server.Options[standbyOf]
		if isStandby != (server.Software == standbySoftware) {
			return nil, fmt.Errorf("server %s: the option %s is required for %s, and not allowed for other servers", server.Name, standbyOf, standbySoftware)
		}
		if isStandby {
			primary, err := s.reach(server.Name, name)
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

type postgres struct {
	bin     Binary
	dir     string
	options map[string]string
	host    string // it listens here, unless it is in a container
	dial    func(ctx context.Context, network, addr string) (net.Conn, error)
	port    int
	owner   *syscall.Credential // nil means the current user
	cache   *Cache

	name     string
	primary  *peer // set if this is a standby
	streamed bool  // it has been connected to its primary
	password string
	image    *softwareImage // nil for a process
}

// owner returns the user to run Postgres as. Nil means the current user or, in a
// container, the user of the image.
func (s site) owner() (*syscall.Credential, error) {
	if s.image != nil {
		return nil, nil
	}
	return postgresOwner()
}

// postgresOwner returns the user to run Postgres as. Nil means the current user. Root
// gets another user, since Postgres refuses to run as root.
func postgresOwner() (*syscall.Credential, error) {
	if os.Geteuid() != 0 {
		return nil, nil
	}
	for _, name := range []string{"postgres", "_postgres", "nobody"} {
		u, err := user.Lookup(name)
		if err != nil {
			continue
		}
		uid, err := strconv.ParseUint(u.Uid, 10, 32)
		if err != nil {
			return nil, fmt.Errorf("user %s: %w", name, err)
		}
		gid, err := strconv.ParseUint(u.Gid, 10, 32)
		if err != nil {
			return nil, fmt.Errorf("user %s: %w", name, err)
		}
		return &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}, nil
	}
	return nil, errors.New("cannot run Postgres as root: add a user postgres or nobody, or run this as another user")
}

func (p *postgres) cmd(name string, args ...string) *exec.Cmd {
	cmd := exec.Command(name, args...)
	if p.image == nil {
		cmd.Env = os.Environ()
	}
	cmd.Env = append(cmd.Env, "LC_ALL=C")
	if p.owner != nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: p.owner}
	}
	return cmd
}

func (p *postgres) prepare(ctx context.Context, _ bool) error {
	if p.primary != nil {
		return p.clone(ctx)
	}
	t, err := p.cache.template(p.templateOf(), func() (*template, error) { return p.sharedTemplate(ctx) })
	if err != nil {
		return err
	}
	p.password = t.password
	if err := p.copyTree(t.data, p.dir); err != nil {
		return fmt.Errorf("copy an initialised cluster: %w", err)
	}
	var conf strings.Builder
	conf.WriteString("fsync = off\n" +
		// Files in the data folder are removed with it, unlike those in /dev/shm.
		"dynamic_shared_memory_type = mmap\n")
	for _, k := range slices.Sorted(maps.Keys(p.options)) {
		if k == standbyOf {
			continue
		}
		fmt.Fprintf(&conf, "%s = '%s'\n", k, strings.NewReplacer(`\`, `\\`, `'`, `''`).Replace(p.options[k]))
	}
	if p.image != nil {
		if err := appendTo(filepath.Join(p.dir, "pg_hba.conf"), "host all,replication all all scram-sha-256\n"); err != nil {
			return err
		}
	} else if p.host != "127.0.0.1" {
		// The clients are on the same network, but not on the same machine.
		if err := appendTo(filepath.Join(p.dir, "pg_hba.conf"), "host all all samenet scram-sha-256\n"); err != nil {
			return err
		}
	}
	return appendTo(filepath.Join(p.dir, "postgresql.conf"), conf.String())
}

func appendTo(path, text string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	return errors.Join(err, f.Close())
}

func (p *postgres) command() (*exec.Cmd, error) {
	// Socket paths are limited to 103 bytes on macOS and 107 on Linux.
	sockets := p.dir
	if len(sockets) > 80 {
		sockets = ""
	}
	// Remove the PID file of an earlier server that was killed.
	if err := os.Remove(p.pidFile()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return p.cmd(p.bin.Path, "-D", p.dir,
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
		return p.image.run(ctx, cmd, folder)
	}
	_, err := output(ctx, cmd)
	return err
}

func (p *postgres) pidFile() string { return filepath.Join(p.dir, "postmaster.pid") }

// ready reads postmaster.pid. The server writes its process and address
// there, and "ready" once it accepts connections. By then it has bound its
// port, so no other program can use the port.
func (p *postgres) ready(ctx context.Context, pid int) error {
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

// ended removes the shared memory of a dead server. Postgres would use it to detect
// surviving processes, but none survive here.
func (p *postgres) ended() error {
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

func (p *postgres) url() string { return p.urlAt(net.JoinHostPort(p.host, strconv.Itoa(p.port))) }

func (p *postgres) urlAt(address string) string {
	u := url.URL{
		Scheme:   "postgres",
		User:     url.UserPassword(superuser, p.password),
		Host:     address,
		Path:     "/postgres",
		RawQuery: "sslmode=disable",
	}
	return u.String()
}

func (p *postgres) listens() []int { return []int{p.port} }

func (p *postgres) connect(ctx context.Context) (*pgx.Conn, error) {
	c, err := pgx.ParseConfig(p.url())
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

func (p *postgres) time(ctx context.Context) (now time.Time, err error) {
	err = p.withConnection(ctx, func(c *pgx.Conn) error { return c.QueryRow(ctx, "SELECT clock_timestamp()").Scan(&now) })
	return now, err
}

func (p *postgres) role(ctx context.Context) (role string, err error) {
	err = p.withConnection(ctx, func(c *pgx.Conn) error {
		var standby bool
		if err := c.QueryRow(ctx, `SELECT pg_is_in_recovery()`).Scan(&standby); err != nil {
			return err
		}
		role = Primary
		if standby {
			role = Replica
		}
		return nil
	})
	return role, err
}

// promoteLimit is how long Postgres may take to become a primary, in seconds.
const promoteLimit = 20

func (p *postgres) promote(ctx context.Context) error {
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

// EndSessions ends the sessions of an application, as pg_terminate_backend
// does. It returns the ids of their server processes once these are gone.
func (n *Node) EndSessions(ctx context.Context, application string) ([]int, error) {
	p, ok := n.program.(*postgres)
	if !ok {
		return nil, fmt.Errorf("%s is %s, not postgres: %w", n.Name(), n.Software(), errors.ErrUnsupported)
	}
	var pids []int
	err := p.withConnection(ctx, func(c *pgx.Conn) error {
		rows, err := c.Query(ctx, `SELECT pid FROM pg_stat_activity WHERE application_name = $1`, application)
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
			case <-time.After(poll):
			case <-ctx.Done():
				return fmt.Errorf("%d of the processes %v are still there: %w", left, pids, context.Cause(ctx))
			}
		}
	})
	if err != nil {
		return nil, fmt.Errorf("end the sessions of %s at %s: %w", strconv.Quote(application), n.Name(), err)
	}
	return pids, nil
}
