package execute

import (
	"context"
	"errors"
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// planOutage sets f.outage and marks the servers as tainted if the story has a restart or a failover.
func (f *faults) planOutage() {
	for _, fault := range []string{move.Restart, move.Failover} {
		if f.story.hasMove(fault) {
			f.outage = f.env.faults.Outage(fault)
			f.env.tainted = true
		}
	}
}

// prepareOutage lets the replicas fall behind. It must be called before A takes its lock, and does nothing without an outage.
func (f *faults) prepareOutage(ctx context.Context) error {
	if f.outage == nil {
		return nil
	}
	if err := f.env.checkpoints.Checkpoint(ctx); err != nil {
		return err
	}
	awaitsReplica := slices.ContainsFunc(f.env.model.Steps(), func(c *servicelog.Call) bool { return c.Does.Any(fact.AwaitsReplica) })
	lags, err := f.outage.Prepare(ctx, awaitsReplica)
	if lags {
		f.story.note(a, servicelog.ReplicaLags)
	}
	return err
}

// beginOutage restarts the servers or fails them over, and waits until they work again. A loses its held calls to them.
// A's other calls wait until A is resumed.
func (f *faults) beginOutage(ctx context.Context) error {
	e := f.env
	e.traffic.Hold(a, holdEveryCall)
	f.interrupt(f.outage.Kind)
	faultTime := f.story.incidents().FaultTime()
	changes, err := f.outage.Strike(ctx)
	if err != nil {
		return err
	}
	for _, change := range changes {
		err = errors.Join(err, e.checkpoints.Reconnect(ctx, change.Server, change.URL, change.Rewound))
		for _, c := range e.traffic.Held(a) {
			if c.Server == change.Server && e.traffic.Read(c).Sent < faultTime {
				err = errors.Join(err, e.traffic.Reset(c))
			}
		}
	}
	return err
}
