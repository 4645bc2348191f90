// Package store owns the stored data of a test: the contents of the servers, and the calls that the outside API has carried out.
package store

import (
	"context"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/provider"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// Opener begins to track the data in servers, as contents.Open does.
type Opener func(context.Context, []backends.Endpoint) (*contents.Data, error)

// Store reads and restores the data. The methods of contents.Data may be used only after Track.
type Store struct {
	*contents.Data

	servers  func() []backends.Endpoint
	api      *provider.API
	runBegan time.Time
}

// New returns a store that tracks nothing yet. The caller must close it.
func New(servers func() []backends.Endpoint, api *provider.API) *Store {
	return &Store{servers: servers, api: api, runBegan: time.Now()}
}

// Track takes the current data as the initial data, and tracks all changes from now on.
func (s *Store) Track(ctx context.Context, open Opener) (err error) {
	s.Data, err = open(ctx, s.servers())
	return err
}

// IsTracked reports whether Track has been called.
func (s *Store) IsTracked() bool { return s.Data != nil }

// Mark takes the current data as the initial data. It does nothing before Track.
func (s *Store) Mark(ctx context.Context) error {
	if !s.IsTracked() {
		return nil
	}
	return s.Data.Mark(ctx)
}

// ResetAge restarts the clock from which State computes the age of the changes.
func (s *Store) ResetAge() { s.runBegan = time.Now() }

// State returns how the data differs from the initial data. It has no changes before Track.
func (s *Store) State(ctx context.Context) (normalize.State, error) {
	var changes normalize.Changes
	if s.IsTracked() {
		stored, err := s.Changes(ctx)
		if err != nil {
			return normalize.State{}, err
		}
		changes = slices.Concat(stored, s.api.Calls()) // append would leave spare capacity, and the model keeps many states
	}
	return normalize.State{Changes: changes, Time: time.Now(), Age: time.Since(s.runBegan)}, nil
}

// GeneralizeKeys sets contents.Data.Generalize.
func (s *Store) GeneralizeKeys(generalize func(pattern string) string) { s.Generalize = generalize }

// Close closes the connections to the servers.
func (s *Store) Close() error {
	if !s.IsTracked() {
		return nil
	}
	return s.Data.Close()
}
