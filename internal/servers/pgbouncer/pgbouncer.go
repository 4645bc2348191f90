// Package pgbouncer describes how to run the connection pooler PgBouncer.
package pgbouncer

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/postgres"
)

// poolOf is the pooler's option that names its database server.
const poolOf = "server"

// pgbouncer is a connection pooler in front of a Postgres server. Its other
// options are settings of PgBouncer, such as pool_mode.
func init() {
	servers.Register(servers.Software{
		Name:    "pgbouncer",
		Silence: servers.Silence{Timeout: "client_idle_timeout or the server's idle timeout", Keepalive: "PgBouncer's tcp_keepidle, by default 2 hours on Linux"},
		Program: "pgbouncer",
		Version: regexp.MustCompile(`PgBouncer (\S+)`),
		Image:   servers.Image{Name: "edoburu/pgbouncer", Version: "1.24.1-p1", Prefix: "v", User: "65534:65534"},
		Ports:   []int{6432},
		Requires: []servers.Requirement{{
			Name: "pgbouncer", Disables: "scenarios with a connection pool",
			Packages: map[string]string{"apt-get": "pgbouncer", "dnf": "pgbouncer", "apk": "pgbouncer", "brew": "pgbouncer"},
			Hint:     "install PgBouncer",
		}},
		Fronts: "postgres",
		Needs:  servers.ServersIn(poolOf),
		Programs: func(s servers.Site) ([]servers.Program, error) {
			// Like Postgres, PgBouncer refuses to run as root.
			account, err := postgres.AccountAt(s)
			if err != nil {
				return nil, err
			}
			var all []servers.Program
			for i, server := range s.Servers {
				err := servers.CheckOptions(server, regexp.MustCompile(`^[a-z_]+$`),
					"listen_addr", "listen_port", "unix_socket_dir", "auth_type", "pidfile", "logfile", "user")
				if err != nil {
					return nil, err
				}
				if server.Options[poolOf] == "" {
					return nil, fmt.Errorf("server %s: a pooler needs the option %s", server.Name, poolOf)
				}
				database, err := s.Reach(server.Name, server.Options[poolOf])
				if err != nil {
					return nil, err
				}
				behind, ok := database.Program.(postgresServer)
				if !ok {
					return nil, fmt.Errorf("server %s: %s is not a Postgres server", server.Name, server.Options[poolOf])
				}
				port, err := s.Port()
				if err != nil {
					return nil, err
				}
				host, err := s.Host(server.Name)
				if err != nil {
					return nil, err
				}
				all = append(all, &pgbouncer{
					bin: s.Bin, dir: s.Dirs[i], options: server.Options, host: host, port: port, inContainer: s.Image != nil,
					account: account, database: behind, address: database.Address,
				})
			}
			return all, nil
		},
	})
}

// postgresServer is the program of a Postgres server.
type postgresServer interface {
	URLAt(address string) string
}

type pgbouncer struct {
	bin         servers.Binary
	dir         string
	options     map[string]string
	host        string // it listens here, unless it is in a container
	port        int
	inContainer bool
	account     postgres.Account
	database    postgresServer // server behind the pool
	address     string         // of that server
}

func (b *pgbouncer) Prepare(context.Context, bool) error {
	if err := os.Mkdir(b.dir, 0o700); err != nil {
		return err
	}
	server, err := pgconn.ParseConfig(b.database.URLAt(b.address))
	if err != nil {
		return err
	}
	var conf strings.Builder
	fmt.Fprintf(&conf, "[databases]\n%s = host=%s port=%d dbname=%s user=%s password=%s\n\n[pgbouncer]\n",
		server.Database, server.Host, server.Port, server.Database, server.User, server.Password)
	fmt.Fprintf(&conf, "listen_addr = %s\nlisten_port = %d\nunix_socket_dir =\nauth_type = any\n"+
		// Clients in Go and Java send this parameter, which PgBouncer would otherwise
		// reject.
		"ignore_startup_parameters = extra_float_digits\n", b.binding(), b.port)
	if !b.inContainer {
		// Containers get no PID file. PgBouncer always has the same process id there, and
		// would refuse to start while the file of a killed instance exists.
		fmt.Fprintf(&conf, "pidfile = %s\n", b.pidFile())
	}
	for _, k := range slices.Sorted(maps.Keys(b.options)) {
		if k != poolOf {
			fmt.Fprintf(&conf, "%s = %s\n", k, b.options[k])
		}
	}
	if err := os.WriteFile(b.conf(), []byte(conf.String()), 0o600); err != nil {
		return err
	}
	return b.account.Own(b.conf(), b.dir)
}

func (b *pgbouncer) binding() string {
	if b.inContainer {
		return "*"
	}
	return b.host
}

func (b *pgbouncer) conf() string    { return filepath.Join(b.dir, "pgbouncer.ini") }
func (b *pgbouncer) pidFile() string { return filepath.Join(b.dir, "pgbouncer.pid") }

func (b *pgbouncer) Command() (*exec.Cmd, error) {
	// PgBouncer refuses to start while the PID file of a killed instance exists.
	if err := os.Remove(b.pidFile()); err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	return b.account.Cmd(b.bin.Path, b.conf()), nil
}

// Ready reads the process id from the PID file, which PgBouncer writes once it has bound
// its port. Then it connects through PgBouncer to the server.
func (b *pgbouncer) Ready(ctx context.Context, pid int) error {
	if pid != 0 {
		text, err := os.ReadFile(b.pidFile())
		if err != nil {
			return err
		}
		if got := strings.TrimSpace(string(text)); got != strconv.Itoa(pid) {
			return fmt.Errorf("its PID file says %q, not %d", got, pid)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	c, err := pgconn.Connect(ctx, b.URL())
	if err != nil {
		return err
	}
	return errors.Join(c.Exec(ctx, "SELECT 1").Close(), c.Close(ctx))
}

func (b *pgbouncer) Ended() error { return nil }
func (b *pgbouncer) URL() string {
	return b.database.URLAt(net.JoinHostPort(b.host, strconv.Itoa(b.port)))
}
func (b *pgbouncer) Listens() []int { return []int{b.port} }
