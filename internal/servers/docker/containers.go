package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"runtime"
	"sync"
	"syscall"

	"github.com/moby/moby/client"

	"github.com/lockcheck/lockcheck/internal/servers"
)

// Containers implements [servers.Containers] for one run. Compose
// creates the containers and their two networks. On the clients' network, clients reach
// servers; on the peers' network, servers reach each other.
//
// If the engine is on this machine, servers are reached at their containers'
// addresses, which survive restarts. Otherwise they are reached at published ports.
type Containers struct {
	engine   *Engine
	versions map[string]string // by software, see servers.ContainerOptions
	project  string
	owner    string
	nets     [2]netip.Prefix // for clients and for peers
	claims   []io.Closer     // keep other runs from choosing nets before they exist
	keepers  *keeperSetup    // nil if the containers have no keepers
	noKeeper error           // why the containers have none

	mu     sync.Mutex
	places map[string]int // number of each server's address in both networks
	users  map[[2]string]userID
	file   string // path of compose's input, "" if not written yet
}

// Patched returns nil if servers start with their patches, or else the
// reason why not.
func (c *Containers) Patched() error { return c.noKeeper }

// Here reports whether the containers run on this machine.
func (c *Containers) Here() bool { return c.engine.Here() }

// Labels returns the labels of everything that belongs to the run.
func (c *Containers) Labels() map[string]string {
	return map[string]string{runLabel: c.project, ownerLabel: c.owner}
}

// Network returns a network's name.
func (c *Containers) Network(which string) string { return c.project + "_" + which }

// Gateway returns this machine's address on a network. It is valid once servers have
// started.
func (c *Containers) Gateway(which string) string {
	return c.prefix(which).Addr().Next().String()
}

func (c *Containers) prefix(which string) netip.Prefix {
	if which == servers.PeersNetwork {
		return c.nets[1]
	}
	return c.nets[0]
}

// Address returns a server's address on a network. Restarts do not change it.
func (c *Containers) Address(server, which string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	a := c.prefix(which).Addr().Next()
	for range c.places[server] {
		a = a.Next()
	}
	return a.String()
}

// Has reports whether the server is one of the containers.
func (c *Containers) Has(server string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, ok := c.places[server]
	return ok
}

// ServerAt returns the server with an address on one of the networks.
func (c *Containers) ServerAt(address string) (string, bool) {
	c.mu.Lock()
	all := make([]string, 0, len(c.places))
	for name := range c.places {
		all = append(all, name)
	}
	c.mu.Unlock()
	for _, name := range all {
		if address == c.Address(name, servers.ClientsNetwork) || address == c.Address(name, servers.PeersNetwork) {
			return name, true
		}
	}
	return "", false
}

// place assigns addresses to a server.
func (c *Containers) place(server string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, ok := c.places[server]; !ok {
		c.places[server] = len(c.places) + 1
	}
	if len(c.places) > maxServers {
		return fmt.Errorf("a run in containers can have at most %d servers", maxServers)
	}
	return nil
}

// Sizes of a run's networks. Servers use the lower half of the addresses; the engine
// assigns the upper half, for example to clients.
const (
	prefixBits = 26
	maxServers = 29
)

// Published reports whether servers are reached at ports of the engine's machine.
func (c *Containers) Published() bool { return !c.engine.Here() }

// Host returns the address at which the harness reaches a server.
func (c *Containers) Host(server string) (string, error) {
	if err := c.place(server); err != nil {
		return "", err
	}
	if c.Published() {
		return cmp.Or(c.engine.Host(), "127.0.0.1"), nil
	}
	return c.Address(server, servers.ClientsNetwork), nil
}

// choosePrefixes picks networks that are unused on this machine, from the range
// reserved for network benchmarks.
func (c *Containers) choosePrefixes(ctx context.Context) error {
	taken, err := c.engine.NetworkList(ctx, client.NetworkListOptions{})
	if err != nil {
		return err
	}
	var used []netip.Prefix
	for _, n := range taken.Items {
		for _, i := range n.IPAM.Config {
			if i.Subnet.IsValid() {
				used = append(used, i.Subnet)
			}
		}
	}
	if addresses, err := net.InterfaceAddrs(); err == nil {
		for _, a := range addresses {
			if p, err := netip.ParsePrefix(a.String()); err == nil {
				used = append(used, p)
			}
		}
	}
	for i := 0; i < len(c.nets); {
		p, ok := freePrefix(used)
		if !ok {
			return errors.New("all networks of 198.18.0.0/15 are taken: run lockcheck cleanup to remove the networks of killed runs")
		}
		if used = append(used, p); c.claim(p) {
			c.nets[i] = p
			i++
		}
	}
	return nil
}

// claim reserves a network until Close, and reports whether no other run on this machine has it.
// The engine lists a network only once compose has created it, seconds after it was chosen.
func (c *Containers) claim(p netip.Prefix) bool {
	if runtime.GOOS != "linux" {
		return true // only Linux has abstract sockets, which end with their process
	}
	l, err := net.Listen("unix", "@lockcheck/network/"+p.String())
	if err == nil {
		c.claims = append(c.claims, l)
	}
	return !errors.Is(err, syscall.EADDRINUSE)
}
