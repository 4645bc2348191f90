package checker

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/checker/models"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
)

// Capabilities of the client protocol that change how a history is judged.
const (
	canReenter  = "reentrant"
	canShare    = "shared"
	canCount    = "semaphore"
	canNotify   = "lost"
	canShutDown = "shutdown"
)

// setting is what the options and the harness say about a lock and its run.
type setting struct {
	model     Model
	reentrant bool // the holder may acquire the lock again; this combines with any model
	// readValue is the Op.Value of an acquire in read mode: the index of "read" in History.Values.
	// It is -1 if the lock has no readers.
	readValue int32

	capabilities map[string][]string // by client; nil in a history from elsewhere
	requested    int64               // the lease that the harness asked for, 0 if unknown
	watched      bool                // the history has every fault, so errors without one are the lock's own
	moves        bool                // the history is watched, and its story consists of moves
}

// settingOf reads the setting of a history. A value that cannot be read counts as missing.
func settingOf(h *history.History, o Options) setting {
	var s setting
	header, permits := record.HeaderOf(h), 0
	for i := range h.Other {
		switch e := &h.Other[i]; {
		case e.Process != history.Harness:
		case e.F == history.Clients:
			_ = json.Unmarshal(e.Value, &s.capabilities)
		case e.F == history.Permits:
			_ = json.Unmarshal(e.Value, &permits)
		}
	}
	s.requested = header.TTL * int64(time.Millisecond)
	s.watched = s.capabilities != nil && !header.Outsiders && !h.Timeless
	s.moves = s.watched && header.Moves
	s.model, s.reentrant = Model{Name: modelMutex, Permits: 1}, s.declares(canReenter)
	switch {
	case o.Model != "":
		s.model, _ = ParseModel(o.Model) // CheckModel reports a wrong name
		s.reentrant = s.model.Name == modelReentrant || s.model.Name == modelReentrantFenced || s.reentrant && s.shares()
	case s.declares(canShare):
		s.model.Name = modelRWLock
	case s.declares(canCount) && permits > 1:
		s.model = Model{Name: models.Semaphore, Permits: permits}
	case s.reentrant:
		s.model.Name = modelReentrant
	}
	s.readValue = -1
	if s.model.Name == modelRWLock {
		s.readValue = int32(slices.Index(h.Values, `"read"`))
	}
	return s
}

// ModelOf returns the kind of lock that the clients of a history declared, or else the plain
// mutex. A lock that is also a read-write lock or a semaphore is returned as that.
func ModelOf(h *history.History) Model { return settingOf(h, Options{}).model }

// declares reports whether any client declared a capability.
func (s *setting) declares(capability string) bool {
	for _, all := range s.capabilities {
		if slices.Contains(all, capability) {
			return true
		}
	}
	return false
}

// shares reports whether several clients may hold the lock at once.
func (s *setting) shares() bool { return s.model.Shared() }

// reads reports whether an acquire is that of a reader.
func (s *setting) reads(op *history.Op) bool { return s.readValue >= 0 && op.Value == s.readValue }

// can reports whether a process declared a capability.
func (cs *claims) can(process int32, capability string) bool {
	return slices.Contains(cs.capabilities[cs.processName(process)], capability)
}
