package services

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/services/replicas"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/scenarios"
)

// In these stories B returns the expired item to the queue, but cannot claim it before A goes on.
func TestALeaseHasEndedWhenAnotherWorkerRequeuesTheItem(t *testing.T) {
	serverstest.Long(t)
	needServers(t)
	t.Parallel()
	spec := specOf(t, "cases", func(c *program.Config) { chooseScript(c, "requeued") })
	_, err := explore.Test{Subjects: []run.Spec{spec}, Out: t.TempDir()}.Run(t.Context(), func(ctx context.Context, test *explore.Test) (err error) {
		s, skip := &search{spec: spec}, func(*replicas.Player) {}
		control := s.caseOf(controlOf(servicelog.Worker))
		lanes := newLanes(ctx, test, control)
		defer func() { err = errors.Join(err, lanes.close()) }()
		var steps servicelog.Calls
		if _, err = lanes.play(control, skip, func(p *replicas.Player) { steps = p.Requests[0].Calls() }); err != nil {
			return err
		}
		lock := steps.Where(func(c *servicelog.Call) bool { return strings.Contains(c.Name, "job_locks") }).First()
		commits, work, cut, turn := steps.With(servicelog.Commits), move(replicas.Work, a), move(replicas.Cut, a), move(replicas.Turn, b)
		for name, moves := range map[string][]scenarios.Move{
			"B is held back at its COMMIT": {at(work, lock), cut, at(turn, commits[0]), move(replicas.Resume, a)},
			"B waits for A's transaction":  {at(work, commits[1]), cut, turn},
		} {
			played, err := lanes.play(s.caseOf(story{moves: moves}), skip, skip)
			if err != nil {
				return err
			}
			if log := servicelog.Read(played.History.Other); !log.Outlived() {
				t.Errorf("%s: the story records no end of a lease: %v %v", name, log.Incidents, played.Reasons)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
