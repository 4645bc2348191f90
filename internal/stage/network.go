package stage

import (
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"slices"

	"github.com/lockcheck/lockcheck/backends"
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

// route returns the URL at which source reaches a service of target. address is the
// service's URL for this process, or "" if there is none.
func (n *network) route(source, target, address string) (string, error) {
	if n.mesh == nil && n.namespaces == nil || address == "" || n.onlyWatches && target == resourceNode {
		return address, nil
	}
	u, err := url.Parse(address)
	if err == nil && u.Host == "" {
		err = errors.New("it names no host")
	}
	if err != nil {
		return "", fmt.Errorf("the address %q of %s cannot be reached through a proxy: %w", address, target, err)
	}
	if n.namespaces != nil {
		u.Host, err = n.namespaces.addressInside(u.Host)
	} else {
		u.Host, err = n.mesh.Listen(source, target, u.Host)
	}
	return u.String(), err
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

// IsLoopback reports whether a host is this machine: localhost or a loopback address. It does
// not resolve other host names, because that can take many seconds.
func IsLoopback(host string) bool {
	ip, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && ip.IsLoopback()
}

// IsRemote reports whether a server may be on another machine.
func IsRemote(s backends.Endpoint) bool {
	u, err := url.Parse(s.URL)
	return err == nil && !IsLoopback(u.Hostname())
}
