package stage

import (
	"context"
	"errors"
	"net"
	"os"

	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/hooks"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/nemesis"
)

// Real is the platform of processes and containers, in real time. It serves one run.
type Real struct {
	Dir         string            // for the logs and the servers' files
	Client      []string          // command line of the clients; nil means the backend's own client
	ClientImage string            // image from which each client runs as a container, or ""
	Containers  bool              // servers are containers
	Versions    map[string]string // of their images, by software
	Bin         map[string]string // paths of server programs, by software
	Cache       *servers.Cache    // may be nil
	Network     string            // ProxyNetwork, NetnsNetwork, or "" for the one that the faults need
	Lines       *hooks.Lines      // says what to hook in the clients, and collects the result; nil means no hooks
	Host        *Host             // runs the needed servers, which no fault may hit; nil means that the run starts them

	stage    *Stage
	powers   *powers
	local    *servers.Local
	servers  []*servers.Node
	observer *observer // nil for none
	watchdog *watchdog

	leaveHost func() bool // nil unless the run is a guest
}

func (*Real) realTime() bool { return true }

func (r *Real) open(ctx context.Context, s *Stage) (_ *network, err error) {
	r.stage = s
	if r.powers, err = newPowers(ctx, s.Config, r); err != nil {
		return nil, err
	}
	return &r.powers.network, nil
}

func (r *Real) startServers(ctx context.Context) (started []server, err error) {
	if len(r.stage.Needed) == 0 {
		return nil, nil
	}
	if r.Host != nil {
		return r.visit(ctx)
	}
	r.local, err = servers.NewLocal(r.powers.serverOptions(servers.Options{
		Dir: r.Dir, Bin: r.Bin, Cache: r.Cache, Containers: r.powers.containers, Died: r.stage.serverDied,
		Patient: r.stage.hasPatientServers(),
		OpenLog: func(path string) (*os.File, func(), error) { return client.OpenLog(path, r.stage.Secrets) },
	}))
	if err != nil {
		return nil, err
	}
	r.powers.dataDir = r.local.DataDir()
	if r.servers, err = r.local.Start(ctx, r.stage.Needed); err != nil {
		return nil, err
	}
	versions := r.stage.report.Versions
	for _, n := range r.servers {
		version := n.Version()
		if _, own := n.Program().(servers.Described); own { // its version is its command
			version = r.stage.Secrets.HideScript(version)
		}
		versions[n.Product()] = version
		if n.Container() != nil {
			if versions["image "+n.Software()], err = n.Image(ctx); err != nil {
				return nil, err
			}
		}
		endpoint, err := r.powers.endpoint(n)
		if err != nil {
			return nil, err
		}
		started = append(started, server{endpoint, r.newServerNode(n), n.StandbyOf(), n.Role})
	}
	r.stage.replication = replicationOf(r.servers)
	return started, r.calmMonitors(ctx)
}

func (*Real) listen() (net.Listener, error) { return nil, nil }

func (r *Real) newClientNode(m member) clientNode {
	return &processes{member: m, platform: r, links: map[string]*hooks.Link{}}
}

func (r *Real) watch(ctx context.Context) error {
	if err := r.startObserver(ctx); err != nil {
		return err
	}
	r.powers.writeBack()
	r.watchdog = startWatchdog(r.stage.Lease)
	return nil
}

func (r *Real) settle() error {
	if r.watchdog != nil {
		r.watchdog.end().report(r.stage.Events)
		r.watchdog = nil
	}
	return r.observer.stop()
}

func (r *Real) endClients(context.Context) {
	if len(r.Client) > 0 {
		// An external client may have started processes outside its process group.
		guard.EndStrays(clientVariable + "=" + r.stage.id)
	}
}

func (r *Real) close() error {
	var errs []error
	if r.leaveHost != nil {
		r.leaveHost()
	}
	if r.local != nil {
		errs = append(errs, r.local.Close())
	}
	if r.powers != nil {
		errs = append(errs, r.powers.close())
	}
	return errors.Join(errs...)
}

// Site describes the clients and servers on which faults can be tried, while the stage runs.
func (r *Real) Site(ctx context.Context) nemesis.Site {
	s := nemesis.Site{
		Client: r.stage.Scenario.Clients[0], Servers: r.stage.Servers(), Replicas: r.replicas(ctx),
	}
	sampled := map[string]bool{} // software of which a server was already chosen
	for _, n := range r.servers {
		if !sampled[n.Software()] {
			sampled[n.Software()] = true
			s.Samples = append(s.Samples, n.Name())
		}
		s.Elects = s.Elects || n.Elects()
		s.HandsOver = s.HandsOver || n.HandsOver()
	}
	return s
}

// replicas returns the servers that replicate the same data, or nil if there is no replica
// that could become the primary.
func (r *Real) replicas(ctx context.Context) []string {
	var all []string
	primaries := 0
	for _, n := range r.servers {
		role, err := n.Role(ctx)
		if err != nil {
			continue // servers of this software have no roles
		}
		all = append(all, n.Name())
		if role == servers.Primary {
			primaries++
		}
	}
	if len(all) < 2 || primaries > 1 {
		return nil
	}
	return all
}
