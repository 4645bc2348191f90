package process

import (
	"context"
	"errors"
	"io"
	"sync"

	"github.com/lockcheck/lockcheck/internal/sys/home"
)

// launch is a Command without its functions.
type launch struct {
	Args, Env []string
	Dir       string
	Terminal  bool
}

// news is a message about a command on the user's machine. The stream ends when all its processes have been killed.
type news struct {
	Output              []byte
	OutputEnded, Exited bool
	Failure             string // how the main process has ended, unless it has succeeded
}

// runAtHome runs a command until the other end closes the stream. If news cannot be sent, that has happened.
var runAtHome = home.Service(func(_ context.Context, l launch, s *home.Stream) {
	f, output, err := start(l)
	if home.Reply(s, true, err); err != nil {
		return
	}
	var telling sync.WaitGroup
	read := make(chan struct{})
	telling.Go(func() {
		defer close(read)
		text := make([]byte, longestLine)
		for n, err := output.Read(text); err == nil; n, err = output.Read(text) {
			_ = s.Send(news{Output: text[:n]})
		}
		_ = s.Send(news{OutputEnded: true})
	})
	go func() {
		n := news{Exited: true}
		if err := f.Err(); err != nil {
			n.Failure = err.Error()
		}
		awaitOutput(read) // a slow link must not cut off the last lines
		_ = s.Send(n)
	}()
	_, _ = io.Copy(io.Discard, s)
	ctx, cancel := context.WithTimeout(context.Background(), killTimeout)
	defer cancel()
	_ = f.Kill(ctx) // the guard tries again when lockcheck ends
	awaitOutput(read)
	output.Close()
	telling.Wait()
})

// distant is a family on the user's machine, while this process is away.
type distant struct {
	stream       *home.Stream
	exited, gone chan struct{}
	end          error // valid once exited is closed
}

func startAtHome(c Command) (*Process, error) {
	s, err := runAtHome(launch{c.Args, home.Environment(c.Env), c.Dir, c.Terminal})
	if err != nil {
		return nil, err
	}
	if _, err := home.Await[bool](s); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	d := &distant{stream: s, exited: make(chan struct{}), gone: make(chan struct{})}
	output, sink := io.Pipe()
	go d.follow(sink)
	return Follow(d, d.exited, d.gone, output, c), nil
}

func (d *distant) follow(sink io.WriteCloser) {
	defer close(d.gone)
	defer sink.Close()
	var once sync.Once
	exit := func(failure string) {
		once.Do(func() {
			if failure != "" {
				d.end = errors.New(failure)
			}
			close(d.exited)
		})
	}
	defer exit("signal: killed")
	for n := (news{}); d.stream.Receive(&n) == nil; n = (news{}) {
		switch {
		case n.Exited:
			exit(n.Failure)
		case n.OutputEnded:
			sink.Close()
		default:
			_, _ = sink.Write(n.Output) // it fails only after End
		}
	}
}

var errDistant = errors.New("its processes run on another machine")

func (*distant) MainPID() (int, error) { return 0, errDistant }

func (*distant) PIDs() ([]int, error) { return nil, errDistant }

func (d *distant) Err() error {
	<-d.exited
	return d.end
}

func (d *distant) Kill(ctx context.Context) error {
	_ = d.stream.CloseWrite() // without the link, the family is killed too
	select {
	case <-d.gone:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
