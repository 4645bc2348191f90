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
	"github.com/lockcheck/lockcheck/scenarios"
)

// B's first COMMIT returns the expired item to the queue, so B is held back before it claims the item.
func TestALeaseHasEndedWhenAnotherWorkerRequeuesTheItem(t *testing.T) {
	needServers(t)
	t.Parallel()
	spec := specOf(t, "cases", func(c *program.Config) { chooseScript(c, "requeued") })
	var played *run.Played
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
		played, err = lanes.play(s.caseOf(story{moves: []scenarios.Move{
			at(move(replicas.Work, a), lock), move(replicas.Cut, a),
			at(move(replicas.Turn, b), steps.With(servicelog.Commits).First()), move(replicas.Resume, a),
		}}), skip, skip)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if log := servicelog.Read(played.History.Other); !log.Outlived() {
		t.Errorf("the story records no end of a lease: %v %v", log.Incidents, played.Reasons)
	}
}
