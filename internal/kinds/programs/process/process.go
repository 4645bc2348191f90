// Package process runs the user's programs and shell commands, reads their output, and looks at what
// their processes do.
package process

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/lockcheck/lockcheck/internal/sys/confine"
	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/internal/sys/home"
)

// Command says what to start.
type Command struct {
	Args, Env []string
	Dir       string
	Terminal  bool // see newOutput
	// Line is called with each line of the output, and returns it as messages may quote it.
	Line func(string) string
	Done func() // is called after the last line; it may be nil
	// Ended is called at the end of [Process.End]; it may be nil.
	Ended func()
	// Obstacle says why the command cannot start, or is nil.
	Obstacle error
	// Fence watches the connections of the command, which it knows as Subject. It may be nil.
	Fence   *confine.Fence
	Subject confine.Subject
}

// Family is a main process with all its children: a [guard.Family], or a container.
type Family interface {
	MainPID() (int, error)
	PIDs() ([]int, error)
	Err() error
	Kill(context.Context) error
}

// Process is a started command with all its children.
type Process struct {
	Family
	// Exited is closed when the main process has ended, and Gone when all processes have.
	Exited, Gone <-chan struct{}
	Said         Tail

	output io.Closer
	read   chan struct{}
	ended  func()
}

// Start starts a command on the user's machine. The caller must call End unless there is an error.
func Start(c Command) (*Process, error) {
	if c.Obstacle != nil {
		return nil, c.Obstacle
	} else if home.Away() {
		return startAtHome(c)
	}
	var output io.ReadCloser
	c.Subject.Env = c.Env
	f, err := c.Fence.Start(c.Subject, c.Args, func(args []string) (f *guard.Family, err error) {
		f, output, err = start(launch{args, c.Env, c.Dir, c.Terminal})
		return f, err
	})
	if err != nil {
		if output != nil {
			output.Close()
		}
		return nil, err
	}
	return Follow(f, f.Exited, f.Gone, output, c), nil
}

func start(l launch) (*guard.Family, io.ReadCloser, error) {
	output, sink, err := newOutput(l.Terminal)
	if err != nil {
		return nil, nil, err
	}
	defer sink.Close()
	f, err := guard.StartFamily(l.Args, l.Dir, l.Env, sink)
	if err != nil {
		return nil, nil, errors.Join(err, output.Close())
	}
	return f, output, nil
}

// Follow is Start for a family that runs already. It uses only the functions of the command.
func Follow(f Family, exited, gone <-chan struct{}, output io.ReadCloser, c Command) *Process {
	p := &Process{Family: f, Exited: exited, Gone: gone, output: output, read: make(chan struct{}), ended: c.Ended}
	go func() {
		defer close(p.read)
		eachLine(output, func(line string) { p.Said.Add(c.Line(line)) })
		if c.Done != nil {
			c.Done()
		}
	}()
	return p
}

// Wait waits until the main process or ctx ends. failure is "" after exit status 0.
func (p *Process) Wait(ctx context.Context) (failure string, err error) {
	select {
	case <-p.Exited:
		awaitOutput(p.read)
		return p.Said.Describe(p.Err()), nil
	case <-ctx.Done():
		return "", context.Cause(ctx)
	}
}

// End kills the processes that are left. Command.Line is not called after it has returned.
func (p *Process) End() error {
	ctx, cancel := context.WithTimeout(context.Background(), killTimeout)
	defer cancel()
	err := p.Kill(ctx)
	awaitOutput(p.read)
	err = errors.Join(err, p.output.Close()) // in case a process has escaped with it
	if <-p.read; p.ended != nil {
		p.ended()
	}
	return err
}

// killTimeout limits the wait for killed processes.
const killTimeout = 10 * time.Second
