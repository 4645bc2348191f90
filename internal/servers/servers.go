// Package servers supervises the servers of a lock system, as child processes on free loopback
// ports or as containers. Nothing that it starts outlives the harness, no matter how the
// harness ends.
//
// It knows no server software and no container engine. The packages below it register these
// when they are imported: see [Software] and [Engine].
package servers

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/sys/execstop"
	"github.com/lockcheck/lockcheck/internal/sys/guard"
)

// startLimit is how long servers may take to start, even if the context allows more.
const startLimit = 60 * time.Second

// Options say how to run servers.
type Options struct {
	// Dir is the folder for the servers' logs, one NAME.log each. It is
	// created if missing, and never removed. Required.
	Dir string
	// Bin maps software to the path of its program: "redis" →
	// "/opt/redis/bin/redis-server". Programs that are not in Bin are searched for. The
	// path [Embedded] chooses a program that is built into this one.
	Bin map[string]string
	// Cache shares expensive results with other runtimes. If it is nil, the
	// runtime makes its own and removes it on Close.
	Cache *Cache
	// Start starts the process of a server, so that a tracer can attach before the
	// program runs. Nil means cmd.Start. Start runs on the thread that all children are
	// bound to, see guard.StartBy.
	Start func(server string, cmd *exec.Cmd) error
	// Died is called when a server ends after it was ready, unless Kill, Restart or
	// Close ended it. cause names the server and says how it ended, with the last lines
	// of its log. Nil ignores such ends.
	Died func(server string, cause error)
	// Patches returns the patches for a server in a container, which are applied
	// when it starts; nil means none. See Containers.Patched.
	Patches func(server string) ([]execstop.Portable, error)
	// Peer returns the loopback address that other servers use to reach a server which
	// listens on addr, for example a proxy's address. peers are the names of those
	// other servers. Nil means that they use addr itself.
	Peer func(server, addr string, peers []string) (string, error)
	// Announce returns the address at which clients and servers reach a server's service at addr,
	// if they learn it from the servers. Nil means addr itself.
	Announce func(server, addr string) (string, error)
	// LosesPower means that servers may lose what they have not synced. Otherwise they need not sync.
	LosesPower bool
	// Shared means that several runs use the servers at a time; see [Software.Shareable]. The caller
	// must not restart them.
	Shared bool
	// Patient means that servers which replace a silent primary wait very long for it, until [Local.SetAlert]. A busy
	// machine then causes no failover.
	Patient bool
	// OpenLog returns the output for a server that runs as a process, whose log is at path. It calls
	// finish when the server has ended. Nil means that the server writes to the file itself.
	OpenLog func(path string) (output *os.File, finish func(), err error)
	// Host returns the address on which a server listens, for example the address of
	// the network namespace in which Start runs the server. Nil means 127.0.0.1. If
	// Host is set, servers that can listen only on 127.0.0.1 do not start.
	Host func(server string) (string, error)
	// Containers runs servers as containers; nil runs them as processes. Close ends it.
	// With Containers, the options Bin, Start, Host and Dial are ignored.
	Containers Containers
	// Dial connects to a server at its Host; nil means an ordinary connection.
	Dial func(ctx context.Context, network, addr string) (net.Conn, error)
}

// Local runs servers as processes of this machine. Its methods may be called
// concurrently.
type Local struct {
	options  Options
	root     string // of the data folders
	ports    *ports
	port     func() (int, error) // ports.take
	cache    *Cache
	ownCache bool

	ctx    context.Context // canceled by Close
	cancel context.CancelCauseFunc
	busy   sync.RWMutex // held by operations that Close waits for

	mu    sync.Mutex
	nodes map[string]*Node

	closing sync.Once
	closed  error
}

// ErrClosed means that an operation was refused or cut short by Close.
var ErrClosed = errors.New("the servers are being stopped")

