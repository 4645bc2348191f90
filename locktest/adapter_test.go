package locktest

import (
	"context"
	"fmt"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/client/clienttest"
)

// scripted is the lock that clienttest.ServesAllKinds describes.
type scripted struct {
	released chan struct{}
	release  func()
	token    int64
}

func (l *scripted) Actor(string) Lock { return &scripted{released: l.released, release: l.release} }

func (l *scripted) Acquire(_ context.Context, _ string, wait time.Duration) error {
	l.token = 1
	if wait > 0 {
		<-l.released
		l.token = 2
	}
	return nil
}

func (l *scripted) AcquireShared(context.Context, string, time.Duration) error {
	l.token = 3
	return nil
}

func (l *scripted) Token(string) int64 { return l.token }

func (l *scripted) Lost(key string) <-chan struct{} {
	if key == "doomed" {
		return l.released // closed by now
	}
	return nil
}

func (l *scripted) Release(context.Context, string) error {
	l.release()
	return nil
}

func (l *scripted) Close() error {
	_, err := fmt.Fprintln(os.Stderr, "closed")
	return err
}

func TestAClientServesAllKinds(t *testing.T) {
	if process != nil {
		released := make(chan struct{})
		leave(process.serve(Config{Reentrant: true, ReleasesOnClose: true, Lock: func(context.Context, Env) (Lock, error) {
			return &scripted{released: released, release: sync.OnceFunc(func() { close(released) })}, nil
		}}))
	}
	command, err := clientCommand(t.Name())
	if err != nil {
		t.Fatal(err)
	}
	clienttest.ServesAllKinds(t, command)
}
