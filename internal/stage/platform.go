package stage

import (
	"context"
	"net"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/nemesis"
)

// Platform runs the nodes of one stage: it is a [Real] or a [Virtual]. The stage calls the methods
// in this order. It calls the last three even after an error. It calls watch and settle
// for each scene.
type Platform interface {
	// realTime reports whether time passes as on this machine.
	realTime() bool
	// open sets up the network, and what else the scenario's faults need.
	open(context.Context, *Stage) (*network, error)
	// startServers starts Config.Needed, and adds their versions to the stage's report.
	startServers(context.Context) ([]server, error)
	// listen returns the resource's listener; nil means any port of this machine.
	listen() (net.Listener, error)
	// newClientNode returns a node that has no client yet.
	newClientNode(member) clientNode
	// watch begins to collect the evidence that only this platform has.
	watch(context.Context) error
	countServers(context.Context)

	// settle ends the watch, and returns when the clients can be closed.
	settle() error
	// endClients ends what the closed clients have left behind.
	endClients(context.Context)
	// close ends the servers and the network.
	close() error
}

// node is what a fault hits. Faults find out by its further methods what they can do to it.
type node interface {
	nemesis.Target
	// admits returns an error if the node lacks the means for a kind of fault.
	admits(nemesis.Kind) error
}

// clientNode is a node in which clients run.
type clientNode interface {
	node
	// startClient starts the program of a client. It is not called concurrently for one node.
	startClient(context.Context, client.Options) (*client.Conversation, error)
	// end ends what the node's closed clients have left behind.
	end()
}

// server is a server that a platform has started.
type server struct {
	backends.Endpoint // as this process reaches it
	node              node
	standbyOf         string // the software of which it is a standby, or ""
	role              func(context.Context) (string, error)
}

// resourceNode is the name of the resource among the nodes.
const resourceNode = "resource"

// member is what all nodes have: a name, a run and connections.
type member struct {
	name, run string
	*network
}

func (s *Stage) member(name string) member { return member{name, s.id, s.net} }

// Name implements nemesis.Target.
func (m member) Name() string { return m.name }

// Run implements nemesis.Member.
func (m member) Run() string { return m.run }

func (member) admits(nemesis.Kind) error { return nil }
