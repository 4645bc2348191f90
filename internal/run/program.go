package run

import (
	"slices"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/stage"
)

// ForProgram returns the spec with a whole program in place of clients. c must be valid.
func (s Spec) ForProgram(c *program.Config) (_ Spec, err error) {
	s.Program, s.Server, s.Resource, s.TTL = c, c.Server, worklog.Resource, c.TTL
	if c.Contained() {
		s.Runtime = DockerRuntime
	}
	for _, kind := range c.Accept {
		s.Accepted = append(s.Accepted, checker.Harm{Kind: kind})
	}
	s.Backend, s.Nodes, err = c.Lock()
	return s, err
}

// programServers returns the servers that the stage starts for a program. Its player starts those of a compose file.
func programServers(s Spec) []backends.Server {
	if s.Program.Contained() {
		return nil
	}
	return slices.Concat(s.Program.Servers())
}

// programConfig is config for a whole program.
func (r *journal) programConfig() stage.Config {
	o := r.options
	needed := programServers(o.Spec)
	return stage.Config{
		Scenario: r.scenario, Faults: o.Player.Faults(r.scenario), Seed: o.Seed, Dir: r.summary.Dir, Backend: o.Backend, Needed: needed, Lease: o.TTL,
		Program: true, ExternalClient: true, Serverless: len(needed) == 0, Events: r.events, Secrets: r.secrets,
	}
}
