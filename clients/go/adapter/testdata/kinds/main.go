// Command kinds is the scripted lock of TestLibrariesServeAllKinds.
package main

import (
	"context"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/clients/go/adapter"
)

var (
	released = make(chan struct{})
	release  = sync.OnceFunc(func() { close(released) })
)

type lock struct{}

func (lock) Actor(string) adapter.Lock { return lock{} }

func (lock) Acquire(_ context.Context, key string, wait time.Duration) (adapter.Grant, error) {
	if wait > 0 {
		<-released
		return adapter.Grant{Token: 2}, nil
	}
	lost := make(chan struct{})
	if key == "doomed" {
		close(lost)
	}
	return adapter.Grant{Token: 1, Lost: lost}, nil
}

func (lock) AcquireShared(context.Context, string, time.Duration) (adapter.Grant, error) {
	return adapter.Grant{Token: 3}, nil
}

func (lock) Release(context.Context, string) error {
	release()
	return nil
}

func (lock) Close() error {
	_, err := fmt.Fprintln(os.Stderr, "closed")
	return err
}

func main() {
	adapter.Main(adapter.Adapter{
		Name: "kinds", Capabilities: []string{"wait", "token", "lost", "reentrant", "shutdown"},
		Open: func(context.Context, adapter.Config) (adapter.Lock, error) { return lock{}, nil },
	})
}
