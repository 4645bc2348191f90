package run

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/internal/virtual"
	"github.com/lockcheck/lockcheck/internal/virtual/bubble"
	"github.com/lockcheck/lockcheck/nemesis"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// CheckVirtual returns an error if a scenario cannot run in virtual time.
func CheckVirtual(sc *scenarios.Scenario, spec Spec) error {
	if len(spec.Client) > 0 || len(spec.Servers) > 0 || spec.Runtime == DockerRuntime {
		return errors.New("external clients and servers run only in real time")
	}
	for _, s := range neededServers(sc, Options{Spec: spec}) {
		if _, err := virtual.Find(s.Software); err != nil {
			return fmt.Errorf("%s runs only in real time", s.Software)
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

// Virtual returns the spec for runs in virtual time. A cluster with a leader has one member
// there: clients see no difference, and it is faster.
func (s Spec) Virtual() Spec {
	s.Runtime = VirtualRuntime
	if s.OneService() {
		s.Nodes = 1
	}
	return s
}

// OneService reports whether the lock's servers have a leader, so that clients see them as one.
func (s Spec) OneService() bool {
	if s.Backend.Servers == nil || len(s.Servers) > 0 {
		return false
	}
	return slices.ContainsFunc(s.Backend.Servers(backends.Options{Nodes: s.Nodes, TTL: s.TTL}), func(server backends.Server) bool {
		software, _ := servers.Lookup(server.Software) // unknown software has no leader
		// A Redis Cluster promotes replicas too, but its servers have different keys, and it cannot have one node.
		return software.Leads || software.Promotes && slices.Contains(s.Backend.Nodes, 1)
	})
}

// VirtualLease is the shortest lease in virtual time, unless the user asks for another one.
// The checker allows clients a second until they take a free lock, and the time that clients
// wait depends on the lease. It is not a whole number of seconds, because some locks round
// leases.
const VirtualLease = 1500 * time.Millisecond

// playVirtual is Play in virtual time. It returns a [virtual.Lack] in place of a
// verdict, even if the clients have ignored the server's error.
func playVirtual(sc *scenarios.Scenario, o Options) (*Played, error) {
	o.Spec = o.Virtual()
	o.TTL = cmp.Or(o.TTL, max(sc.TTL.Of(0), VirtualLease))
	r, text := describe(sc, o), &buffer{}
	platform := &stage.Virtual{Serve: o.Serve, Seed: o.Seed, Dir: o.Out}
	err := errors.New("the run has not ended")
	left := bubble.Run(func() {
		r.begin(history.NewRecorder(text))
		err = r.play(context.Background(), platform) // a context from outside the bubble would stop its time
	})
	if errors.Is(left, bubble.ErrStopped) || errors.As(left, new(virtual.Lack)) {
		return nil, left
	}
	if platform.Killed() && errors.Is(left, bubble.ErrLeft) {
		left = nil
	}
	if err != nil {
		return nil, errors.Join(left, err)
	}
	played, err := r.judge(text.Bytes())
	if err == nil && left != nil && played.Status != reports.Violation { // a violation matters more than goroutines that do not end
		return nil, left
	}
	return played, err
}

// buffer is a history in memory.
type buffer struct{ bytes.Buffer }

func (*buffer) Close() error { return nil }
