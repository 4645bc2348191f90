// Package moves generates and plays stories: it lists what clients and faults can do, knows the
// situations in which they can do it, and plans stories that cover each pair of the two.
//
// The table in table.go has each move twice: its effect on the lock of package ideal, with which the plan sees where
// the move leads, and the function with which [Play] makes it on a stage.
package moves

import (
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
	"github.com/lockcheck/lockcheck/internal/stage"
)

// Lock is what decides which moves exist: what the lock declares, and what can be done to it here.
type Lock struct {
	Can      []string `json:"can"` // capabilities
	Assumed  []string `json:"-"`   // those of them that the client does not declare
	Permits  int      `json:"permits,omitempty"`
	Servers  []string `json:"servers,omitempty"`
	Quorum   bool     `json:"quorum,omitempty"`   // the servers are three or more of one kind
	Borrowed bool     `json:"borrowed,omitempty"` // the servers are the user's, and all stories share them
	Virtual  bool     `json:"virtual,omitempty"`  // the clients are goroutines
	Measures bool     `json:"measures,omitempty"` // the clients report their own threads and memory
	Ends     bool     `json:"ends,omitempty"`     // the clients can end their main thread
	Pauses   bool     `json:"pauses,omitempty"`   // the clients have hooks that can pause a thread
	Evicts   bool     `json:"evicts,omitempty"`   // lockcheck can delete the lock's entry from the servers
	// OneService means that a client may ask any of the servers, and gets the same answer.
	OneService bool     `json:"-"`
	Faults     []string `json:"faults,omitempty"` // see fault.id

	// RenewsByTimeOfDay means that a clock which is ahead would delay the renewals. Only the opening finds that out.
	RenewsByTimeOfDay bool `json:"renews_by_time_of_day,omitempty"`

	Replication stage.Replication `json:"replication,omitzero"`

	ProductionTTL time.Duration `json:"production_ttl_ns,omitempty"` // as the adapter states it, or 0
}

func (l *Lock) can(capability string) bool { return slices.Contains(l.Can, capability) }

// HasReplicas reports whether the servers can fail over.
func (l *Lock) HasReplicas() bool { return len(l.Replication.Members) > 0 }

// survivesRestart reports whether grants must outlast a restart of all servers. On a pair that keeps nothing on disk,
// a durable lock promises only to outlast a failover.
func (l *Lock) survivesRestart() bool { return l.can(client.CanSurvive) && !l.Replication.Volatile }

// has reports whether a move makes sense for the lock.
func (l *Lock) has(m *move) bool {
	switch {
	case m.needs != "" && !l.can(m.needs), m.quorum && !l.Quorum:
		return false
	case m.lags:
		return l.Replication.Streams
	}
	return !m.replicas || l.HasReplicas()
}

// offers reports whether the lock has a move, and it can be made here.
func (l *Lock) offers(m *move) bool {
	switch {
	case m.strains && l.Borrowed, m.leaks && l.Virtual, m.needs == client.CanSurvive && !l.survivesRestart():
		return false
	case m.offered != nil && !m.offered(l):
		return false
	}
	return l.has(m) && l.canInject(m.fault) && l.canInject(m.further)
}

func (l *Lock) canInject(f fault) bool { return f == fault{} || slices.Contains(l.Faults, f.id()) }

// model returns the ideal lock of the same kind, in some state.
func (l *Lock) model(s ideal.State) ideal.Model { return ideal.New(l.Can, l.Permits, s) }
