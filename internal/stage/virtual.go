package stage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/virtual"
	"github.com/lockcheck/lockcheck/internal/virtual/memnet"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
)

// Serve is the client's side of the protocol. It connects to servers with dial, and returns at
// the end of the input.
type Serve func(ctx context.Context, in io.Reader, out io.Writer, dial client.Dialer) error

// Virtual is the platform of goroutines on a network in memory, with the same proxies as in real
// time. It serves one run, which must take place in a bubble.
type Virtual struct {
	Serve Serve  // nil means the backend's own client
	Seed  int64  // of the delays of messages and tries
	Dir   string // parent of a temporary folder for the servers' files; most software needs none

	stage    *Stage
	began    time.Time
	net      *memnet.Net
	network  network
	machines []*machine
	clients  []*goroutines
	killed   atomic.Bool
}

// Killed reports whether a fault has killed a client node. That may leave goroutines behind, which
// would have ended with a process.
func (v *Virtual) Killed() bool { return v.killed.Load() }

// durableEvent says that all servers continue after a restart as if they had never stopped.
const durableEvent = "durable"

// Durable reports whether the servers of a run are known to lose nothing in a restart.
func Durable(h *history.History) bool {
	return slices.ContainsFunc(h.Other, func(e history.Event) bool { return e.Process == history.Harness && e.F == durableEvent })
}

// loopback is the address of every node on the in-memory network. Only the ports differ.
const loopback = "127.0.0.1:0"

func (*Virtual) realTime() bool { return false }

func (v *Virtual) open(_ context.Context, s *Stage) (_ *network, err error) {
	v.stage, v.began, v.net = s, time.Now(), memnet.New()
	if v.network.mesh, err = proxy.NewMeshOn(v.net); err != nil {
		return nil, err
	}
	return &v.network, nil
}

func (v *Virtual) startServers(context.Context) (started []server, err error) {
	for _, s := range v.stage.Needed {
		software, err := virtual.Find(s.Software)
		if err != nil {
			return nil, fmt.Errorf("%s runs only in real time: %w", s.Software, err)
		}
		m := v.newMachine(s, software)
		v.machines = append(v.machines, m)
		if err := m.start(); err != nil {
			return nil, err
		}
		v.stage.report.Versions[s.Software] = software.Version
		endpoint := backends.Endpoint{Name: s.Name, Software: s.Software, URL: software.Scheme + "://" + m.addr}
		started = append(started, server{Endpoint: endpoint, node: m, role: m.Role})
	}
	v.network.mesh.Examine(v.delay)
	return started, nil
}

// delay makes each request take up to a millisecond, so that requests of others can arrive
// between two requests of a client. The same seed gives the same delays, so that requests arrive
// in the same order in every run.
func (v *Virtual) delay(m proxy.Message) proxy.Treatment {
	if !m.Up {
		return proxy.Treatment{}
	}
	source := slices.IndexFunc(v.stage.Scenario.Clients, func(who string) bool { return v.stage.NodeOf(who) == m.Source })
	rng := rand.New(rand.NewPCG(uint64(v.Seed)+uint64(time.Since(v.began)), uint64(source)))
	return proxy.Treatment{Delay: time.Duration(rng.Int64N(int64(time.Millisecond)))}
}

// pauses returns the pauses between the tries of a client that cannot wait for a lock. They
// are longer than in real time, because simulating a try takes more time than simulating a
// pause. The same seed gives the same pauses.
func (v *Virtual) pauses(client string) func() time.Duration {
	rng := rand.New(rand.NewPCG(uint64(v.Seed), uint64(slices.Index(v.stage.Scenario.Clients, client))))
	mean := int64(v.stage.Lease / 12)
	return func() time.Duration { return time.Duration(mean/2 + rng.Int64N(mean+1)) }
}

// addrOf returns the address of a server.
func (v *Virtual) addrOf(server string) string {
	for _, m := range v.machines {
		if m.name == server {
			return m.addr
		}
	}
	return ""
}

// disks returns the folder for the servers' files.
func (v *Virtual) disks() string { return filepath.Join(v.Dir, "disks-"+v.stage.id) }

func (v *Virtual) listen() (net.Listener, error) { return v.net.Listen(loopback) }

func (v *Virtual) newClientNode(m member) clientNode {
	n := &goroutines{member: m, platform: v, host: v.net.NewHost()}
	n.running, n.stop = context.WithCancel(context.Background())
	v.clients = append(v.clients, n)
	return n
}

func (v *Virtual) watch(context.Context) error {
	if !slices.ContainsFunc(v.machines, func(m *machine) bool { return !m.durable() }) {
		record.Note(v.stage.Events, history.Event{F: durableEvent})
	}
	return nil
}

// countServers does nothing: simulated servers have no counters.
func (*Virtual) countServers(context.Context) {}

// settle lets clients finish what a fault has delayed. Closing them earlier may stop virtual time,
// because client libraries hold mutexes meanwhile.
func (v *Virtual) settle() error {
	time.Sleep(MessageFaultDuration(v.stage.Lease))
	return nil
}

func (v *Virtual) endClients(ctx context.Context) {
	for _, n := range v.clients {
		n.end()
		for _, ended := range n.ended {
			select {
			case <-ended:
			case <-ctx.Done(): // bubble.Run returns an error that shows where the client waits
			}
		}
	}
}

func (v *Virtual) close() error {
	var errs []error
	for _, m := range v.machines {
		errs = append(errs, m.end())
	}
	return errors.Join(append(errs, v.network.close(), os.RemoveAll(v.disks()))...)
}
