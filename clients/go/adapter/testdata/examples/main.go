// Command examples is the scripted lock of TestAllKitsAnswerTheSameExamples.
package main

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/clients/go/adapter"
)

type lock struct {
	held  string
	lease time.Duration
}

func (l *lock) Acquire(_ context.Context, key string, wait time.Duration) (adapter.Grant, error) {
	if key == "busy" {
		return adapter.Grant{}, adapter.ErrBusy
	}
	l.held = key
	return adapter.Grant{Token: wait.Milliseconds(), Lease: l.lease}, nil
}

func (l *lock) Check(key string) bool { return key == l.held }

func (*lock) Release(_ context.Context, key string) error { return errors.New(key) }

func main() {
	adapter.Main(adapter.Adapter{
		Name: "examples", Capabilities: []string{"token", "lease"}, ProductionTTL: 30 * time.Second,
		Open: func(_ context.Context, c adapter.Config) (adapter.Lock, error) {
			return &lock{strings.Join(c.URLs, " "), c.TTL}, nil
		},
	})
}
