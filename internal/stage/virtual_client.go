package stage

import (
	"context"
	"errors"
	"io"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/virtual/memnet"
	"github.com/lockcheck/lockcheck/nemesis"
)

// goroutines is a client node whose clients run in this process.
type goroutines struct {
	member
	platform *Virtual
	host     *memnet.Host
	running  context.Context // ends with the node
	stop     context.CancelFunc
	ended    []chan struct{} // for each client, closed when it has ended
}

// startClient talks to the client over the in-memory network, so that it does not answer while its
// node is frozen.
func (n *goroutines) startClient(ctx context.Context, o client.Options) (*client.Conversation, error) {
	v := n.platform
	l, err := v.listen()
	if err != nil {
		return nil, err
	}
	defer l.Close()
	far, err := n.host.Dial(ctx, "tcp", l.Addr().String())
	if err != nil {
		return nil, err
	}
	near, err := l.Accept()
	if err != nil {
		return nil, err
	}
	serve := v.Serve
	if serve == nil {
		serve = func(ctx context.Context, in io.Reader, out io.Writer, dial client.Dialer) error {
			return client.Serve(ctx, in, out, v.stage.Backend, dial)
		}
	}
	ended := make(chan struct{})
	n.ended = append(n.ended, ended)
	go func() {
		defer close(ended)
		defer far.Close()
		_ = serve(backends.WithPauses(n.running, v.pauses(o.Name)), far, far, n.host.Dial) // the conversation reports what went wrong
	}()
	o.Via = nil // there are no agents
	return client.Converse(o, near), nil
}

func (n *goroutines) admits(kind nemesis.Kind) error {
	if needsPatches(kind) {
		return errors.New("in virtual time, all clients read the same clock")
	}
	return nil
}

func (n *goroutines) end() {
	n.host.Kill()
	n.stop()
}

// Container implements nemesis.Contained.
func (n *goroutines) Container() nemesis.Container {
	return traffic{n.name, n.host, func(context.Context) error {
		n.platform.killed.Store(true)
		n.end()
		return nil
	}}
}

// traffic stands for a client or a server that is frozen or killed. A goroutine can be
// neither. Instead, all its traffic is held or cut off, which looks the same to everybody else.
type traffic struct {
	name string
	host *memnet.Host
	kill func(context.Context) error
}

// Freeze implements nemesis.Container.
func (t traffic) Freeze(context.Context) (string, error) {
	t.host.Freeze()
	return "all traffic of " + t.name + " is held", nil
}

// Thaw implements nemesis.Container.
func (t traffic) Thaw(context.Context) (string, error) {
	t.host.Thaw()
	return "the traffic of " + t.name + " flows again", nil
}

// Kill implements nemesis.Container.
func (t traffic) Kill(ctx context.Context) error { return t.kill(ctx) }
