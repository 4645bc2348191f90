package home

import (
	"context"
	"errors"
	"io"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/lockcheck/lockcheck/internal/sys/guard"
)

// Host is the process on the user's machine.
type Host struct {
	Task           []byte    // what the other process is to do
	Stdin          io.Reader // nil if the other process gets no input
	Stdout, Stderr io.Writer
	// Columns returns the width of Stdout or Stderr, and whether that is a terminal.
	Columns func(io.Writer) (int, bool)
}

// welcome is the first value on the first stream. The others in that direction are events.
type welcome struct {
	Task    []byte
	Env     []string
	Dir     string
	Zone    string
	Offset  int
	Columns [2]int // of standard output and standard error; 0 without a terminal
}

// event is what happens on the user's machine. One field is set.
type event struct {
	Interrupt, InputEnded bool
	Input                 []byte
	Columns               *[2]int
}

// output is what the other process prints. The last one has its exit status.
type output struct {
	To     int // 0 for standard output, 1 for standard error
	Text   []byte
	Ended  bool
	Status int
}

// Serve lets the process at the other end of a connection use this machine, and returns its exit status. When ctx ends,
// that process is interrupted. Serve closes the connection, and ends everything that it has started for that process.
func (h Host) Serve(ctx context.Context, c io.ReadWriteCloser) (status int, err error) {
	session := multiplex(c, true)
	defer session.Close()
	dir, err := os.Getwd()
	if err != nil {
		return 0, err
	}
	if twins, err = guard.TempDir(); err != nil {
		return 0, err
	}
	linked, unlink := context.WithCancel(context.Background())
	var serving sync.WaitGroup
	defer func() {
		session.Close()
		unlink()
		serving.Wait()
		err = errors.Join(err, guard.RemoveDir(twins))
	}()
	first, err := session.Accept()
	if err != nil {
		return 0, broken(err)
	}
	console := newStream(first)
	zone, offset := time.Now().Zone()
	if err := console.Send(welcome{h.Task, os.Environ(), dir, zone, offset, h.columns()}); err != nil {
		return 0, broken(err)
	}
	serving.Go(func() { h.tell(ctx, linked, console) })
	serving.Go(func() {
		for c, err := session.Accept(); err == nil; c, err = session.Accept() {
			serving.Go(func() { serve(linked, newStream(c)) })
		}
	})
	for {
		var o output
		if err := console.Receive(&o); err != nil {
			return 0, broken(err)
		} else if o.Ended {
			return o.Status, nil
		}
		if _, err := []io.Writer{h.Stdout, h.Stderr}[o.To&1].Write(o.Text); err != nil {
			return 0, err
		}
	}
}

func serve(ctx context.Context, s *Stream) {
	defer s.Close()
	if name := ""; s.Receive(&name) == nil && services[name] != nil {
		services[name](ctx, s)
	}
}

func (h Host) columns() (all [2]int) {
	for i, w := range []io.Writer{h.Stdout, h.Stderr} {
		if columns, terminal := h.Columns(w); terminal {
			all[i] = columns
		}
	}
	return all
}

// tell sends the events until the link ends. Serve notices if they cannot be sent.
func (h Host) tell(interrupt, linked context.Context, console *Stream) {
	defer context.AfterFunc(interrupt, func() { _ = console.Send(event{Interrupt: true}) })()
	if h.Stdin != nil {
		go func() {
			_, _ = io.Copy(writerFunc(func(text []byte) error { return console.Send(event{Input: text}) }), h.Stdin)
			_ = console.Send(event{InputEnded: true})
		}()
	}
	resized := make(chan os.Signal, 1)
	signal.Notify(resized, syscall.SIGWINCH)
	defer signal.Stop(resized)
	for {
		select {
		case <-resized:
			_ = console.Send(event{Columns: new(h.columns())})
		case <-linked.Done():
			return
		}
	}
}

type writerFunc func([]byte) error

func (f writerFunc) Write(text []byte) (int, error) {
	if err := f(text); err != nil {
		return 0, err
	}
	return len(text), nil
}
