package run

import (
	"bytes"
	"cmp"
	"context"
	crand "crypto/rand"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/backends/resource"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/memnet"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/virtual"
	"github.com/lockcheck/lockcheck/internal/virtual/bubble"
	"github.com/lockcheck/lockcheck/nemesis"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// VirtualRuntime is the runtime of runs in virtual time.
const VirtualRuntime = "virtual"

// Simulation says how to run scenarios in virtual time.
type Simulation struct {
	Options
	// Serve is the client's side of the protocol. It connects to servers with dial, and
	// returns at the end of the input. Nil means the backend's own client.
	Serve func(ctx context.Context, in io.Reader, out io.Writer, dial client.Dialer) error
}

// CheckVirtual returns an error if a scenario cannot run in virtual time.
func CheckVirtual(sc *scenarios.Scenario, spec Spec) error {
	if len(spec.Client) > 0 || len(spec.Servers) > 0 || cmp.Or(spec.Runtime, LocalRuntime) != LocalRuntime {
		return errors.New("external clients and servers run only in real time")
	}
	for _, s := range neededServers(sc, Options{Spec: spec}) {
		if _, err := virtual.Find(s.Software); err != nil {
			return fmt.Errorf("%s runs only in real time: %w", s.Software, err)
		}
	}
	for _, f := range sc.Faults() {
		kind, err := nemesis.Find(f.Fault)
		if err != nil || !kind.Virtual {
			return fmt.Errorf("fault %s exists only in real time", f.Fault)
		}
		onClient := func(target string) bool { return onClients(target, sc.Clients) }
		if !f.AtMessage && slices.Contains(kind.Needs, nemesis.Clock) && slices.ContainsFunc(f.On, onClient) {
			return fmt.Errorf("fault %s hits clients only in real time: in virtual time, they all read the same clock", f.Fault)
		}
	}
	return nil
}

// Virtual returns the spec for runs in virtual time, and for real runs that repeat them. A
// cluster with a leader has one member there: clients see no difference, and it is faster.
func (s Spec) Virtual() Spec {
	if topologyOf(s).Leader {
		s.Nodes = 1
	}
	return s
}

// shortestLease is the shortest lease in virtual time, unless the user asks for another one.
// The checker allows clients a second until they take a free lock, and the time that clients
// wait depends on the lease. It is not a whole number of seconds, because some locks round
// leases.
const shortestLease = 1500 * time.Millisecond

// outcome is the result of a simulation.
type outcome struct {
	*record
	*reports.Run
	history  []byte
	messages []scenarios.Message
	durable  bool // all servers continue after a restart as if they had never stopped
}

// run runs a scenario once. Servers, resource and clients are goroutines of this process. It
// writes no files.
func (s *Simulation) run(sc *scenarios.Scenario) (result outcome, err error) {
	o := s.Options
	o.Spec, o.Runtime = s.Spec.Virtual(), VirtualRuntime
	o.TTL = cmp.Or(o.TTL, max(sc.TTL.Of(0), shortestLease))
	r := describe(sc, o)
	text := &buffer{}
	err = errors.New("the run has not ended")
	killed := false
	ended := bubble.Run(func() {
		r.started = time.Now()
		r.begin(history.NewRecorder(text))
		w := &world{record: r, simulation: s, goroutines: map[string]*goroutine{}, disks: filepath.Join(o.Out, "disks-"+crand.Text())}
		w.faults.recorder, w.faults.target, w.faults.virtual = r.events, w.target, true
		ctx, cancel := context.WithCancel(context.Background())
		defer cancel()
		failure := w.start(ctx)
		if failure == nil {
			failure = r.play(ctx, w, w.messages)
		}
		result.durable = !slices.ContainsFunc(w.machines, func(m *machine) bool { return !m.durable() })
		failure = errors.Join(failure, w.end(ctx))
		for _, c := range w.goroutines {
			killed = killed || c.killed.Load()
		}
		if w.messages != nil {
			result.messages = w.messages.seen()
		}
		err = r.finish(ctx, failure)
	})
	if errors.Is(ended, bubble.ErrStopped) {
		return outcome{}, ended
	}
	if killed && errors.Is(ended, bubble.ErrLeft) {
		ended = nil
	}
	if err != nil {
		return result, errors.Join(ended, err)
	}
	result.record, result.Run, result.history = r, &r.summary, text.Bytes()
	h, err := history.Decode(bytes.NewReader(result.history), history.ReadOptions{Name: historyFile, Size: int64(text.Len())})
	if err != nil {
		return result, err
	}
	checkHistory(result.Run, h, CheckOptions{Gate: o.Gate})
	if result.Status == reports.Violation {
		return result, nil // a violation matters more than goroutines that do not end
	}
	return result, ended
}

// keep writes the run's folder.
func (o outcome) keep() (*reports.Run, error) {
	if err := o.makeFolder(); err != nil {
		return nil, err
	}
	if err := os.WriteFile(filepath.Join(o.Dir, historyFile), o.history, 0o600); err != nil {
		return nil, fmt.Errorf("write: %w", err)
	}
	return conclude(o.Run, o.options.Gate)
}

// buffer is a history in memory.
type buffer struct{ bytes.Buffer }

func (*buffer) Close() error { return nil }

// world is the environment of a run in virtual time: an in-memory network with the same
// proxies as in real time.
type world struct {
	*record
	faults
	simulation *Simulation
	net        *memnet.Net
	messages   *messages
	machines   []*machine
	disks      string // folder for the files of the machines; most software needs none
	resource   *resource.Resource
	goroutines map[string]*goroutine // the clients, by name
}

// loopback is the address of every node on the in-memory network. Only the ports differ.
const loopback = "127.0.0.1:0"

// start starts the servers, the resource and the clients. Even after an error, the caller
// must call end.
func (w *world) start(ctx context.Context) (err error) {
	w.net, w.powers = memnet.New(), &powers{}
	if w.powers.mesh, err = proxy.NewMeshOn(w.net); err != nil {
		return err
	}
	var endpoints []backends.Endpoint
	for _, s := range neededServers(w.scenario, w.options) {
		software, err := virtual.Find(s.Software)
		if err != nil {
			return fmt.Errorf("%s runs only in real time: %w", s.Software, err)
		}
		m := w.newMachine(s, software)
		w.machines = append(w.machines, m)
		if err := m.start(); err != nil {
			return err
		}
		w.servers = append(w.servers, s.Name)
		w.summary.Versions[s.Software] = software.Version
		endpoints = append(endpoints, backends.Endpoint{Name: s.Name, Software: s.Software, URL: software.Scheme + "://" + m.addr})
	}
	w.messages = watchMessages(w.record, &w.faults)
	w.powers.mesh.Examine(w.examine)
	l, err := w.net.Listen(loopback)
	if err != nil {
		return err
	}
	if w.resource, err = resource.Open(ctx, w.options.Resource, resource.Options{Recorder: w.events, Listener: l}); err != nil {
		return err
	}
	for _, name := range w.scenario.Clients {
		if err := w.startClient(ctx, name, endpoints); err != nil {
			return err
		}
	}
	w.noteCapabilities()
	return nil
}

// goroutine is a client that runs in this process. It is also a target of faults.
type goroutine struct {
	participant
	connected
	host  *memnet.Host
	stop  context.CancelFunc
	ended chan struct{} // closed when the client has ended
	// killed means that the client may leave goroutines behind. In a process, they would end
	// with it.
	killed atomic.Bool
}

// startClient starts and connects a client. The run talks to the client over the in-memory
// network, so a frozen client does not answer.
func (w *world) startClient(ctx context.Context, name string, endpoints []backends.Endpoint) error {
	l, err := w.net.Listen(loopback)
	if err != nil {
		return err
	}
	defer l.Close()
	c := &goroutine{participant: participant{faults: &w.faults}, connected: connected{w.powers}, host: w.net.NewHost(), ended: make(chan struct{})}
	far, err := c.host.Dial(ctx, "tcp", l.Addr().String())
	if err != nil {
		return err
	}
	near, err := l.Accept()
	if err != nil {
		return err
	}
	running, stop := context.WithCancel(backends.WithPauses(context.WithoutCancel(ctx), w.pauses(name)))
	c.stop = stop
	serve := w.simulation.Serve
	if serve == nil {
		serve = func(ctx context.Context, in io.Reader, out io.Writer, dial client.Dialer) error {
			return client.Serve(ctx, in, out, w.options.Backend, dial)
		}
	}
	go func() {
		defer close(c.ended)
		defer far.Close()
		_ = serve(running, far, far, c.host.Dial) // the conversation reports what went wrong
	}()
	c.Conversation = client.Converse(client.Options{Name: name, Recorder: w.events}, near)
	w.goroutines[name] = c
	w.clients = append(w.clients, &c.participant)

	o := client.OpenOptions{TTL: w.options.TTL}
	if o.Servers, err = w.powers.routeAll(name, endpoints); err != nil {
		return err
	}
	address, err := w.powers.route(name, resourceNode, string(w.resource.At))
	if err != nil {
		return err
	}
	c.resource = resource.At(address)
	ctx, cancel := context.WithTimeout(ctx, openTimeout)
	defer cancel()
	c.hello, err = c.Open(ctx, o)
	return err
}

// examine decides what happens to a message. Each request takes up to a millisecond, so that
// requests of others can arrive between two requests of a client. The same seed gives the same
// delays, so that requests arrive in the same order in every run.
func (w *world) examine(p proxy.Message) proxy.Treatment {
	t := w.messages.examine(p)
	if p.Up {
		seed := uint64(w.options.Seed) + uint64(time.Since(w.started))
		rng := rand.New(rand.NewPCG(seed, uint64(slices.Index(w.scenario.Clients, p.Source))))
		t.Delay += time.Duration(rng.Int64N(int64(time.Millisecond)))
	}
	return t
}

// pauses returns the pauses between the tries of a client that cannot wait for a lock. They
// are longer than in real time, because simulating a try takes more time than simulating a
// pause. The same seed gives the same pauses.
func (w *world) pauses(client string) func() time.Duration {
	rng := rand.New(rand.NewPCG(uint64(w.options.Seed), uint64(slices.Index(w.scenario.Clients, client))))
	mean := int64(w.options.TTL / 12)
	return func() time.Duration { return time.Duration(mean/2 + rng.Int64N(mean+1)) }
}

// end heals the remaining faults and ends everything.
func (w *world) end(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), teardownTimeout)
	defer cancel()
	errs := []error{w.healAll(ctx)}
	// Closing a client that still waits for a delayed message may stop virtual time, because
	// client libraries hold mutexes meanwhile.
	time.Sleep(messageFaultDuration(w.options.TTL))
	errs = append(errs, w.closeClients(ctx, closeTimeout))
	for _, c := range w.goroutines {
		c.host.Kill()
		c.stop()
		select {
		case <-c.ended:
		case <-ctx.Done(): // bubble.Run returns an error that shows where the client waits
		}
	}
	if w.resource != nil {
		errs = append(errs, w.resource.Sync(ctx), w.resource.Close())
	}
	for _, m := range w.machines {
		errs = append(errs, m.end())
	}
	errs = append(errs, w.powers.close(), os.RemoveAll(w.disks))
	return errors.Join(errs...)
}

