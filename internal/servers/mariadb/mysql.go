package mariadb

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/lockcheck/lockcheck/internal/servers"
)

func init() {
	home, _ := os.UserHomeDir() // without one, the place below does not exist
	servers.Register(servers.Software{
		Name:     "mysql",
		Program:  "mysqld",
		Namesake: true,
		Silence:  servers.Silence{Timeout: "wait_timeout", Keepalive: "the kernel's net.ipv4.tcp_keepalive_time, by default 2 hours"},
		Places: []string{
			filepath.Join(cmp.Or(os.Getenv("XDG_CACHE_HOME"), home+"/.cache"), "lockcheck/servers/mysql/bin/mysqld"),
			"/usr/local/mysql/bin/mysqld", "/opt/homebrew/opt/mysql*/bin/mysqld", "/usr/local/opt/mysql*/bin/mysqld",
		},
		Version: regexp.MustCompile(`Ver (\d+\.\d+\.\d+)(?:-[^M\s]\S*)? for`), // not "Ver 11.4.2-MariaDB for"
		Schemes: []string{"mysql"},
		Requires: []servers.Requirement{{
			Name: "mysql", Disables: "all backends on MySQL",
			Packages: map[string]string{"brew": "mysql@8.4"}, // the other managers have only MariaDB, or would remove it
			Hint:     `micromamba create -p "${XDG_CACHE_HOME:-$HOME/.cache}/lockcheck/servers/mysql" -c conda-forge mysql-server=8.4`,
		}},
		Programs: programs(func(s servers.Site, m *mariadb) servers.Program { return &mysql{m, s.Cache} }),
	})
}

// mysql is a MySQL server, which differs from MariaDB in how it is set up.
type mysql struct {
	*mariadb
	cache *servers.Cache
}

// arguments returns the arguments that the server and its initialisation share. They keep the data folder small.
func (m *mysql) arguments(dir string) []string {
	return append(commonArguments(dir), "--innodb-redo-log-capacity=16M", "--innodb-doublewrite=OFF", "--skip-log-bin",
		"--performance-schema=OFF", "--auto-generate-certs=OFF")
}

func (m *mysql) Prepare(ctx context.Context, _ bool) error {
	copyTree := func(from, to string) error { return errors.Join(os.Mkdir(to, 0o700), os.CopyFS(to, os.DirFS(from))) }
	template, err := m.cache.Template(m.bin.Path+"@"+m.bin.Version, func(dir string) error {
		_, err := servers.Output(ctx, exec.Command(m.bin.Path, append(m.arguments(dir), "--initialize-insecure")...))
		return err
	}, copyTree)
	if err != nil {
		return err
	}
	if err := copyTree(template, m.dir); err != nil {
		return err
	}
	return m.writeUsers("ALTER USER root@localhost ACCOUNT LOCK;\n") // it has no password
}

func (m *mysql) Command() (*exec.Cmd, error) {
	arguments := append(m.arguments(m.dir), "--mysqlx=OFF", "--secure-file-priv=NULL", "--tls-version=") // TLS would hide the messages from the proxies
	if m.syncs {
		arguments = append(arguments, "--innodb-doublewrite=ON")
	}
	return m.command(arguments), nil
}

// Ready logs in. From then on the server knows the password, so clients need neither TLS nor its public key.
// It uses the driver only if the program has it, or that driver would enter the go.mod of everyone who imports locktest.
func (m *mysql) Ready(ctx context.Context, pid int) error {
	if err := m.mariadb.Ready(ctx, pid); err != nil || !slices.Contains(sql.Drivers(), "mysql") {
		return err
	}
	db, err := sql.Open("mysql", fmt.Sprintf("%s:%s@tcp(%s)/", superuser, m.password, servers.Address(m.port)))
	if err != nil {
		return err
	}
	return errors.Join(db.PingContext(ctx), db.Close())
}
