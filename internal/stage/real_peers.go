package stage

import (
	"maps"
	"net"
	"os/exec"
	"slices"
	"sync"

	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
)

// peer returns the address at which other members of a cluster reach a
// server. It is used as servers.Options.Peer.
func (p *powers) peer(server, addr string, peers []string) (string, error) {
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
	mu       sync.Mutex
	first    map[string][]int                   // ids of the processes that this run has started, by node
	families map[string][]func() ([]int, error) // each lists one such process and its descendants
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
	o.families[node] = append(o.families[node], func() ([]int, error) { return guard.Tree(cmd.Process.Pid) })
	return nil
}

// adopt adds a node whose processes somebody else starts. pids lists them.
func (o *owners) adopt(node string, pids func() ([]int, error)) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.families[node] = []func() ([]int, error){pids}
}

// identify returns the node that opened a connection. It looks at the started processes first, because
// listing their descendants is slow.
func (o *owners) identify(accepted net.Conn) (string, error) {
	o.mu.Lock()
	pids, families := maps.Clone(o.first), maps.Clone(o.families)
	o.mu.Unlock()
	known := proxy.Owners{PIDs: func() map[string][]int { return pids }}
	if node, err := known.Identify(accepted); err == nil {
		return node, nil
	}
	clear(pids)
	for node, all := range families {
		for _, family := range all {
			found, _ := family() // it may have ended
			pids[node] = append(pids[node], found...)
		}
	}
	return known.Identify(accepted)
}
