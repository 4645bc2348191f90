package servers

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"sync"
	"time"
)

// Poll is the shortest interval for checking whether a server is ready.
const Poll = time.Millisecond

// life is one run of a server, from start to end.
type life struct {
	cmd  *exec.Cmd     // nil for a container
	done chan struct{} // closed when the server is gone and its log is written

	// guarded by lives.mu
	up     bool // it has been ready
	killed bool // by us
	ended  bool
	err    error // how it ended, if it has
}

// lives tracks the successive runs of a server. Its methods may be called
// concurrently.
type lives struct {
	node *Node
	mu   sync.Mutex
	now  *life // nil if the server is down
}

// errDied means that a server ended before it was ready.
var errDied = errors.New("ended while it started")

// begin records that the server was started, by cmd or as a container.
func (s *lives) begin(cmd *exec.Cmd) *life {
	l := &life{cmd: cmd, done: make(chan struct{})}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.now = l
	return l
}

// end records how a run ended, and reports it if the server died by itself.
func (s *lives) end(l *life, err error) {
	s.mu.Lock()
	l.ended, l.err = true, err
	if s.now == l {
		s.now = nil
	}
	died := l.up && !l.killed
	s.mu.Unlock()
	if local := s.node.local; died && local.ctx.Err() == nil && local.options.Died != nil {
		local.options.Died(s.node.Name(), fmt.Errorf("server %s ended by itself: %w%s", s.node.Name(), err, tail(s.node.log)))
	}
	close(l.done)
}

// current returns the current run, or nil if the server is down.
func (s *lives) current() *life {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.now
}

func (s *lives) runs() bool { return s.current() != nil }

// serve waits until ready returns nil. If the server ends first, it returns errDied,
// even if another program answers in its place.
func (s *lives) serve(ctx context.Context, l *life, ready func(context.Context) error) error {
	living, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		select {
		case <-l.done:
			cancel()
		case <-living.Done():
		}
	}()
	var last error
	for began := time.Now(); ; {
		err := ready(living)
		if err == nil && s.served(l) {
			return nil
		}
		if last == nil || living.Err() == nil { // an attempt that was cut short says nothing
			last = err
		}
		select {
		case <-l.done:
			return fmt.Errorf("%s %w: %w%s", s.node.Name(), errDied, l.err, tail(s.node.log))
		case <-ctx.Done():
			return fmt.Errorf("start %s: not ready: %w (last: %v)%s", s.node.Name(), context.Cause(ctx), last, tail(s.node.log))
		case <-time.After(max(Poll, time.Since(began)/20)): // back off, because polling slows the server down
		}
	}
}

// served marks the server as up, unless it has already ended. It reports whether the
// server is up.
func (s *lives) served(l *life) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	l.up = !l.ended
	return l.up
}

// kill terminates the server unless it is already down, and waits for its end.
func (s *lives) kill(ctx context.Context, end func(*life) error) error {
	s.mu.Lock()
	l := s.now
	if l != nil {
		l.killed = true
	}
	s.mu.Unlock()
	if l == nil {
		return nil
	}
	if err := end(l); err != nil {
		return err
	}
	select {
	case <-l.done:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
