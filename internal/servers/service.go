package servers

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"syscall"
)

// service is a server inside the harness.
type service struct {
	node *Node

	mu      sync.Mutex
	port    int    // 0 until the first start
	address string // its URL
	stop    func() error
}

func (s *service) start(context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.port == 0 {
		port, err := s.node.local.port()
		if err != nil {
			return err
		}
		s.port = port
	}
	l, err := net.Listen("tcp", Address(s.port))
	if errors.Is(err, syscall.EADDRINUSE) {
		// The port may even be taken by the socket with which this program tested it: a
		// process that was forked meanwhile keeps a copy of that socket until it executes
		// its program.
		return &portTakenError{server: s.node.Name(), port: s.port, cause: err}
	}
	if err != nil {
		return fmt.Errorf("start %s: %w", s.node.Name(), err)
	}
	url, stop, err := s.node.software.Serve(l, s.node.server.Options)
	if err != nil {
		return errors.Join(fmt.Errorf("start %s: %w", s.node.Name(), err), l.Close())
	}
	s.address, s.stop = url, stop
	return nil
}

func (s *service) kill(context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stop == nil {
		return nil
	}
	stop := s.stop
	s.stop = nil
	return stop()
}

func (s *service) wipe() error { return nil } // its data ends with it

func (s *service) url() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.address
}

func (s *service) pids() ([]int, error) {
	return nil, fmt.Errorf("%s runs inside lockcheck: it has no separate process", s.node.Name())
}
