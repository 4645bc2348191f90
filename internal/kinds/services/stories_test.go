package services

import (
	"path/filepath"
	"testing"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/scenarios"
)

func storyOf(moves ...scenarios.Move) plan.Story {
	return plan.Story{Summary: "a test's own story", Moves: moves}
}

func heldAt(m scenarios.Move, server, command string, number int) scenarios.Move {
	return move.AtCall(m, &servicelog.Call{Server: server, Command: command, Number: number})
}

// In these stories B returns the expired item to the queue, but cannot claim it before A goes on.
func TestALeaseHasEndedWhenAnotherWorkerRequeuesTheItem(t *testing.T) {
	serverstest.Gate(t)
	needServers(t)
	t.Parallel()
	spec := specOf(t, "cases", func(c *program.Config) { chooseScript(c, "requeued") })
	work, cut, turn := move.New(move.Work, learn.First), move.New(move.Cut, learn.First), move.New(move.Turn, learn.Second)
	for i, r := range playLive(t, execute.Setting{}, []run.Spec{spec},
		storyOf(heldAt(work, "postgres", "SELECT:job_locks", 1), cut, heldAt(turn, "postgres", "COMMIT", 1), move.New(move.Resume, learn.First)),
		storyOf(heldAt(work, "postgres", "COMMIT", 2), cut, turn), // B waits for A's transaction
	) {
		if h, err := history.Open(filepath.Join(r.Dir, "history.jsonl"), history.ReadOptions{}); err != nil || !servicelog.Read(h.Other).Outlived() {
			t.Errorf("story %d records no end of a lease: %s", i+1, reportOf(t, r))
		}
	}
}
