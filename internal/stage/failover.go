package stage

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/nemesis"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
)

// Replication says how the servers of a stage share their data. The zero value means that they cannot fail over.
type Replication struct {
	Members  []string `json:"members,omitempty"`  // the servers that can be the primary
	Streams  bool     `json:"streams,omitempty"`  // they are a pair whose replica may lag, and be promoted all the same
	Volatile bool     `json:"volatile,omitempty"` // the pair keeps nothing on disk
	Elects   bool     `json:"elects,omitempty"`   // the servers replace a dead primary by themselves
}

// replicationOf describes servers that the stage has started.
func replicationOf(all []*servers.Node) (r Replication) {
	r.Elects = slices.ContainsFunc(all, (*servers.Node).Elects)
	for _, n := range all {
		streamer, streams := n.Program().(servers.Streamer)
		_, replicated := n.Program().(servers.Replicated)
		switch {
		case streams && streamer.Source() != "":
			r.Members = []string{streamer.Source(), n.Name()}
			r.Streams = true
			r.Volatile = !streamer.Persists()
			return r
		case replicated && n.Elects():
			r.Members = append(r.Members, n.Name())
		}
	}
	if len(r.Members) < 3 { // fewer have no majority without their leader
		return Replication{}
	}
	return r
}

// Replication describes the servers.
func (s *Stage) Replication() Replication { return s.replication }

// realServer returns a server that the stage runs as a process or a container.
func (s *Stage) realServer(name string) (*servers.Node, error) {
	if r, ok := s.platform.(*Real); ok {
		for _, n := range r.servers {
			if n.Name() == name {
				return n, nil
			}
		}
	}
	return nil, fmt.Errorf("this run has not started a server named %q", name)
}

// primary is Leader, but waits for an election to end.
func (s *Stage) primary(ctx context.Context, except ...string) (*servers.Node, error) {
	var name string
	err := servers.Await(ctx, func(ctx context.Context) (err error) {
		name, err = s.Leader(ctx, except...)
		return err
	})
	if err != nil {
		return nil, err
	}
	return s.realServer(name)
}

// AwaitReplica returns when the replica of a primary has all that was written so far.
func (s *Stage) AwaitReplica(ctx context.Context, primary string) error {
	n, err := s.realServer(primary)
	if err != nil {
		return err
	}
	return n.AwaitReplica(ctx)
}

// catchUp is AwaitReplica for the present primary. It does nothing for servers that agree by majority.
func (s *Stage) catchUp(ctx context.Context) error {
	n, err := s.primary(ctx)
	if err != nil || !s.replication.Streams {
		return err
	}
	return n.AwaitReplica(ctx)
}

// Lag lets the replica catch up, and then holds back all further writes from it. It needs Replication.Streams.
func (s *Stage) Lag(ctx context.Context) (*Fault, error) {
	pair := s.replication.Members
	f, targets, err := s.newFault("partition", map[string]string{"peers": strings.Join(pair, ",")}, pair, Lags)
	if err != nil {
		return nil, err
	}
	f.Fault = lag{f.Fault, s}
	return s.inject(ctx, f, targets...)
}

// lag is a partition that begins only after the replica has caught up.
type lag struct {
	nemesis.Fault
	stage *Stage
}

// Inject implements nemesis.Fault.
func (l lag) Inject(ctx context.Context, targets []nemesis.Target) (nemesis.Proof, error) {
	if err := l.stage.catchUp(ctx); err != nil {
		return "", err
	}
	return l.Fault.Inject(ctx, targets)
}

// Failover says how a primary is replaced.
type Failover struct {
	Planned bool // otherwise the primary crashes
	Lagging bool // a Lag is in effect; otherwise the replica catches up first
}

// FailOver replaces the primary, and returns when clients can find the new one. The servers must have replicas.
// Heal any Lag before this fault: healing a failover waits until the old primary has caught up as a replica.
func (s *Stage) FailOver(ctx context.Context, o Failover) (*Fault, error) {
	how := "promote"
	if o.Planned {
		how = "planned"
	} else if s.replication.Elects {
		how = "elect"
	}
	f, targets, err := s.newFault("failover", map[string]string{"how": how}, s.replication.Members)
	if err != nil {
		return nil, err
	}
	if s.replication.Streams {
		f.marks = []Mark{Forgets}
	}
	f.Fault = failover{f.Fault, o, s}
	return s.inject(ctx, f, targets...)
}

// failover is the fault of that name, with all that an operator or a managed service does around it.
type failover struct {
	nemesis.Fault
	Failover
	stage *Stage
}

// Inject implements nemesis.Fault.
func (f failover) Inject(ctx context.Context, targets []nemesis.Target) (_ nemesis.Proof, err error) {
	s := f.stage
	old, err := s.primary(ctx)
	if err == nil && !f.Lagging {
		err = s.catchUp(ctx)
	}
	if err != nil {
		return "", err
	}
	local := s.platform.(*Real).local
	if err := local.SetAlert(ctx, !f.Planned); err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, local.SetAlert(ctx, false)) }()
	proof, err := f.Fault.Inject(ctx, targets)
	if err != nil {
		return proof, err
	}
	next, err := s.primary(ctx, old.Name())
	if err != nil {
		return proof, err
	}
	if s.replication.Elects {
		return proof, next.AwaitKnown(ctx)
	}
	return proof, s.redirectClients(next, old)
}

// Heal implements nemesis.Fault.
func (f failover) Heal(ctx context.Context) (nemesis.Proof, error) {
	proof, err := f.Fault.Heal(ctx)
	if err != nil {
		return proof, err
	}
	return proof, f.stage.catchUp(ctx)
}

// redirectClients lets the first address of a pair lead to the primary, and the second to the replica, as the
// endpoints of a managed database do. Nobody else would tell the clients of such a pair where the primary is.
func (s *Stage) redirectClients(primary, replica *servers.Node) error {
	var errs []error
	for i, n := range []*servers.Node{primary, replica} {
		u, err := url.Parse(n.Endpoint().URL)
		if err != nil {
			return err
		}
		for _, who := range s.Scenario.Clients {
			link := proxy.Link{Source: s.NodeOf(who), Target: s.replication.Members[i]}
			errs = append(errs, s.net.mesh.Redirect(link, u.Host))
		}
	}
	return errors.Join(errs...)
}
