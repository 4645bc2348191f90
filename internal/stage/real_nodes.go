package stage

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/hooks"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/internal/sys/safename"
	"github.com/lockcheck/lockcheck/nemesis"
	"github.com/lockcheck/lockcheck/nemesis/clock"
	"github.com/lockcheck/lockcheck/nemesis/disk"
)

// clientVariable is an environment variable that marks the clients of a run and all
// processes that they start. Its value is the run's id.
const clientVariable = "LOCKCHECK_CLIENT_OF"

// NameVariable stands for the client's name in the command of a client.
const NameVariable = "{client}"

// processes is a client node with a process for each client.
type processes struct {
	member
	platform  *Real
	all       []*client.Proc
	links     map[string]*hooks.Link // by the first client of each process
	container servers.Container      // nil unless the client runs from Real.ClientImage
}

func (n *processes) startClient(ctx context.Context, o client.Options) (_ *client.Conversation, err error) {
	if n.Container() != nil {
		return nil, fmt.Errorf("%s runs behind an agent or in a container, so it cannot have a second actor", n.name)
	}
	r := n.platform
	if o.Command, n.container, err = r.clientCommand(ctx, o.Name); err != nil {
		return nil, err
	}
	o.Stderr = filepath.Join(r.Dir, safename.File("client-", o.Name, ".log", r.stage.Scenario.Clients))
	o.Env = []string{clientVariable + "=" + n.run}
	o.Start = func(cmd *exec.Cmd) error { return r.powers.start(n.name, cmd, false) }
	n.hook(&o)
	p, err := client.Start(o)
	if err != nil {
		return nil, err
	}
	n.all = append(n.all, p)
	return p.Conversation, nil
}

// effortOfLast returns a function that measures the client that was started last. The result is zero
// for processes that lockcheck cannot see, such as those of a remote engine.
func (n *processes) effortOfLast() func() guard.Effort {
	last := n.all[len(n.all)-1]
	container := n.container
	var pids []int
	return func() guard.Effort {
		if container == nil {
			pids, _ = last.PIDs()
		} else if len(pids) == 0 { // asking the engine is too slow for each look
			pids, _ = container.PIDs()
		}
		return guard.EffortOf(pids)
	}
}

// programOf returns a text that is the same for all clients that run the same program, on any stage.
func (r *Real) programOf(name string) string {
	return fmt.Sprintln(r.stage.Backend.Name, r.stage.Scenario.As[name], r.ClientImage, r.Client)
}

// end does nothing: the end of a process is also that of its group.
func (*processes) end() {}

// clientCommand returns the command that runs a client, and its container if it gets one.
func (r *Real) clientCommand(ctx context.Context, name string) (command []string, _ servers.Container, err error) {
	for _, arg := range r.Client {
		command = append(command, strings.ReplaceAll(arg, NameVariable, strings.ToLower(name)))
	}
	backend := r.stage.Backend
	switch other := r.stage.Scenario.As[name]; {
	case other != "":
		if backend, err = backends.Find(other); err != nil {
			return nil, nil, err
		}
	case r.ClientImage != "" && r.powers.containers != nil:
		return r.powers.containers.Client(ctx, name, r.ClientImage, backend.Name, command)
	case len(command) > 0:
		return command, nil, nil
	}
	command, err = client.Command(backend)
	return command, nil, err
}

func (n *processes) admits(kind nemesis.Kind) error {
	if n.Container() != nil && needsPatches(kind) {
		return fmt.Errorf("%s runs behind an agent or in a container, where it gets no clock or disk of its own: use the fault command", n.name)
	}
	return nil
}

// needsPatches reports whether a kind of fault needs targets with their own clock or disk.
func needsPatches(kind nemesis.Kind) bool {
	return slices.Contains(kind.Needs, nemesis.Clock) || slices.Contains(kind.Needs, nemesis.Disk)
}

// PIDs implements nemesis.Processes.
func (n *processes) PIDs() (all []int, err error) {
	if n.container != nil {
		return n.container.PIDs()
	}
	for _, p := range n.all {
		pids, failed := p.PIDs()
		all, err = append(all, pids...), errors.Join(err, failed)
	}
	if len(all) > 0 {
		return all, nil // some clients may have ended
	}
	return nil, err
}

// MainPID implements nemesis.Parent.
func (n *processes) MainPID() (int, error) {
	if len(n.all) != 1 {
		return 0, nemesis.Unsuitable("it has several main processes, one for each actor")
	}
	return n.all[0].MainPID()
}

// Container implements nemesis.Contained.
func (n *processes) Container() nemesis.Container {
	if n.container != nil {
		return n.container
	}
	for _, p := range n.all {
		if a := p.Agent(); a != nil {
			return a
		}
	}
	return nil
}

// Clock implements clock.Clocked.
func (n *processes) Clock() *clock.Control { return n.platform.powers.clock(n.name) }

// serverNode is a real server as a node.
type serverNode struct {
	*servers.Node
	member
	powers *powers
}

func (r *Real) newServerNode(n *servers.Node) node {
	s := serverNode{n, r.stage.member(n.Name()), r.powers}
	if read := n.TimeSource(); read != nil {
		return &clockedServer{s, read}
	}
	return s
}

// Name implements nemesis.Target.
func (s serverNode) Name() string { return s.name }

func (s serverNode) admits(kind nemesis.Kind) error {
	if kind.RestartsServers && servers.BuiltIn(s.Software()) {
		return nemesis.Unsuitable(s.name + " runs inside lockcheck: it has no separate process")
	}
	if s.Container() != nil && slices.Contains(kind.Needs, nemesis.Power) {
		return nemesis.Unsuitable(s.name + " runs in a container, where lockcheck cannot follow its files: use --runtime local")
	}
	if s.Container() == nil || !needsPatches(kind) {
		return nil
	}
	if err := s.powers.containers.Patched(); err != nil {
		return fmt.Errorf("the container of %s gets no clock and disk of its own: %w", s.name, err)
	}
	return nil
}

// Container implements nemesis.Contained.
func (s serverNode) Container() nemesis.Container {
	if c := s.Node.Container(); c != nil {
		return c
	}
	return nil
}

// Clock implements clock.Clocked.
func (s serverNode) Clock() *clock.Control { return s.powers.clock(s.Name()) }

// Disk implements disk.Disked.
func (s serverNode) Disk() *disk.Control { return s.powers.disk(s.Name()) }

// clockedServer is a server whose clock can be read. Use it as a pointer: faults compare
// their targets, and a struct with a function cannot be compared.
type clockedServer struct {
	serverNode
	read func(context.Context) (time.Time, error)
}

// ReadClock implements clock.Reader.
func (s *clockedServer) ReadClock(ctx context.Context) (time.Time, error) { return s.read(ctx) }
