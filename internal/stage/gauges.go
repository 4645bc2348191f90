package stage

import (
	"context"

	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/internal/wire"
	"github.com/lockcheck/lockcheck/nemesis"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
)

// This file measures clients and servers during a story.

// Measures reports whether the client reports its own threads and memory.
func (a *Client) Measures() bool { return a.hello.Measures }

// Sample measures the process of a client, which must have no open request. last ends an experiment.
func (s *Stage) Sample(ctx context.Context, who string, last bool) (sample record.Sample, err error) {
	node := s.NodeOf(who)
	if a := s.Client(who); a.Measures() {
		own, err := a.Measure(ctx, last)
		if err != nil {
			return sample, err
		}
		sample.Threads = own.Threads
		sample.Memory = own.Memory
	}
	sample.Threads = max(sample.Threads, guard.Threads(s.pidsOf(who)))
	if s.net.mesh == nil {
		return sample, nil
	}
	for _, server := range s.endpoints {
		stats, _ := s.net.mesh.Stats(proxy.Link{Source: node, Target: server.Name}) // a missing link has no connection
		sample.Connections += stats.Open
	}
	return sample, nil
}

// WaitsForTimeOfDay reports whether a thread of a client sleeps until a time of the wall clock.
func (s *Stage) WaitsForTimeOfDay(who string) bool { return guard.WaitsForTimeOfDay(s.pidsOf(who)) }

// pidsOf returns those processes of a client's node that are visible here.
func (s *Stage) pidsOf(who string) (pids []int) {
	if n, ok := s.nodes[s.NodeOf(who)].(nemesis.Processes); ok {
		pids, _ = n.PIDs()
	}
	return pids
}

// Overhear is [wire.Wire.Overhear]. It returns nil if no traffic passes proxies. The scenario must have moves.
func (s *Stage) Overhear(who string, hear func(wire.Heard)) (stop func()) {
	if s.messages == nil {
		return nil
	}
	return s.messages.wire.Overhear(who, hear)
}

// Entries returns the keys whose names contain a text, from all servers that this run has started and can list.
// It leaves out a server that does not answer.
func (s *Stage) Entries(ctx context.Context, part string) (all []servers.Entry) {
	for _, started := range s.started {
		n, ok := started.node.(interface{ Program() servers.Program })
		if !ok {
			continue
		}
		if lister, ok := n.Program().(servers.Lister); ok {
			some, _ := lister.Entries(ctx, part)
			all = append(all, some...)
		}
	}
	return all
}
