package stage

import (
	"errors"
	"maps"
	"net"
	"os/exec"
	"slices"
	"sync"

	"github.com/lockcheck/lockcheck/internal/sys/fresh"
	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
)

// peer returns the address at which other members of a cluster reach a
// server. It is used as servers.Options.Peer.
func (p *powers) peer(server, addr string, peers []string) (string, error) {
	at, err := p.listenForPeers(server, addr, peers)
	if err == nil {
		p.directory.aliases.Store(at, addr)
	}
	return at, err
}

func (p *powers) listenForPeers(server, addr string, peers []string) (string, error) {
	if len(peers) == 1 {
		return p.mesh.Listen(peers[0], server, addr)
	}
	if p.containers != nil {
		return p.mesh.ListenPeers(server, addr, peers, p.containerOf)
	}
	if err := proxy.OwnersAvailable(); err != nil {
		return "", err
	}
	return p.mesh.ListenPeers(server, addr, peers, p.owners.identify)
}

// announce returns a proxy address that all nodes share, each with its own link. It is used as
// servers.Options.Announce.
func (p *powers) announce(server, addr string) (string, error) {
	others := slices.DeleteFunc(slices.Clone(p.nodes), func(name string) bool { return name == server })
	return p.peer(server, addr, append(others, proxy.Outsider))
}

// nodeNames returns the names of the client nodes, and of the servers to start.
func (c Config) nodeNames() (names []string) {
	for _, client := range c.Scenario.Clients {
		if node := c.NodeOf(client); !slices.Contains(names, node) {
			names = append(names, node)
		}
	}
	for _, s := range c.Needed {
		names = append(names, s.Name)
	}
	return names
}

// owners knows the processes of each node, to find out which node opened a connection.
type owners struct {
	families func() (map[string][]int, error) // listFamilies, shared by the connections that wait for it

	mu      sync.Mutex
	first   map[string][]int                 // ids of the processes that this run has started, by node
	adopted map[string]func() ([]int, error) // see adopt
}

func newOwners() *owners {
	o := &owners{first: map[string][]int{}, adopted: map[string]func() ([]int, error){}}
	o.families = fresh.Shared(o.listFamilies)
	return o
}

// start starts cmd with the given function, and adds the process to a node. It blocks identify
// meanwhile, so that even the first connection of the process is recognised.
func (o *owners) start(node string, cmd *exec.Cmd, start func() error) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if err := start(); err != nil {
		return err
	}
	o.first[node] = append(o.first[node], cmd.Process.Pid)
	return nil
}

// adopt adds a node whose processes somebody else starts. pids lists them.
func (o *owners) adopt(node string, pids func() ([]int, error)) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.adopted[node] = pids
}

// identify returns the node that opened a connection. It looks at the started processes first, because
// listing their descendants is slow.
func (o *owners) identify(accepted net.Conn) (string, error) {
	o.mu.Lock()
	pids := maps.Clone(o.first)
	o.mu.Unlock()
	known := proxy.Owners{PIDs: func() map[string][]int { return pids }}
	node, err := known.Identify(accepted)
	if !errors.Is(err, proxy.ErrNoOwner) {
		// No list helps with a socket that is already closed. On a busy machine, servers give up many
		// connections, and a search for each would make them give up even more.
		return node, err
	}
	if pids, err = o.families(); err != nil {
		return "", err
	}
	return known.Identify(accepted)
}

// listFamilies returns all processes of each node.
func (o *owners) listFamilies() (map[string][]int, error) {
	o.mu.Lock()
	first := maps.Clone(o.first)
	adopted := maps.Clone(o.adopted)
	o.mu.Unlock()
	roots := slices.Concat(slices.Collect(maps.Values(first))...)
	trees, err := guard.Trees(roots)
	if err != nil {
		return nil, err
	}
	families := map[string][]int{}
	for node, list := range adopted {
		families[node], _ = list() // it may have ended
	}
	for node, pids := range first {
		for _, pid := range pids {
			families[node] = append(families[node], trees[pid]...)
		}
	}
	return families, nil
}
