package library

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/internal/sys/runtimeenv"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
)

const (
	rehearsalKey   = "rehearsal"
	rehearsalLease = 10 * time.Second
	rehearsalTime  = 3 * time.Minute // generous, because a busy machine must not look like a misfit
)

// rehearse returns an error if the adapter cannot take and release a lock on its default backend. If this
// machine lacks those servers, rehearse only starts the adapter without requests.
func (s *site) rehearse(ctx context.Context, command []string) (err error) {
	ctx, cancel := context.WithTimeout(ctx, rehearsalTime)
	defer cancel()
	dir, err := guard.TempDir()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, guard.RemoveDir(dir)) }()
	local, err := servers.NewLocal(servers.Options{Dir: dir})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, local.Close()) }()

	command = slices.Concat(command, s.Args)
	if endpoints := s.startServers(ctx, local); endpoints != nil {
		err = s.useOnce(ctx, command, endpoints, dir)
	} else {
		err = s.run(ctx, runtimeenv.Overrides(), command...)
	}
	if err != nil {
		return s.misfit(err)
	}
	return nil
}

// startServers returns nil if the servers do not start. The run may have others, such as containers.
func (s *site) startServers(ctx context.Context, local *servers.Local) (endpoints []backends.Endpoint) {
	if len(s.Backends) == 0 {
		return nil
	}
	b, err := backends.Find(s.Backends[0])
	if err != nil {
		return nil
	}
	topology := backends.Options{TTL: rehearsalLease}
	if slices.Contains(b.Nodes, 1) {
		topology.Nodes = 1
	}
	nodes, err := local.Start(ctx, b.Servers(topology))
	if err != nil {
		return nil
	}
	for _, n := range nodes {
		endpoints = append(endpoints, n.Endpoint())
	}
	return endpoints
}

// useOnce starts a client, which takes and releases a lock. Its history and its log go into dir.
func (s *site) useOnce(ctx context.Context, command []string, endpoints []backends.Endpoint, dir string) error {
	events, err := history.Create(filepath.Join(dir, "history.jsonl"))
	if err != nil {
		return err
	}
	defer events.Close()
	p, err := client.Start(client.Options{
		Name: "A", Command: command, Env: runtimeenv.Overrides(), Recorder: events,
		Stderr: filepath.Join(dir, "client.log"), Secrets: secret.Find(nil, os.Environ()),
	})
	if err != nil {
		return err
	}
	defer p.Close(ctx)
	hello, err := p.Open(ctx, client.OpenOptions{Servers: endpoints, TTL: rehearsalLease})
	if err != nil {
		return err
	}
	if err := rehearseCall(ctx, p.Conversation, history.Acquire); err != nil {
		return err
	}
	if s.Ecosystem == Maven {
		loadClasses(ctx, p.Conversation, hello)
	}
	return rehearseCall(ctx, p.Conversation, history.Release)
}

// rehearseCall returns an error if an operation throws. A refusal is for the test to judge.
func rehearseCall(ctx context.Context, c *client.Conversation, f string) error {
	answer, err := c.Do(ctx, client.Request{F: f, Key: rehearsalKey})
	if err == nil && answer.Type == history.Info {
		return fmt.Errorf("%s: %s", f, answer.Error)
	}
	return err
}

// loadClasses makes a holder's JVM load the code for checks, renewals and waits, so that the class archive gets it.
// The answers do not matter.
func loadClasses(ctx context.Context, holder *client.Conversation, hello client.Hello) {
	for _, f := range []string{history.Check, history.Renew} {
		if hello.Can(f) {
			_ = rehearseCall(ctx, holder, f)
		}
	}
	if hello.Can(client.CanActors) && hello.Can(client.CanWait) {
		wait := rehearsalLease * 2 / 5 // a watchdog renews after a third of the lease
		_, _ = holder.Actor("A2").Do(ctx, client.Request{F: history.Acquire, Key: rehearsalKey, Wait: wait.Milliseconds()})
	}
}
