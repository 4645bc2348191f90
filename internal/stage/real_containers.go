package stage

import (
	"errors"
	"net"
	"net/netip"

	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/servers"
)

// contain makes the proxies reachable from containers.
func (p *powers) contain() error {
	if p.mesh == nil || p.onlyWatches {
		return nil
	}
	if !p.containers.Here() {
		return record.Inconclusive(errors.New("the container engine runs on another machine, which cannot reach proxies on this one: network faults and --client-image are not available there"))
	}
	p.mesh.SetHost(p.meshHost)
	return nil
}

// meshHost returns the address at which a source reaches proxies: this machine's
// address on one of the source's networks.
func (p *powers) meshHost(source string) netip.Addr {
	if source == "" || p.containers.Has(source) {
		return netip.MustParseAddr(p.containers.Gateway(servers.PeersNetwork))
	}
	if p.clientsContained {
		return netip.MustParseAddr(p.containers.Gateway(servers.ClientsNetwork))
	}
	return netip.AddrFrom4([4]byte{127, 0, 0, 1})
}

// containerOf returns the server whose container opened a connection. It is a
// proxy.Identify.
func (p *powers) containerOf(accepted net.Conn) (string, error) {
	host, _, err := net.SplitHostPort(accepted.RemoteAddr().String())
	if err != nil {
		return "", err
	}
	name, ok := p.containers.ServerAt(host)
	if !ok {
		return "", errors.New("no server has the address " + host)
	}
	return name, nil
}
