package stage

import (
	"context"
	"slices"

	"github.com/lockcheck/lockcheck/nemesis"
)

// calmMonitors keeps the Sentinels from connecting the replica past its proxy. They would do so after
// about ten seconds, and a partition between the servers would then hold nothing back. Patient servers are calm already.
func (r *Real) calmMonitors(ctx context.Context) error {
	s := r.stage
	if r.powers.mesh == nil || s.hasPatientServers() {
		return nil
	}
	s.calmed.Store(true)
	return r.local.SetAlert(ctx, false)
}

// alertMonitors undoes calmMonitors before the first fault that may cause an election.
func (s *Stage) alertMonitors(ctx context.Context, f *Fault) error {
	if !s.calmed.Load() {
		return nil
	}
	hitsServer := slices.ContainsFunc(f.Targets, func(name string) bool { return slices.Contains(s.Servers(), name) })
	onlyLinks := slices.Contains(f.Kind.Needs, nemesis.Links) // Sentinels reach the primary without a proxy
	if !hitsServer || onlyLinks || !s.calmed.Swap(false) {
		return nil
	}
	return s.platform.(*Real).local.SetAlert(ctx, true)
}

// hasPatientServers reports whether the servers elect a new primary only during FailOver.
// That is true for the stories of a lock.
func (s *Stage) hasPatientServers() bool { return len(s.Scenario.Moves) > 0 && !s.Program }
