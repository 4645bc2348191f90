package servers

import (
	"context"
	"errors"
	"fmt"
)

// Roles of a server among the servers with the same data.
const (
	Primary  = "primary"  // accepts writes; also the leader of a cluster
	Replica  = "replica"  // follows a primary
	Electing = "electing" // knows no primary
	Voter    = "voter"    // takes part in elections, but does not have the data
)

// Replicated is a Program that shares its data with other servers.
type Replicated interface {
	// Role returns the role that the server reports.
	Role(context.Context) (string, error)
	// Promote makes the running server the primary, and returns once it
	// reports that role.
	Promote(context.Context) error
	// Follow configures a server that is down to start as a replica of another server.
	Follow(Peer) error
}

func (n *Node) replicated() (Replicated, error) { return able[Replicated](n, "has no replicas") }

// Role returns the role that the server reports: [Primary], [Replica], [Voter] or
// [Electing]. It returns an error if the server is down.
func (n *Node) Role(ctx context.Context) (string, error) {
	r, err := n.replicated()
	if err != nil {
		return "", err
	}
	if n.container != nil && !n.container.runs() {
		// Do not try to connect: nothing refuses connections to a stopped container, so
		// the attempt would hang.
		return "", fmt.Errorf("ask %s for its role: it is down", n.Name())
	}
	role, err := r.Role(ctx)
	if err != nil {
		return "", fmt.Errorf("ask %s for its role: %w", n.Name(), err)
	}
	return role, nil
}

// Promote makes the server the primary and returns once it reports that role.
// It does not change the old primary, except in a cluster whose leader hands
// over.
func (n *Node) Promote(ctx context.Context) error {
	ctx, done, err := n.local.begin(ctx)
	if err != nil {
		return fmt.Errorf("promote %s: %w", n.Name(), err)
	}
	defer done()
	r, err := n.replicated()
	if err != nil {
		return fmt.Errorf("promote: %w", err)
	}
	n.ops.Lock()
	defer n.ops.Unlock()
	if err := r.Promote(ctx); err != nil {
		return fmt.Errorf("promote %s: %w", n.Name(), err)
	}
	return nil
}

// Follow kills the server if it is running, and starts it again as a replica of the
// server named primary, which must be running. It returns once the two are connected. A
// member of a cluster finds its leader by itself.
func (n *Node) Follow(ctx context.Context, primary string) error {
	ctx, done, err := n.local.begin(ctx)
	if err != nil {
		return fmt.Errorf("make %s follow %s: %w", n.Name(), primary, err)
	}
	defer done()
	r, err := n.replicated()
	if err != nil {
		return err
	}
	if primary == n.Name() {
		return errors.New(primary + " cannot follow itself")
	}
	to, err := n.local.reach(n.Name(), primary)
	if err != nil {
		return err
	}
	if err := n.kill(ctx); err != nil {
		return err
	}
	n.ops.Lock()
	defer n.ops.Unlock()
	if err := r.Follow(to); err != nil {
		return fmt.Errorf("make %s follow %s: %w", n.Name(), primary, err)
	}
	if n.container != nil {
		n.container.stale = true
	}
	return n.instance.start(ctx)
}
