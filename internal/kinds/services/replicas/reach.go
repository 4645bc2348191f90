package replicas

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// onTrial reports whether a request is a shell command that has yet to show where it sends its requests.
func (s *session) onTrial(r request.Request) bool {
	return r.Script != "" && !r.Prepares && !slices.Contains(s.sender.proved, r.Script)
}

// proveReach ends the test unless the first run of a command has stayed within the test, and has reached a copy.
func (s *session) proveReach(r request.Request, f *flight) {
	const patience = 5 * time.Second // a copy may take its request from a queue
	reached := func() bool {
		return f.arrived.Load() || len(s.calls()) > 0 ||
			slices.ContainsFunc(s.changes(), func(c contents.Change) bool { return !s.model.Filter.IsBackground(c.Table) })
	}
	switch {
	case f.stray != "":
		s.fail(fmt.Errorf("the request %s was stopped: %w", r.Title(), program.FixedAddress(f.stray)))
	case f.Outcome != servicelog.Done: // the caller reports that
	case s.Config.ReachesUnseen(r.Script) || s.watch.Await(min(patience, s.Config.Timeout), reached):
		s.sender.proved = append(s.sender.proved, r.Script)
	default:
		s.fail(fmt.Errorf("the request %s has reached no copy, so it ran only once: let the command send to 127.0.0.1:{port1}", r.Title()))
	}
}
