package servers

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/internal/guard"
)

// process is a server that runs as a process.
type process struct {
	program program
	dir     string
	ran     bool // its folder was prepared before
	lives
}

func (p *process) url() string { return p.program.url() }

func (p *process) pids() ([]int, error) {
	l := p.current()
	if l == nil {
		return nil, nil
	}
	return guard.PIDs(l.cmd)
}

func (p *process) start(ctx context.Context) error {
	name := p.node.Name()
	if _, err := os.Stat(p.dir); errors.Is(err, os.ErrNotExist) {
		if err := p.program.prepare(ctx, p.ran); err != nil {
			// Remove the partial folder: the next start would take it for a complete
			// one.
			return errors.Join(fmt.Errorf("prepare %s: %w", name, err), p.wipe())
		}
	}
	p.ran = true
	l, err := p.launch()
	if err != nil {
		return fmt.Errorf("start %s: %w", name, err)
	}
	err = p.serve(ctx, l, func(ctx context.Context) error { return p.program.ready(ctx, l.cmd.Process.Pid) })
	switch {
	case errors.Is(err, errDied):
		for _, port := range p.program.listens() {
			if portTaken(port) {
				return &portTakenError{server: name, port: port, cause: err}
			}
		}
	case err != nil:
		err = errors.Join(err, p.kill(context.WithoutCancel(ctx)))
	}
	return err
}

// launch starts the process.
func (p *process) launch() (*life, error) {
	log, err := os.OpenFile(p.node.log, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	defer log.Close()
	cmd, err := p.program.command()
	if err != nil {
		return nil, err
	}
	cmd.Dir, cmd.Stdout, cmd.Stderr = p.dir, log, log
	start := cmd.Start
	if by := p.node.local.options.Start; by != nil {
		start = func() error { return by(p.node.Name(), cmd) }
	}
	if err := guard.StartBy(cmd, start); err != nil {
		return nil, err
	}
	l := p.begin(cmd)
	go func() { p.end(l, p.reap(cmd)) }()
	return l, nil
}

// reap waits for a process to end, and returns how it ended.
func (p *process) reap(cmd *exec.Cmd) error {
	err := cmd.Wait()
	if err == nil {
		err = errors.New("exit status 0")
	}
	// Kill surviving children, which could still hold the server's port.
	ctx, cancel := context.WithTimeout(context.Background(), startLimit)
	defer cancel()
	err = errors.Join(err, guard.Kill(ctx, cmd))
	guard.Forget(cmd)
	return errors.Join(err, p.program.ended())
}

func (p *process) kill(ctx context.Context) error {
	return p.lives.kill(ctx, func(l *life) error { return guard.Kill(ctx, l.cmd) })
}

func (p *process) wipe() error { return os.RemoveAll(p.dir) }

const (
	tailLines = 10
	tailBytes = 4096
)

// tail returns the last lines of a log, for use at the end of a message.
func tail(path string) string {
	f, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer f.Close()
	if size, err := f.Seek(0, io.SeekEnd); err == nil {
		_, err = f.Seek(max(0, size-tailBytes), io.SeekStart)
		if err != nil {
			return ""
		}
	}
	b, err := io.ReadAll(io.LimitReader(f, tailBytes))
	text := strings.TrimSpace(strings.ToValidUTF8(string(b), "?"))
	if err != nil || text == "" {
		return fmt.Sprintf("; %s is empty", path)
	}
	lines := strings.Split(text, "\n")
	lines = lines[max(0, len(lines)-tailLines):]
	return fmt.Sprintf("; the end of %s:\n    %s", path, strings.Join(lines, "\n    "))
}

// output runs a program until it ends and returns its standard output and
// error. The error includes them too.
func output(ctx context.Context, cmd *exec.Cmd) (string, error) {
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := guard.Start(cmd); err != nil {
		return "", err
	}
	defer guard.Forget(cmd)
	done := make(chan error, 1)
	go func() { done <- cmd.Wait() }()
	select {
	case err := <-done:
		if err != nil {
			return "", fmt.Errorf("%w: %s", err, strings.TrimSpace(out.String()))
		}
		return out.String(), nil
	case <-ctx.Done():
		err := guard.Kill(context.WithoutCancel(ctx), cmd)
		<-done
		return "", errors.Join(context.Cause(ctx), err)
	}
}

// poll is the shortest interval for checking whether a server is ready.
const poll = time.Millisecond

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
	for began := time.Now(); ; {
		err := ready(living)
		if err == nil && s.served(l) {
			return nil
		}
		select {
		case <-l.done:
			return fmt.Errorf("%s %w: %w%s", s.node.Name(), errDied, l.err, tail(s.node.log))
		case <-ctx.Done():
			return fmt.Errorf("start %s: not ready: %w (last: %v)%s", s.node.Name(), context.Cause(ctx), err, tail(s.node.log))
		case <-time.After(max(poll, time.Since(began)/20)): // back off, because polling slows the server down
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
