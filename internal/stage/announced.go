package stage

import (
	"slices"
	"sync"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/address"
	"github.com/lockcheck/lockcheck/internal/wire/announce"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
)

// directory knows which addresses lead to the same server. The zero value is empty. Its methods may be called concurrently.
type directory struct {
	aliases sync.Map // the direct address, by that of a proxy between servers
	proxies sync.Map // the address of a client's proxy, by way
}

// way is how one node reaches the server with a direct address.
type way struct{ source, direct string }

// lookup returns the proxy through which a node reaches the server at an announced address.
func (d *directory) lookup(source, announced string) (string, bool) {
	if direct, ok := d.aliases.Load(announced); ok {
		announced = direct.(string)
	}
	found, _ := d.proxies.Load(way{source, announced})
	at, ok := found.(string)
	return at, ok
}

func announces(e backends.Endpoint) bool {
	software, err := servers.Lookup(e.Software)
	return err == nil && software.Announces
}

// rewriteAnnouncements makes the addresses that servers announce to a client lead through that client's proxies.
func (s *Stage) rewriteAnnouncements() {
	if !slices.ContainsFunc(s.endpoints, announces) {
		return
	}
	var hosts, speakers []string
	for _, e := range s.endpoints {
		u, err := address.Parse(e.URL)
		if err != nil || u.AsksForTLS() { // the client would check the server's certificate against the proxy's address
			continue
		}
		hosts = append(hosts, u.Hosts[0].Name)
		// The user's own data may have the address of a server, so only the announcers among given servers count.
		if announces(e) || len(s.Given) == 0 && u.Scheme == "redis" {
			speakers = append(speakers, e.Name)
		}
	}
	hosts = slices.Compact(hosts)
	routes := map[string]*announce.Routes{}
	for _, who := range s.Scenario.Clients {
		node := s.NodeOf(who)
		routes[node] = announce.NewRoutes(hosts, func(announced string) (string, bool) { return s.net.directory.lookup(node, announced) })
	}
	s.net.mesh.Filter(func(l proxy.Link) proxy.Filter {
		if routes[l.Source] == nil || !slices.Contains(speakers, l.Target) {
			return nil
		}
		return routes[l.Source].NewFilter()
	})
}
