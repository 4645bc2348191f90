package stage

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/backends/resource"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/address"
	"github.com/lockcheck/lockcheck/nemesis"
	"github.com/lockcheck/lockcheck/scenarios"
)

// startServers starts the needed servers, and adds the given ones.
func (s *Stage) startServers(ctx context.Context) (err error) {
	if s.started, err = s.platform.startServers(ctx); err != nil {
		s.report.NoServers = true
		return err
	}
	for _, n := range s.started {
		s.nodes[n.Name] = n.node
		if n.Name != ResourceServer {
			s.endpoints = append(s.endpoints, n.Endpoint)
		}
	}
	for _, e := range s.Given {
		s.nodes[e.Name] = s.member(e.Name)
		s.report.Versions[e.Name] = "not started by this run, at " + backends.RedactURL(e.URL)
		if u, err := address.Parse(e.URL); err == nil && !slices.ContainsFunc(u.Hosts, address.Host.IsSocket) {
			e.Origin = strings.Join(u.Addresses(), ",")
		}
		s.endpoints = append(s.endpoints, e)
	}
	if prefix := s.lockPrefix(); prefix != "" {
		record.Remark(s.Events, "this run did not start the servers, so faults hit only clients and their links; on the servers, the names of locks begin with "+prefix)
	}
	return nil
}

// Servers returns the names of the lock's servers.
func (s *Stage) Servers() []string {
	names := make([]string, len(s.endpoints))
	for i, e := range s.endpoints {
		names[i] = e.Name
	}
	return names
}

// Endpoints returns the lock's servers, as this process reaches them.
func (s *Stage) Endpoints() []backends.Endpoint { return s.endpoints }

// CountServers records the counters of the servers, if there are any and figures need them.
func (s *Stage) CountServers(ctx context.Context) {
	if slices.ContainsFunc(s.Scenario.Measures(s.Backend.Name, s.Resource), verdict.NeedsCounts) {
		s.platform.countServers(ctx)
	}
}

// serverDied ends the run, unless a fault on that server may be the reason. In that case
// the run continues, to show what happens to the lock.
func (s *Stage) serverDied(name string, cause error) {
	if s.faults.mayBeHit(name) {
		record.Remark(s.Events, cause.Error())
		return
	}
	s.dead.Store(true)
	s.abort(cause)
}

// lockPrefix returns a prefix that keeps the run's locks apart from others on servers that
// this run did not start. It is "" on the run's own servers.
func (s *Stage) lockPrefix() string {
	if len(s.Given) == 0 {
		return ""
	}
	return "lockcheck-" + s.id[:8] + "-"
}

// openResource opens the resource, in the run's database if there is one.
func (s *Stage) openResource(ctx context.Context) (err error) {
	kind, err := resource.Find(s.Resource)
	if err != nil {
		return err
	}
	o := resource.Options{Recorder: s.Events}
	if o.Listener, err = s.platform.listen(); err != nil {
		return err
	}
	for _, n := range s.started {
		switch kind.Software {
		case "": // the resource needs no server
		case n.Software:
			o.DSN = n.URL
		case n.standbyOf:
			o.Standbys = append(o.Standbys, n.URL)
		}
	}
	if len(o.Standbys) == 0 && o.DSN != "" && restartsServers(s.Faults) {
		o.Standbys = []string{o.DSN} // the resource reconnects to the same server after a restart
	}
	s.resource, err = resource.Open(ctx, s.Resource, o)
	return err
}

// restartsServers reports whether any of the faults may restart servers.
func restartsServers(faults []scenarios.FaultUse) bool {
	return slices.ContainsFunc(faults, func(f scenarios.FaultUse) bool {
		k, err := nemesis.Find(f.Fault)
		return err == nil && k.RestartsServers
	})
}

// leaderTimeout limits how long a server may take to report its role. A frozen server never
// answers.
const leaderTimeout = 300 * time.Millisecond

// Leader returns a server that reports that it is the leader or the primary. It skips the
// servers in except, and those that do not answer.
func (s *Stage) Leader(ctx context.Context, except ...string) (string, error) {
	errs := []error{errors.New("no server reports that it is the leader")}
	for _, n := range s.started {
		if n.Name == ResourceServer || slices.Contains(except, n.Name) {
			continue
		}
		ctx, cancel := context.WithTimeout(ctx, leaderTimeout)
		role, err := n.role(ctx)
		cancel()
		if err == nil && role == servers.Primary {
			return n.Name, nil
		}
		errs = append(errs, err)
	}
	return "", errors.Join(errs...)
}
