package run

import (
	"maps"
	"math"
	"slices"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/backends/resource"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/scenarios"
)

// config returns what takes part in the run.
func (r *journal) config() stage.Config {
	if r.options.Program != nil {
		return r.programConfig()
	}
	o, nodes := r.options, map[string]string{}
	maps.Copy(nodes, r.scenario.Nodes)
	maps.Copy(nodes, o.NodeOf)
	// A player that chooses its faults gets the means for all, so that a story runs the same way on a lane
	// and by itself.
	faults := r.scenario.Faults()
	if o.Player != nil && o.Player.Faults(r.scenario) != nil {
		faults = reachable(o.Player.Faults(r.scenario), o.Spec)
	}
	return stage.Config{
		Scenario: r.scenario, Faults: faults, Seed: o.Seed, Bound: boundOf(r.scenario, o),
		Backend: o.Backend, Needed: neededServers(r.scenario, o), Given: o.Servers, Resource: o.Resource, Lease: o.TTL, Nodes: nodes,
		ExternalClient: o.ExternalClient(), Serverless: Serverless(o.Spec), Outsiders: o.Outsiders,
		MessageLimit: r.messageLimit(), Events: r.events, Secrets: r.secrets,
	}
}

// mostMessages limits the messages in the history of a run that no search builds on.
const mostMessages = 1000

// messageLimit returns how many messages the history lists.
func (r *journal) messageLimit() int {
	switch {
	case r.options.NoMessages:
		return 0
	case r.options.Runtime == VirtualRuntime || r.scenario.SingleFaults:
		return math.MaxInt
	}
	return mostMessages
}

// realPlatform returns the platform for a run in real time. The run must have its folder.
func (r *journal) realPlatform() *stage.Real {
	o := r.options
	composed := o.Program != nil && o.Program.Contained() // its player has the containers
	platform := &stage.Real{
		Dir: r.summary.Dir, Client: o.Client, ClientImage: o.ClientImage, Containers: o.Runtime == DockerRuntime && !composed,
		Versions: o.Versions, Bin: o.Bin, Cache: o.Cache, Network: o.Network, Lines: o.Lines,
	}
	if o.Host != nil {
		platform.Host = o.Host.Host
	}
	return platform
}

// neededServers returns the backend's servers, plus one for the resource if it needs a
// database that the backend does not have.
func neededServers(sc *scenarios.Scenario, o Options) []backends.Server {
	var needed []backends.Server
	if o.Backend.Servers != nil && len(o.Servers) == 0 {
		// Clone it: the backend may return the same slice to the next run.
		needed = slices.Clone(o.Backend.Servers(backends.Options{Nodes: o.Nodes, TTL: o.TTL}))
	}
	for i, s := range needed {
		if len(sc.Settings) > 0 {
			needed[i].Options = map[string]string{}
			maps.Copy(needed[i].Options, s.Options)
			maps.Copy(needed[i].Options, sc.Settings)
		}
	}
	kind, err := resource.Find(o.Resource)
	if err != nil || kind.Software == "" {
		return needed // the stage reports an unknown kind
	}
	if slices.ContainsFunc(needed, func(s backends.Server) bool { return s.Software == kind.Software }) {
		return needed
	}
	return append(needed, backends.Server{Name: stage.ResourceServer, Software: kind.Software})
}

// tolerant returns the scenario for runs with a fault at any moment: each of its steps may fail.
func tolerant(sc *scenarios.Scenario) *scenarios.Scenario {
	changed := *sc
	changed.Steps = slices.Clone(sc.Steps)
	for i := range changed.Steps {
		changed.Steps[i].MayFail = true
	}
	return &changed
}
