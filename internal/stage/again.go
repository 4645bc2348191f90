package stage

import (
	"context"
	"errors"
	"slices"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
)

// Client returns the client with a name, or nil. It is another one after StartAgain.
func (s *Stage) Client(name string) *Client {
	if i := slices.IndexFunc(s.clients, func(a *Client) bool { return a.Name() == name }); i >= 0 {
		return s.clients[i]
	}
	return nil
}

// ShutDown asks a client and the others in its node to end, and kills those that take too long.
// It must not be called concurrently with StartAgain.
func (s *Stage) ShutDown(ctx context.Context, who string) error {
	names := s.clientsOf(s.NodeOf(who))
	s.noteClients(history.Close, names)
	ctx, cancel := context.WithTimeout(ctx, closeTimeout)
	defer cancel()
	var errs []error
	for _, name := range names {
		errs = append(errs, s.Client(name).Close(ctx))
	}
	if !slices.ContainsFunc(names, func(name string) bool { return !s.Client(name).ClosedCleanly() }) {
		s.noteClients(record.ClosedEvent, names)
	}
	return errors.Join(errs...)
}

// StartAgain starts a client and the others in its node anew, under the same names. It kills those
// that still run. No other method of the stage may be called meanwhile.
func (s *Stage) StartAgain(ctx context.Context, who string) error {
	node := s.NodeOf(who)
	names := s.clientsOf(node)
	now, cancel := context.WithCancel(ctx)
	cancel()
	for _, name := range names {
		_ = s.Client(name).Close(now) // the history says why it ended
	}
	s.nodes[node].(clientNode).end()
	started, err := s.startNode(ctx, s.newClientNode(node))
	for _, a := range started {
		s.clients[slices.Index(s.clients, s.Client(a.Name()))] = a
	}
	if err != nil {
		return err
	}
	s.faults.forget(names)
	s.noteClients(record.StartedEvent, names)
	return nil
}

// noteClients records an event about clients.
func (s *Stage) noteClients(event string, names []string) {
	record.Note(s.Events, history.Event{F: event, Value: record.Encode(map[string]any{"on": names})})
}

// Assume gives the clients capabilities that they have not declared, for all further scenes. No scene
// may be in progress.
func (s *Stage) Assume(capabilities []string) {
	for _, c := range capabilities {
		if slices.Contains(s.assumed, c) {
			continue
		}
		s.assumed = append(slices.Clip(s.assumed), c)
		for _, a := range s.clients {
			a.hello.Capabilities = append(slices.Clip(a.hello.Capabilities), c)
		}
	}
}

// Scene plays one of many stories on a stage with Config.Kept. The events from its call to its
// return are a complete history, except for the first and the last one of a run.
func (s *Stage) Scene(ctx context.Context, play func(context.Context, *Stage) error) error {
	if s.Program { // its player heals the faults, and there is neither a client nor a resource
		return play(ctx, s)
	}
	s.noteCapabilities()
	if err := s.platform.watch(ctx); err != nil {
		return err
	}
	noteTraffic := s.watchTraffic()
	err := play(ctx, s)
	noteTraffic()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), teardownTimeout)
	defer cancel()
	err = errors.Join(err, s.healAll(ctx), s.platform.settle(), s.resource.Sync(ctx))
	s.noteClients(history.Close, s.Scenario.Clients)
	return err
}

// RealTime reports whether the clients are processes, and not goroutines in virtual time.
func (s *Stage) RealTime() bool { return s.platform.realTime() }

// Versions returns the versions of the servers and clients, as in reports.Run.
func (s *Stage) Versions() map[string]string { return s.report.Versions }
