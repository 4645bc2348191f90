package backends

import (
	"context"
	"net"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/servers/address"
)

// WithOrigins returns a Config whose URLs name the servers as the user did, and whose Dial leads
// from these names to the proxies. A client then checks certificates against the right names. It
// must make all its connections with Dial, and must not resolve the names before.
func (c Config) WithOrigins() Config {
	routes := map[string]string{}
	c.Servers = slices.Clone(c.Servers)
	for i, s := range c.Servers {
		origins := strings.Split(s.Origin, ",")
		u, err := address.Parse(s.URL)
		if s.Origin == "" || err != nil || len(origins) != len(u.Hosts) {
			continue
		}
		for j, h := range u.Hosts {
			routes[origins[j]] = h.Target()
		}
		c.Servers[i].URL = u.With(origins...)
	}
	if len(routes) == 0 {
		return c
	}
	dial := c.Dial
	if dial == nil {
		dial = new(net.Dialer).DialContext
	}
	c.Dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
		if route, ok := routes[addr]; ok {
			addr = route
		}
		return dial(ctx, network, addr)
	}
	return c
}
