// Package mariadb implements two locks in MariaDB: GET_LOCK, which belongs to a session, and a
// row with a lease. Both also work in MySQL.
package mariadb

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/go-sql-driver/mysql"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers/address"
	_ "github.com/lockcheck/lockcheck/internal/servers/mariadb" // registers the software
)

// serverOf returns a function for Backend.Servers.
func serverOf(software string) func(backends.Options) []backends.Server {
	return func(backends.Options) []backends.Server {
		return []backends.Server{{Name: software, Software: software}}
	}
}

// connect returns a pool of connections on which the given system variables are set.
func connect(ctx context.Context, c backends.Config, variables map[string]string) (*sql.DB, error) {
	c = c.WithOrigins()
	urls := append(c.URLs("mariadb"), c.URLs("mysql")...)
	if len(urls) == 0 {
		return nil, errors.New("the MariaDB lock needs a MariaDB or MySQL server, got none")
	}
	u, err := address.Parse(urls[0])
	if err != nil {
		return nil, err
	}
	m := mysql.NewConfig()
	m.Net, m.Addr, m.Params = "tcp", u.Hosts[0].String(), variables
	if m.DBName, err = url.PathUnescape(strings.TrimPrefix(u.Path(), "/")); err != nil {
		return nil, err
	}
	if err := setTLS(m, u); err != nil {
		return nil, err
	}
	m.User = u.User.Username()
	m.Passwd, _ = u.User.Password()
	m.DialFunc = c.Dial
	m.InterpolateParams = true // saves a round trip: the driver would prepare each statement first
	m.Logger = &mysql.NopLogger{}
	connector, err := mysql.NewConnector(m)
	if err != nil {
		return nil, err
	}
	db := sql.OpenDB(connector)
	if err := db.PingContext(ctx); err != nil {
		return nil, errors.Join(fmt.Errorf("MariaDB at %s: %w", m.Addr, err), db.Close())
	}
	return db, nil
}

// outcome marks an error with [backends.Failed] if the statement had no effect. That is so if
// the server reported the error, or if no connection was made.
func outcome(err error) error {
	if _, ok := errors.AsType[*mysql.MySQLError](err); ok || backends.NotDialed(err) {
		return backends.Failed(err)
	}
	return err
}
