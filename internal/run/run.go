// Package run makes one run. An environment starts the servers, the resource and the
// clients. In a story, the clients work while the nemesis disturbs them. A record keeps the
// history in the run's folder, judges it, and writes the reports.
package run

import (
	"context"
	"errors"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Options say how to run a scenario: the user's Spec, and what only this process needs.
type Options struct {
	Spec
	Repeat int            // number of this repeat, from 1
	Cache  *servers.Cache // shared by runs; nil means a separate one
	Out    string         // parent of the run's folder
	Replay string         // command that repeats this run; "" means "lockcheck replay" with the run's folder
	// Watch is called with every event of the history, in order, as it is recorded. It must
	// be quick, because the run waits for it. It may be nil.
	Watch func(history.Event)
}

// Run runs a scenario once and returns the result. It returns an error only if there is no
// run at all, for example because a folder cannot be written. A run that fails later is
// returned with status error. If ctx ends, Run ends the run cleanly, and keeps and checks
// everything recorded.
func Run(ctx context.Context, sc *scenarios.Scenario, o Options) (_ *reports.Run, err error) {
	defer func() { err = suggestSpace(err) }()
	if len(o.Faults) > 0 {
		if sc, err = Compose(sc, o.Spec); err != nil {
			return nil, err
		}
	}
	record, err := newRecord(sc, o)
	if err != nil {
		return nil, err
	}
	env := newEnvironment(record)
	running, failure := env.start(ctx)
	if failure == nil {
		failure = record.play(running, env, env.messages)
	}
	failure = errors.Join(failure, env.end(ctx))
	return record.judge(ctx, failure)
}

// play plays the run's story on a stage, in real or in virtual time, and records the evidence
// that the verdict needs. m is nil if the run does not examine messages.
func (r *record) play(ctx context.Context, on stage, m *messages) error {
	defer r.watchTraffic()()
	if mesh := r.powers.mesh; mesh != nil {
		r.events.Watch(func(e history.Event) {
			if e.F == history.Acquire && (e.Type == history.OK || e.Type == history.Fail) {
				mesh.Answered(e.Process)
			}
		})
	}
	if err := newStory(r, on).play(ctx); err != nil || m == nil {
		return err
	}
	return m.end()
}
