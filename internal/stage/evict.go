package stage

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/nemesis"
)

// This file deletes single entries from the lock's servers. It reaches only servers that this stage has started.

// eraserTimeout is how long the servers may take to list or to delete entries.
const eraserTimeout = 10 * time.Second

// Mention is an entry of a server that mentions a text.
type Mention struct {
	Name string

	text   string
	server servers.Eraser
}

// erasers returns the lock's servers whose entries can be deleted.
func (s *Stage) erasers() (all []servers.Eraser) {
	for _, started := range s.started {
		var server any
		switch n := started.node.(type) {
		case interface{ Program() servers.Program }:
			server = n.Program()
		case *machine:
			server = n.current()
		}
		if eraser, ok := server.(servers.Eraser); ok && started.Name != ResourceServer {
			all = append(all, eraser)
		}
	}
	return all
}

// CanEvict reports whether Mentions can find entries.
func (s *Stage) CanEvict() bool { return len(s.Given) == 0 && len(s.erasers()) > 0 }

// Mentions returns the entries that mention a text, once for each server that has them. Its error is inconclusive.
func (s *Stage) Mentions(ctx context.Context, text string) (all []Mention, _ error) {
	ctx, cancel := context.WithTimeout(ctx, eraserTimeout)
	defer cancel()
	for _, server := range s.erasers() {
		names, err := server.Mentions(ctx, text)
		if err != nil {
			return nil, record.Inconclusive(fmt.Errorf("list the entries of the lock: %w", err))
		}
		for _, name := range names {
			all = append(all, Mention{name, text, server})
		}
	}
	return all, nil
}

// Evict deletes some entries, as a fault on all servers.
func (s *Stage) Evict(ctx context.Context, entries []Mention) (*Fault, error) {
	var targets []nemesis.Target
	for _, name := range s.Servers() {
		targets = append(targets, s.member(name))
	}
	return s.inject(ctx, &Fault{Fault: eviction(entries), Kind: nemesis.Kind{Name: record.Eviction}}, targets...)
}

type eviction []Mention

// Inject implements nemesis.Fault.
func (e eviction) Inject(ctx context.Context, _ []nemesis.Target) (nemesis.Proof, error) {
	ctx, cancel := context.WithTimeout(ctx, eraserTimeout)
	defer cancel()
	var names []string
	for _, entry := range e {
		if err := entry.server.Erase(ctx, entry.Name, entry.text); err != nil {
			return "", err
		}
		if !slices.Contains(names, entry.Name) {
			names = append(names, entry.Name)
		}
	}
	return nemesis.Proof("deleted " + strings.Join(names, ", ")), nil
}

// Heal implements nemesis.Fault.
func (eviction) Heal(context.Context) (nemesis.Proof, error) { return "the entries stay deleted", nil }
