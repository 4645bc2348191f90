package servers

import (
	"context"
	"fmt"
	"strings"
	"sync"

	"github.com/lockcheck/lockcheck/backends"
)

// Node is a started server. Its methods may be called concurrently; Kill and
// Restart run one at a time.
type Node struct {
	local    *Local
	server   backends.Server
	software Software
	log      string
	bin      Binary

	ops       sync.Mutex // serializes Kill and Restart
	instance  instance
	program   Program    // nil if the server runs inside the harness
	container *contained // nil if the server does not run in a container
}

// instance is how a server runs: as a process, as a container, or in the harness.
type instance interface {
	start(context.Context) error // returns when the server is ready
	kill(context.Context) error  // returns when the server is gone; it may already be down
	wipe() error                 // removes its data; the server must be down
	url() string
	pids() ([]int, error)
}

// Name returns the server's name, unique in the run.
func (n *Node) Name() string { return n.server.Name }

// Software returns the server's software, such as "redis".
func (n *Node) Software() string { return n.software.Name }

// HandsOver reports whether the server, as the leader, hands over to another one on
// request.
func (n *Node) HandsOver() bool { return n.software.Leads }

// Elects reports whether servers of this kind choose a new primary if the old one is
// gone.
func (n *Node) Elects() bool { return n.software.Leads || n.software.Promotes }

// StandbyOf returns the software whose servers this one copies and can replace, or "".
func (n *Node) StandbyOf() string { return n.software.StandbyOf }

// Product returns the name of the software for people: that of a fork, if the server runs one.
func (n *Node) Product() string {
	if n.bin.Fork == "" {
		return n.Software()
	}
	return strings.Replace(n.Software(), n.software.Installed().Name, n.bin.Fork, 1)
}

// Version returns the version that the software reports, or "" if it is part
// of the harness. For a server of the user's, it is the description.
func (n *Node) Version() string {
	if d, ok := n.program.(Described); ok {
		return d.Description()
	}
	return n.bin.Version
}

// Endpoint returns the address for clients. Restarts do not change it.
func (n *Node) Endpoint() backends.Endpoint {
	return backends.Endpoint{Name: n.Name(), Software: n.Software(), URL: n.instance.url(), Group: n.software.Group}
}

// Program returns the program that runs the server, or nil if it runs inside the harness.
func (n *Node) Program() Program { return n.program }

// Log returns the path of the file with the server's standard output and
// error, from all its starts.
func (n *Node) Log() string { return n.log }

// PIDs returns the server's process and all its descendants, or none while
// the server is down. It returns an error if the server runs inside the
// harness.
func (n *Node) PIDs() ([]int, error) { return n.instance.pids() }

// Running reports whether the server has processes. It returns false if the server runs
// inside the harness.
func (n *Node) Running() bool {
	pids, err := n.PIDs()
	return err == nil && len(pids) > 0
}

// Kill kills all processes of the server, as SIGKILL does, and returns when
// they are gone. It does nothing if the server is down.
func (n *Node) Kill(ctx context.Context) error {
	ctx, done, err := n.local.begin(ctx)
	if err != nil {
		return fmt.Errorf("kill %s: %w", n.Name(), err)
	}
	defer done()
	return n.kill(ctx)
}

func (n *Node) kill(ctx context.Context) error {
	n.ops.Lock()
	defer n.ops.Unlock()
	if n.instance == nil {
		return nil // the server was never started
	}
	if err := n.instance.kill(ctx); err != nil {
		return fmt.Errorf("kill %s: %w", n.Name(), err)
	}
	return nil
}

// Restart kills the server if it is running, and starts it again on the same ports.
// With keepData, the server keeps its data on disk, otherwise it starts empty. Restart
// returns when the server is ready. A member of a cluster that lost its data may join as a new
// member, which needs a majority of the others.
func (n *Node) Restart(ctx context.Context, keepData bool) error {
	ctx, done, err := n.local.begin(ctx)
	if err != nil {
		return fmt.Errorf("restart %s: %w", n.Name(), err)
	}
	defer done()
	n.ops.Lock()
	defer n.ops.Unlock()
	if err := n.instance.kill(ctx); err != nil {
		return fmt.Errorf("kill %s: %w", n.Name(), err)
	}
	if !keepData {
		if err := n.instance.wipe(); err != nil {
			return fmt.Errorf("remove the data of %s: %w", n.Name(), err)
		}
	}
	return n.instance.start(ctx)
}
