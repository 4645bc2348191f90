package stage

import (
	"context"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
)

// Ends reports whether the client can end its main thread.
func (a *Client) Ends() bool { return a.hello.Ends }

// EndMain ends the main thread in the process of a client. As after ShutDown, its clients no longer count as holders,
// and the library may release their locks on its way out. The process may live on, so the caller must call Reap.
func (s *Stage) EndMain(who string) error {
	s.noteClients(history.Close, s.clientsOf(s.NodeOf(who)))
	return s.Client(who).EndMain()
}

// Reap kills what is left of a process after EndMain, and records that it may have renewed its locks until now.
func (s *Stage) Reap(ctx context.Context, who string) error {
	now, cancel := context.WithCancel(ctx)
	cancel()
	err := s.Client(who).Close(now)
	s.noteClients(record.GoneEvent, s.clientsOf(s.NodeOf(who)))
	return err
}
