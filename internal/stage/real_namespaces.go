package stage

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os/exec"
	"sync"

	"github.com/lockcheck/lockcheck/nemesis/network/netns"
)

// namespaces is the network of a run in which each node, a client or a server, has its own
// network namespace. This process is outside of them, so relays connect it with the nodes.
// Traffic between nodes does not pass through relays.
type namespaces struct {
	net    *netns.Net
	ctx    context.Context // ends with close
	cancel context.CancelFunc
	relays sync.WaitGroup

	mu     sync.Mutex
	inside map[string]string // address for this process → address for the nodes
}

func newNamespaces() (*namespaces, error) {
	n, err := netns.NewNet()
	if err != nil {
		return nil, fmt.Errorf("make network namespaces: %w", err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	return &namespaces{net: n, ctx: ctx, cancel: cancel, inside: map[string]string{}}, nil
}

// enter makes a command run in the namespace of a node.
func (n *namespaces) enter(name string, cmd *exec.Cmd) error {
	node, err := n.net.Node(name)
	if err != nil {
		return err
	}
	var user *netns.Credential
	if attr := cmd.SysProcAttr; attr != nil && attr.Credential != nil {
		user = &netns.Credential{UID: attr.Credential.Uid, GID: attr.Credential.Gid}
		attr.Credential = nil
	}
	argv := node.Command(user, append([]string{cmd.Path}, cmd.Args[1:]...)...)
	path, err := exec.LookPath(argv[0])
	if err != nil {
		return err
	}
	cmd.Path, cmd.Args = path, argv
	return nil
}

// host returns the address of a node. It is used as servers.Options.Host.
func (n *namespaces) host(name string) (string, error) {
	node, err := n.net.Node(name)
	if err != nil {
		return "", err
	}
	return node.Addr.String(), nil
}

// dial connects this process to an address of the network. It is
// servers.Options.Dial.
func (n *namespaces) dial(_ context.Context, _, addr string) (net.Conn, error) {
	to, err := netip.ParseAddrPort(addr)
	if err != nil {
		return nil, err
	}
	return n.net.Dial(to)
}

// addressOutside returns an address at which this process reaches addr in the network.
func (n *namespaces) addressOutside(addr string) (string, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.inside[l.Addr().String()] = addr
	n.relay(l, func() (net.Conn, error) { return n.dial(n.ctx, "tcp", addr) })
	return l.Addr().String(), nil
}

// addressInside returns an address at which nodes reach the service that this process
// reaches at addr. If no node offers the service, it is the resource, which gets a node of
// its own.
func (n *namespaces) addressInside(addr string) (string, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if inside, ok := n.inside[addr]; ok {
		return inside, nil
	}
	if _, err := n.net.Node(resourceNode); err != nil {
		return "", err
	}
	l, err := n.net.Listen(resourceNode)
	if err != nil {
		return "", err
	}
	n.inside[addr] = l.Addr().String()
	n.relay(l, func() (net.Conn, error) { return net.Dial("tcp", addr) })
	return l.Addr().String(), nil
}

// relay connects each connection that l accepts to a new one, which dial makes, until close is
// called.
func (n *namespaces) relay(l net.Listener, dial func() (net.Conn, error)) {
	context.AfterFunc(n.ctx, func() { l.Close() })
	n.relays.Go(func() {
		for {
			near, err := l.Accept()
			if err != nil {
				return // closed
			}
			n.relays.Go(func() {
				defer near.Close()
				if far, err := dial(); err == nil {
					defer far.Close()
					n.join(near, far)
				}
			})
		}
	})
}

// join copies data in both directions until both sides have ended, or until close.
func (n *namespaces) join(a, b net.Conn) {
	stop := context.AfterFunc(n.ctx, func() {
		a.Close()
		b.Close()
	})
	defer stop()
	var both sync.WaitGroup
	carry := func(to, from net.Conn) {
		_, _ = io.Copy(to, from) // a broken connection ends on both sides
		_ = to.(*net.TCPConn).CloseWrite()
	}
	both.Go(func() { carry(a, b) })
	both.Go(func() { carry(b, a) })
	both.Wait()
}

// close removes the network. Its processes must have ended.
func (n *namespaces) close() error {
	n.cancel()
	n.relays.Wait()
	return n.net.Close()
}
