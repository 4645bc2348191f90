// Command probe is the scripted lock of interrupts_test.go. Its arguments are its capabilities.
package main

import (
	"context"
	"os"
	"time"

	"github.com/lockcheck/lockcheck/clients/go/adapter"
)

type lock struct{}

func (lock) Actor(string) adapter.Lock { return lock{} }

func (lock) Acquire(ctx context.Context, key string, wait time.Duration) (adapter.Grant, error) {
	if key == "busy" {
		<-ctx.Done()
		return adapter.Grant{}, ctx.Err()
	}
	g := adapter.Grant{Token: 1}
	if ctx.Err() != nil {
		g.Token = 2
	} else if _, limited := ctx.Deadline(); wait == adapter.Forever && !limited {
		g.Token = 3
	}
	return g, nil
}

func (lock) Release(context.Context, string) error { return nil }

func main() {
	adapter.Main(adapter.Adapter{
		Name: "probe", Capabilities: os.Args[1:],
		Open: func(context.Context, adapter.Config) (adapter.Lock, error) { return lock{}, nil },
	})
}
