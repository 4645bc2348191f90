package servers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

// Streamer is a [Replicated] Program that sends its writes to a replica, which may fall behind and yet be promoted.
type Streamer interface {
	// AwaitReplica returns when a replica of this primary has all that was written so far.
	AwaitReplica(context.Context) error
	// Source returns the name of the server that this one was set up to follow, or "".
	Source() string
	// Persists reports whether the server keeps its data through a restart.
	Persists() bool
}

// Monitor is a Program that watches a primary, helps to replace it, and tells clients of the new one.
type Monitor interface {
	// SetAlert makes a patient server notice quickly that the primary is gone, or patient again.
	SetAlert(ctx context.Context, alert bool) error
	// Knows returns nil if the server sends its clients to this primary.
	Knows(ctx context.Context, primary Program) error
	// SwitchOver lets a replica replace its running primary, without the loss of a write.
	SwitchOver(ctx context.Context, primary, replica Program) error
}

// AwaitReplica returns when a replica of this primary has all that was written so far.
func (n *Node) AwaitReplica(ctx context.Context) error {
	s, err := able[Streamer](n, "streams to no replica")
	if err != nil {
		return err
	}
	if err := Await(ctx, s.AwaitReplica); err != nil {
		return fmt.Errorf("wait for the replica of %s: %w", n.Name(), err)
	}
	return nil
}

// StepDown makes a primary give way as it does for an upgrade. Servers that cannot be told whom to elect ignore the
// successor, and may still be electing when StepDown returns. The old primary may be down then, or refuse writes.
func (n *Node) StepDown(ctx context.Context, successor string) error {
	next, err := n.local.node(successor)
	if err != nil {
		return err
	}
	if monitors := n.local.monitors(); len(monitors) > 0 {
		return monitors[0].SwitchOver(ctx, n.program, next.program)
	}
	if n.HandsOver() {
		return next.Promote(ctx)
	}
	if err := n.stop(ctx); err != nil || n.Elects() {
		return err
	}
	return next.Promote(ctx)
}

// stop asks a server to shut down, and waits for its end. It kills a container.
func (n *Node) stop(ctx context.Context) error {
	p, ok := n.instance.(*process)
	if !ok {
		return n.Kill(ctx)
	}
	n.ops.Lock()
	defer n.ops.Unlock()
	signal := cmp.Or[os.Signal](n.software.StopSignal, syscall.SIGTERM)
	return p.lives.kill(ctx, func(l *life) error { return l.cmd.Process.Signal(signal) })
}

// monitors returns the monitors that are running, in the order of their names.
func (l *Local) monitors() (all []Monitor) {
	l.mu.Lock()
	nodes := maps.Clone(l.nodes)
	l.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(nodes)) {
		if m, ok := nodes[name].program.(Monitor); ok && nodes[name].Running() {
			all = append(all, m)
		}
	}
	return all
}

// SetAlert calls [Monitor.SetAlert] on all running servers that have it.
func (l *Local) SetAlert(ctx context.Context, alert bool) error {
	var errs []error
	for _, m := range l.monitors() {
		errs = append(errs, m.SetAlert(ctx, alert))
	}
	return errors.Join(errs...)
}

// AwaitKnown returns when all running monitors send their clients to this primary.
func (n *Node) AwaitKnown(ctx context.Context) error {
	for _, m := range n.local.monitors() {
		if err := Await(ctx, func(ctx context.Context) error { return m.Knows(ctx, n.program) }); err != nil {
			return fmt.Errorf("not all servers know that %s is the primary: %w", n.Name(), err)
		}
	}
	return nil
}

// Await calls f until it returns nil, for at most half a minute. Its error has the last one of f.
func Await(ctx context.Context, f func(context.Context) error) error {
	const limit, pause = 30 * time.Second, 20 * time.Millisecond
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for {
		err := f(ctx)
		if err == nil {
			return nil
		}
		if !sleep.For(ctx, pause) {
			return fmt.Errorf("%w (last: %v)", context.Cause(ctx), err)
		}
	}
}
