package replicas

import (
	"context"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// follow begins to follow the data in the servers.
func (s *session) follow(open func(context.Context, []backends.Endpoint) (*contents.Data, error)) {
	var err error
	s.data, err = open(s.ctx, s.rig.Stage.Endpoints())
	s.rig.Defer(s.data.Close)
	s.fail(err)
}

// knowsServers reports whether all data in the servers can be read.
func (s *session) knowsServers() bool {
	return !slices.ContainsFunc(s.rig.Stage.Endpoints(), func(e backends.Endpoint) bool { return !contents.Known(e) })
}

// observeServers tells the model what the copies could reach.
func (s *session) observeServers() {
	var o learn.Servers
	for _, e := range s.rig.Stage.Endpoints() {
		o.Started = append(o.Started, learn.Server{Name: e.Name, Software: e.Software, Readable: contents.Readable(e)})
	}
	known := slices.Concat(s.rig.Stage.Servers(), []string{servicelog.API}, namesOf(s.copies))
	for _, c := range s.model.Steps() {
		if !slices.Contains(known, c.Server) {
			known, o.Others = append(known, c.Server), append(o.Others, learn.Server{Name: c.Server, MayHaveData: s.site.isDatabase(c.Server)})
		}
	}
	s.learn(o)
}

// readSchema notes the tables that the requests use. Only repairs need them, so an error ends no test.
func (s *session) readSchema() {
	tables, _ := s.data.Tables(s.ctx)
	s.seen.Tables = tables.Only(s.model.Steps().Objects())
}

// changes returns what has changed in the stores since their mark, and the calls of the outside API.
func (s *session) changes() normalize.Changes {
	if s.failed() || s.data == nil {
		return nil
	}
	all, err := s.data.Changes(s.ctx)
	s.fail(err)
	return slices.Concat(all, s.api.Calls()) // it has no spare room, and the model keeps many such lists
}

func (s *session) state() normalize.State {
	return normalize.State{Changes: s.changes(), Time: time.Now(), Age: time.Since(s.restored)}
}

// prove makes sure that the stores show all changes from now on, and reports whether they had not.
func (s *session) prove() (missed bool) {
	s.do(func() {
		var err error
		missed, err = s.data.Prove(s.ctx)
		s.fail(err)
	})
	return missed
}

// calls returns the calls so far, as the model interprets them.
func (s *session) calls() servicelog.Calls { return s.model.Interpret(s.traffic.Calls(false)) }

// snapshot returns what has happened since the last restore, given the requests, which must have landed.
func (s *session) snapshot(flights ...*flight) learn.Run {
	run := learn.Run{Requests: requestsOf(flights), State: s.state(), Calls: s.traffic.Calls(true)}
	s.timers.noteRun(run.Calls)
	return run
}

func (s *session) waits() []contents.Wait {
	all, err := s.data.Waits(s.ctx)
	s.fail(err)
	return all
}

func (s *session) undo(which func(contents.Change) bool) {
	s.do(func() { s.fail(s.data.Undo(s.ctx, which)) })
}

// rewind is the default for driver.rewind. Only the driver of jobs has its own.
func (s *session) rewind(which func(contents.Change) bool) { s.undo(which) }

func everything(contents.Change) bool { return true }

// restore undoes some changes. It forgets the traffic and the calls of the outside API.
func (s *session) restore(which func(contents.Change) bool) { s.restoreFor(s.copies[:2], which) }

// restoreFor is restore. If the copies remember their requests, it replaces only some of them.
func (s *session) restoreFor(copies []*replica, which func(contents.Change) bool) {
	defer s.finishBacklog()()
	s.restored = time.Now()
	s.driver.rewind(which)
	for _, r := range copies {
		if s.fresh && r.used && r.Runs() {
			s.do(func() { s.launch(r) }, func() { s.undo(which) })
		}
	}
	s.reset()
	s.api.Forget()
	s.traffic.Begin()
}

// endLeases removes the locks that would expire.
func (s *session) endLeases() { s.undo(s.model.Filter.Expiring) }