func (w *world) target(_ nemesis.Kind, name string) (nemesis.Target, error) {
	if c, ok := w.goroutines[name]; ok {
		return c, nil
	}
	if name == resourceNode {
		return node{name, connected{w.powers}}, nil
	}
	if i := slices.IndexFunc(w.machines, func(m *machine) bool { return m.name == name }); i >= 0 {
		return w.machines[i], nil
	}
	return nil, fmt.Errorf("no client and no server is named %q here", name)
}

// addrOf returns the address of a server.
func (w *world) addrOf(server string) string {
	for _, m := range w.machines {
		if m.name == server {
			return m.addr
		}
	}
	return ""
}

// leader implements stage.
func (w *world) leader(ctx context.Context, except ...string) (string, error) {
	for _, m := range w.machines {
		if role, err := m.Role(ctx); err == nil && role == servers.Primary && !slices.Contains(except, m.name) {
			return m.name, nil
		}
	}
	return "", errors.New("no server reports that it is the primary")
}

// countServers implements stage. Simulated servers have no counters.
func (w *world) countServers(context.Context) {}

// Container implements nemesis.Contained.
func (c *goroutine) Container() nemesis.Container {
	return traffic{c.Name(), c.host, func(context.Context) error {
		c.killed.Store(true)
		c.host.Kill()
		c.stop()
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
