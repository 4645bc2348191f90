// Package pgconfig configures the connections of lockcheck's own clients of PostgreSQL.
package pgconfig

import (
	"context"
	"errors"
	"fmt"
	"net/url"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers/address"
	"github.com/lockcheck/lockcheck/internal/sys/safename"
)

// For returns the settings for connecting to the servers with the named software. If there are
// several, it connects to the one that is the primary at that moment. Its sessions have the
// client's name, which identifies them on the server.
func For(c backends.Config, software ...string) (*pgconn.Config, error) {
	c = c.WithOrigins()
	var urls []string
	for _, s := range software {
		urls = append(urls, c.URLs(s)...)
	}
	text, err := join(urls)
	if err != nil {
		return nil, fmt.Errorf("postgres: %w", err)
	}
	config, err := pgconn.ParseConfig(text)
	if err != nil {
		return nil, fmt.Errorf("postgres: %w", err)
	}
	if len(urls) > 1 {
		config.ValidateConnect = pgconn.ValidateConnectTargetSessionAttrsPrimary
	}
	if c.Dial != nil {
		config.DialFunc = c.Dial
		config.LookupFunc = func(_ context.Context, host string) ([]string, error) { return []string{host}, nil }
	}
	config.RuntimeParams["application_name"] = Application(c.Process)
	return config, nil
}

// Application returns the application_name of a client's sessions. The result is short and in
// printable ASCII, because PostgreSQL would alter any other name.
func Application(client string) string {
	const longest = 63
	return safename.Fit(client, longest, func(r rune) bool { return ' ' <= r && r <= '~' })
}

// join returns the first URL, with the hosts of all.
func join(urls []string) (string, error) {
	if len(urls) == 0 {
		return "", errors.New("the client needs a postgres server, got none")
	}
	var first *address.URL
	var hosts []string
	for _, text := range urls {
		u, err := address.Parse(text)
		if err != nil {
			return "", err
		}
		if first == nil {
			first = u
		}
		for _, h := range u.Hosts {
			if h.IsSocket() {
				h.Name = url.PathEscape(h.Name)
			}
			hosts = append(hosts, h.String())
		}
	}
	return first.With(hosts...), nil
}
