package stage

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers/address"
	"github.com/lockcheck/lockcheck/nemesis/network/netns"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
)

// Networks, the values of Real.Network.
const (
	ProxyNetwork = "proxy" // proxies implement network faults
	NetnsNetwork = "netns" // each node has a network namespace
)

// network is how the nodes of a run reach each other.
type network struct {
	mesh        *proxy.Mesh // nil if connections do not pass through proxies
	onlyWatches bool        // no fault needs the mesh, so only clients connect through it
	namespaces  *namespaces // nil if nodes do not have network namespaces
	directory   directory
}

// Links implements network.Linked.
func (n *network) Links() *proxy.Mesh { return n.mesh }

// Namespaces implements netns.Inside.
func (n *network) Namespaces() *netns.Net {
	if n.namespaces == nil {
		return nil
	}
	return n.namespaces.net
}

// route returns the URL at which source reaches a service of target. direct is the
// service's URL for this process, or "" if there is none.
func (n *network) route(source, target, direct string) (string, error) {
	if n.mesh == nil && n.namespaces == nil || direct == "" || n.onlyWatches && target == resourceNode {
		return direct, nil
	}
	u, err := address.Parse(direct)
	if err != nil {
		return "", fmt.Errorf("the address %q of %s cannot be reached through a proxy: %w", backends.RedactURL(direct), target, err)
	}
	hosts := make([]string, len(u.Hosts))
	for i, h := range u.Hosts {
		if hosts[i], err = n.reach(source, target, h); err != nil {
			return "", err
		}
		n.directory.proxies.LoadOrStore(way{source, h.Target()}, hosts[i])
	}
	return u.With(hosts...), nil
}

// reach returns the address at which source reaches a host of target. It keeps the host's name if
// that leads to the proxy too, because the client may check the server's certificate against it.
func (n *network) reach(source, target string, h address.Host) (string, error) {
	if n.namespaces != nil {
		return n.namespaces.addressInside(h.Target())
	}
	ip, ok := h.Loopback()
	if !ok {
		return n.mesh.Listen(source, target, h.Target())
	}
	at, err := n.mesh.ListenAt(ip, source, target, h.Target())
	if port, kept := strings.CutPrefix(at, ip.String()+":"); kept {
		at = net.JoinHostPort(h.Name, port)
	}
	return at, err
}

// routeAll applies route to all endpoints.
func (n *network) routeAll(source string, endpoints []backends.Endpoint) ([]backends.Endpoint, error) {
	routed := slices.Clone(endpoints)
	for i, e := range endpoints {
		var err error
		if routed[i].URL, err = n.route(source, e.Name, e.URL); err != nil {
			return nil, err
		}
	}
	return routed, nil
}

func (n *network) close() error {
	var errs []error
	if n.mesh != nil {
		errs = append(errs, n.mesh.Close())
	}
	if n.namespaces != nil {
		errs = append(errs, n.namespaces.close())
	}
	return errors.Join(errs...)
}