// NewLocal returns a runtime without servers. The caller must close it.
func NewLocal(o Options) (*Local, error) {
	if o.Dir == "" {
		return nil, errors.New("no folder for the servers' logs")
	}
	dir, err := filepath.Abs(o.Dir)
	if err != nil {
		return nil, err
	}
	o.Dir = dir
	if err := os.MkdirAll(o.Dir, 0o755); err != nil {
		return nil, fmt.Errorf("make the folder for the servers' logs: %w", err)
	}
	for name := range o.Bin {
		if _, err := programs.Find(name); err != nil {
			return nil, err
		}
	}
	root, err := guard.TempDir()
	if err != nil {
		return nil, err
	}
	// Some servers run as another user, who must be able to enter the folder.
	if err := os.Chmod(root, 0o711); err != nil {
		return nil, errors.Join(err, guard.RemoveDir(root))
	}
	l := &Local{options: o, root: root, ports: newPorts(), cache: o.Cache, nodes: map[string]*Node{}}
	l.port = l.ports.take
	if l.cache == nil {
		l.cache, l.ownCache = NewCache(), true
	}
	l.ctx, l.cancel = context.WithCancelCause(context.Background())
	return l, nil
}

// DataDir returns the folder that contains the data folder of each server, under its name.
// Close removes it.
func (l *Local) DataDir() string { return l.root }

// Start starts servers and returns them in the given order once all of them are ready.
// They start at the same time, except that a server waits for those that it needs. Servers
// of a [Software.Cluster] form one cluster. If one server fails to start,
// none is left running. The context only applies to the start.
func (l *Local) Start(ctx context.Context, servers []backends.Server) ([]*Node, error) {
	ctx, done, err := l.begin(ctx)
	if err != nil {
		return nil, err
	}
	defer done()

	nodes := make([]*Node, len(servers))
	for i, s := range servers {
		if nodes[i], err = l.add(s); err != nil {
			l.drop(nodes[:i])
			return nil, err
		}
	}
	groups := groupByCluster(nodes)
	if l.options.Containers != nil {
		err = l.layOut(ctx, groups)
	}
	if err == nil {
		err = l.inOrder(ctx, groups)
	}
	if err != nil {
		for _, n := range nodes {
			err = errors.Join(err, n.kill(context.WithoutCancel(ctx)))
			err = errors.Join(err, n.free())
		}
		l.drop(nodes)
		return nil, err
	}
	return nodes, nil
}

// begin registers an operation that Close cancels and waits for.
func (l *Local) begin(ctx context.Context) (context.Context, func(), error) {
	l.busy.RLock()
	if err := l.ctx.Err(); err != nil {
		l.busy.RUnlock()
		return nil, nil, ErrClosed
	}
	ctx, cancel := context.WithCancelCause(ctx)
	ctx, stop := context.WithTimeoutCause(ctx, startLimit, fmt.Errorf("it took longer than %v", startLimit))
	unhook := context.AfterFunc(l.ctx, func() { cancel(ErrClosed) })
	return ctx, func() {
		unhook()
		stop()
		cancel(nil)
		l.busy.RUnlock()
	}, nil
}

