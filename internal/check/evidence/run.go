// Package evidence reads what a history says about its run: the kind of lock, what each answer means, what the
// clients declare, the faults, and the ends of processes. It decides nothing about who holds a lock.
package evidence

import (
	"encoding/json"
	"slices"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/checker/models"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
)

// Never is later than any time in a history.
const Never = history.Never

// Capabilities of the client protocol that change how a history is judged.
const (
	CanReenter  = "reentrant"
	CanWait     = "wait"
	CanLease    = "lease"
	CanRenew    = "renew"
	CanShare    = "shared"
	CanCount    = "semaphore"
	CanNotify   = "lost"
	CanCheck    = "check"
	CanShutDown = "shutdown"
	CanFence    = "token"
	CanSurvive  = "durable"
	CanConfirm  = "confirms"
)

// Options are those of checker.Options that say how to read a history. Times are in nanoseconds.
type Options struct {
	Model  string
	TTL    int64
	Drift  float64
	Grace  int64
	Bound  int64
	Skew   int64
	Strict bool // a failed release ends no hold
}

// Run is a history with the facts about its run. Its methods may be called concurrently.
type Run struct {
	*history.History
	Options
	Disturbances

	Kind      models.Model // of the lock
	Reentrant bool         // the holder may acquire the lock again; this combines with any kind
	Requested int64        // the lease that lockcheck asked for, or 0
	Stated    int64        // the longest lease that the options or a grant state

	// Watched means that the history has every call and every fault. Only then can a rule blame the lock
	// because nothing else happened.
	Watched bool

	// Capabilities has what each client has declared. It is nil in a history from elsewhere.
	Capabilities map[string][]string

	readMode int32  // the Op.Value of a reader's acquire, or -1
	unsent   []bool // by index in Errors: whether the words say that the request was never sent
	end      func() int64
	worked   func() map[history.Kind]int64 // the call of the first operation of each kind that worked

	observations func() []*Observation
}

// Read returns the run of a history. It reads no operation. A value that cannot be parsed counts as missing.
func Read(h *history.History, o Options) *Run {
	r := &Run{History: h, Options: o, Stated: o.TTL, readMode: -1, end: sync.OnceValue(h.End)}
	r.worked = sync.OnceValue(r.findFirstWorked)
	r.observations = sync.OnceValue(r.readObservations)
	permits := 0
	for i := range h.Other {
		switch e := &h.Other[i]; {
		case e.Process != history.Harness:
		case e.F == history.Clients:
			_ = json.Unmarshal(e.Value, &r.Capabilities)
		case e.F == history.Permits:
			_ = json.Unmarshal(e.Value, &permits)
		}
	}
	header := record.HeaderOf(h)
	r.Requested = header.TTL * int64(time.Millisecond)
	r.Watched = r.Capabilities != nil && !header.Outsiders && !h.Timeless
	r.chooseKind(permits)
	if r.Kind.Name == models.RWLock {
		r.readMode = int32(slices.Index(h.Values, `"read"`))
	}
	for i := range h.Terms {
		r.Stated = max(r.Stated, h.Terms[i].TTL)
	}
	r.unsent = make([]bool, max(1, len(h.Errors)))
	for i, text := range h.Errors {
		r.unsent[i] = neverSent(text)
	}
	r.Disturbances = readDisturbances(h, r.Capabilities)
	return r
}

// chooseKind takes the kind of lock from the options, or else from the capabilities.
func (r *Run) chooseKind(permits int) {
	r.Kind = models.Model{Name: models.Mutex, Permits: 1}
	r.Reentrant = r.anyCan(CanReenter)
	switch {
	case r.Model != "":
		r.Kind, _ = models.Parse(r.Model) // checker.CheckModel reports a wrong name
		byName := r.Kind.Name == models.Reentrant || r.Kind.Name == models.ReentrantFenced
		r.Reentrant = byName || r.Reentrant && r.Shared()
	case r.anyCan(CanShare):
		r.Kind.Name = models.RWLock
	case r.anyCan(CanCount) && permits > 1:
		r.Kind = models.Model{Name: models.Semaphore, Permits: permits}
	case r.Reentrant:
		r.Kind.Name = models.Reentrant
	}
}

// End returns the time of the last event.
func (r *Run) End() int64 { return r.end() }

// Shared reports whether several clients may hold the lock at once.
func (r *Run) Shared() bool { return r.Kind.Shared() }

// Permits returns how many clients fill the lock, if they are not all readers.
func (r *Run) Permits() int { return max(1, r.Kind.Permits) }

// AnyoneReleases reports whether the user has asked for the plain mutex, which any client may release.
func (r *Run) AnyoneReleases() bool { return r.Model == models.Mutex }

// Can reports whether a client has declared a capability.
func (r *Run) Can(client int32, capability string) bool {
	return slices.Contains(r.Capabilities[r.Processes[client]], capability)
}

// AllCan reports whether no client lacks a capability.
func (r *Run) AllCan(capability string) bool {
	for _, declared := range r.Capabilities {
		if !slices.Contains(declared, capability) {
			return false
		}
	}
	return true
}

func (r *Run) anyCan(capability string) bool {
	for _, declared := range r.Capabilities {
		if slices.Contains(declared, capability) {
			return true
		}
	}
	return false
}

// Watches reports whether a client learns of a loss in the background. Other clients ask the service or their
// clock whenever they are asked themselves.
func (r *Run) Watches(client int32) bool { return r.Keeps(client) || r.Can(client, CanNotify) }

// Longest returns an upper limit of the leases of a lock. taken is the largest sum of a stated lease and the
// duration of its request, because an answer may state only what was left of the lease.
func (r *Run) Longest(taken int64) int64 {
	if r.Watched && r.Requested > 0 { // the duration of a wait then says nothing more
		return max(r.Requested, r.Stated)
	}
	return max(r.TTL, taken)
}

// BeforeRecord returns the time until which a lease from before the record may have lasted, given the result of Longest.
// A history that states no lease gets no such allowance.
func (r *Run) BeforeRecord(longest int64) int64 {
	if r.Stated == 0 {
		return r.Begin()
	}
	return r.Begin() + longest
}

// LongestPause returns how long a client may pause between two attempts, and still count as asking all the time.
func (r *Run) LongestPause(bound int64) int64 { return max(bound/2, bound-r.Grace/2) }

// BoundFor returns how long a free lock may be refused, given the result of Longest. It returns Never if nothing
// limits that time.
func (r *Run) BoundFor(longest int64) int64 {
	longest = max(longest, r.Stated)
	switch {
	case r.Timeless:
		return Never
	case r.Bound > 0:
		return r.Bound
	case longest > 0:
		return longest + r.Grace
	}
	return Never
}