// plainName matches names that are valid file names everywhere.
var plainName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]*$`)

// add creates the node of a server without starting it.
func (l *Local) add(s backends.Server) (*Node, error) {
	if !plainName.MatchString(s.Name) {
		return nil, fmt.Errorf("server name %q: want letters, digits, dots, underscores and hyphens", s.Name)
	}
	sw, err := programs.Find(s.Software)
	if err != nil {
		return nil, fmt.Errorf("server %s: %w", s.Name, err)
	}
	n := &Node{
		local:    l,
		server:   s,
		software: sw,
		log:      filepath.Join(l.options.Dir, s.Name+".log"),
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.nodes[s.Name] != nil {
		return nil, fmt.Errorf("there are two servers named %q", s.Name)
	}
	l.nodes[s.Name] = n
	return n, nil
}

func (l *Local) drop(nodes []*Node) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, n := range nodes {
		delete(l.nodes, n.Name())
	}
}

// groupByCluster groups the nodes that must be set up together.
func groupByCluster(nodes []*Node) [][]*Node {
	var groups [][]*Node
	cluster := map[string]int{} // software → index of its group
	for _, n := range nodes {
		i, ok := cluster[n.software.Name]
		switch {
		case ok:
			groups[i] = append(groups[i], n)
			continue
		case n.software.Cluster:
			cluster[n.software.Name] = len(groups)
		}
		groups = append(groups, []*Node{n})
	}
	return groups
}

// portTries is how many times to try to start a group if other programs keep taking the
// ports chosen for it.
const portTries = 3

func (l *Local) startGroup(ctx context.Context, group []*Node) error {
	for try := 1; ; try++ {
		var err error
		if l.options.Containers == nil { // otherwise it is already set up
			err = l.setUp(ctx, group)
		}
		if err == nil {
			err = forEach(ctx, group, func(ctx context.Context, n *Node) error { return n.instance.start(ctx) })
		}
		var taken *portTakenError
		if err == nil || !errors.As(err, &taken) || try == portTries {
			return err
		}
		for _, n := range group {
			if err := n.kill(context.WithoutCancel(ctx)); err != nil {
				return err
			}
			if err := n.instance.wipe(); err != nil {
				return err
			}
		}
	}
}

// setUp lays out the servers of a group, without starting them.
func (l *Local) setUp(ctx context.Context, group []*Node) error {
	sw := group[0].software
	if sw.Serve != nil {
		for _, n := range group {
			n.instance = &service{node: n}
		}
		return nil
	}
	s := Site{Port: l.port, Peer: l.options.Peer, Cache: l.cache, Reach: l.reach, Announce: l.options.Announce, LosesPower: l.options.LosesPower, Shared: l.options.Shared}
	s.Patient = l.options.Patient
	if s.Announce == nil {
		s.Announce = func(_, addr string) (string, error) { return addr, nil }
	}
	for _, n := range group {
		s.Servers = append(s.Servers, n.server)
		s.Dirs = append(s.Dirs, filepath.Join(l.root, n.Name()))
	}
	place := l.placeHere
	if l.options.Containers != nil {
		place = l.placeInContainers
	}
	if err := place(ctx, sw, &s); err != nil {
		return err
	}
	programs, err := sw.Programs(s)
	if err != nil {
		return fmt.Errorf("set up %s: %w", group[0].Name(), err)
	}
	for i, n := range group {
		n.program, n.bin = programs[i], s.Bin
		if s.Image == nil {
			n.instance = &process{lives: lives{node: n}, program: n.program, dir: s.Dirs[i]}
			continue
		}
		n.container = &contained{lives: lives{node: n}, program: n.program, dir: s.Dirs[i], image: s.Image}
		n.instance = n.container
	}
	return nil
}

// placeHere completes a site whose servers are processes of this machine.
func (l *Local) placeHere(ctx context.Context, sw Software, s *Site) (err error) {
	if s.Bin, err = Find(ctx, sw.Name, l.options.Bin[sw.Installed().Name]); err != nil {
		return err
	}
	s.Host, s.Dial = l.options.Host, l.options.Dial
	if s.Host == nil {
		s.Host = func(string) (string, error) { return "127.0.0.1", nil }
	} else if !sw.Anywhere {
		return fmt.Errorf("set up %s: a %s server cannot run in a network namespace", s.Servers[0].Name, sw.Name)
	}
	return nil
}

// Close cancels all operations, stops all servers and removes their data.
// Logs stay. Further calls wait for the first and return its result.
func (l *Local) Close() error {
	l.closing.Do(func() {
		l.cancel(ErrClosed)
		l.busy.Lock() // waits for current operations to end
		defer l.busy.Unlock()
		ctx, cancel := context.WithTimeout(context.Background(), startLimit)
		defer cancel()
		var nodes []*Node
		for _, n := range l.nodes {
			nodes = append(nodes, n)
		}
		l.closed = errors.Join(
			forEach(ctx, nodes, func(_ context.Context, n *Node) error { return n.kill(ctx) }),
			l.removeContainers(ctx),
			l.ports.close(),
			guard.RemoveDir(l.root),
		)
		if l.ownCache {
			l.closed = errors.Join(l.closed, l.cache.Close())
		}
	})
	return l.closed
}

// forEach calls f for all items concurrently, waits for all calls, and returns
// the first error. That error also cancels the context of the other calls.
func forEach[T any](ctx context.Context, all []T, f func(context.Context, T) error) error {
	g, ctx := errgroup.WithContext(ctx)
	for _, x := range all {
		g.Go(func() error { return f(ctx, x) })
	}
	return g.Wait()
}
