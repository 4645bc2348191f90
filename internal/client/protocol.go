// Package client implements both ends of the protocol between the harness
// and lock clients. Every client is a separate process, so that it can
// really be frozen. It reads requests on standard input and answers on
// standard output, one JSON object per line. docs/client-protocol.md is the
// specification.
package client

import (
	"encoding/json"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/history"
)

// Version is the version of the protocol.
const Version = 1

// Request is a request from the harness to a client. An actor has at most one
// open operation: the harness sends its next request after it has read the last
// answer. Only close and [Cancel] may come at any time.
type Request struct {
	ID int64 `json:"id"`
	// F is "open", "acquire", "renew", "release", "check", "write", "read", "measure", "cancel", "end" or "close".
	F string `json:"f"`

	// fields of open
	Protocol int                 `json:"protocol,omitempty"`
	Process  string              `json:"process,omitempty"`
	Servers  []backends.Endpoint `json:"servers,omitempty"`
	TTL      int64               `json:"ttl_ms,omitempty"` // lease to request
	// ResourceDSN is the resource's database if it is in Postgres.
	ResourceDSN string `json:"resource_dsn,omitempty"`
	// Via is for the client's agent, if there is one: see Options.Via.
	Via []string `json:"via,omitempty"`

	// fields of all other requests
	Key string `json:"key,omitempty"`
	// Actor says whose operation it is. Invoke sets it if the client declared CanActors.
	Actor string `json:"actor,omitempty"`
	// Wait is how long an acquire waits for the lock; 0 is a single try.
	Wait int64 `json:"wait_ms,omitempty"`
	// Block lets an acquire wait without any limit, if the client declared CanBlock. Wait is then far away.
	Block bool `json:"block,omitempty"`
	// Cancelled means that the caller is cancelled before it calls the library. It needs CanCancel.
	Cancelled bool `json:"cancelled,omitempty"`
	// Timeout replaces a shorter limit that the adapter, and not its library, sets for the operation.
	Timeout int64 `json:"timeout_ms,omitempty"`
	// Mode is Shared for an acquire that other such acquires may join. Otherwise it is "".
	Mode string `json:"mode,omitempty"`
	// URL is where to POST a write or GET a read. The client adds "&token=N" to
	// a write if its grant has a token. It answers ok for status 200, fail for
	// 409 (with the body as error), else info. A read's value is the body.
	// Invoke adds "&op=N" to the resource's URL.
	URL   string `json:"url,omitempty"`
	Value string `json:"value,omitempty"`
	// Last marks the last Measure of an experiment, after which the client may stop tracing its memory.
	Last bool `json:"last,omitempty"`
	// Op is the index of the invocation in the history. Invoke sets it.
	Op int64 `json:"op,omitempty"`

	rehearsed bool // see Conversation.Rehearse
}

// Measure is the request for a client's [Footprint]. It is no operation, so histories do not have it.
const Measure = "measure"

// Cancel is the notice that cancels the caller of an open request, whose ID it repeats. It gets no answer of its own.
const Cancel = "cancel"

// End is the request that ends the main thread of a client, without a call of its library.
const End = "end"

// Footprint is what a client's process uses. Only its growth matters, so a client may count from any zero.
type Footprint struct {
	Threads int64 `json:"threads"` // or goroutines, or the timers and handles of an event loop
	Memory  int64 `json:"memory"`  // in bytes, after a collection of garbage
}

// Shared is the value of Request.Mode for a reader of a read-write lock.
const Shared = "shared"

// Response answers the request with the same ID. With F "lost" and no ID it
// is a loss notice, and with F "crashed" a crash notice.
type Response struct {
	ID   int64        `json:"id,omitempty"`
	Type history.Type `json:"type,omitempty"` // ok, fail, info

	// fields of open
	Protocol     int      `json:"protocol,omitempty"`
	Name         string   `json:"name,omitempty"`         // name of the client, such as "redis" or "my-lock"
	Version      string   `json:"version,omitempty"`      // version of the client
	Capabilities []string `json:"capabilities,omitempty"` // see Capability constants
	Permits      int      `json:"permits,omitempty"`      // of a semaphore
	// ProductionTTL is the lease with which the lock is deployed, or nil if the client does not state it.
	ProductionTTL *int64 `json:"production_ttl_ms,omitempty"`
	Measures      bool   `json:"measures,omitempty"` // the client answers Measure
	Ends          bool   `json:"ends,omitempty"`     // the client answers End

	// fields of acquire and renew; a write has the token too
	Token *int64 `json:"token,omitempty"`
	// TTL and Valid count from the moment at which the client read the
	// request, so that a late answer shortens them. For example, an acquire
	// that waited 300 ms for a lease of 1 s may answer 1300.
	TTL   int64 `json:"lease_ms,omitempty"` // promised lease
	Valid int64 `json:"valid_ms,omitempty"` // how long the client believes that it holds the lock

	// fields of check, read and measure
	Value json.RawMessage `json:"value,omitempty"`

	F     string `json:"f,omitempty"`     // "lost" or "crashed"
	Key   string `json:"key,omitempty"`   // name of the lost lock
	Actor string `json:"actor,omitempty"` // who lost it, if the client declared CanActors
	Error string `json:"error,omitempty"`
	// Sent says of an answer "fail" whether the request went to a server, or is nil.
	Sent *bool `json:"sent,omitempty"`
	// Thrown is the history.Exception behind an answer "info" or a crash notice.
	Thrown json.RawMessage `json:"thrown,omitempty"`
	// Swallowed means that the caller was cancelled, and that the library has left no sign of that.
	Swallowed bool `json:"swallowed,omitempty"`

	// An agent adds when the client sent this: Elapsed nanoseconds after the agent had read
	// request After.
	After   int64 `json:"after,omitempty"`
	Elapsed int64 `json:"elapsed,omitempty"`
}

// Capabilities that a client may declare when it is opened.
const (
	CanToken    = "token"    // grants carry fencing tokens
	CanRenew    = "renew"    // answers renew
	CanCheck    = "check"    // answers check
	CanNotify   = "lost"     // sends loss notices
	CanWait     = "wait"     // acquire waits for wait_ms; otherwise the harness retries
	CanDeadline = "deadline" // stops believing in its grant after valid_ms
	CanLease    = "lease"    // grants expire by themselves
	// CanKeep means that the client renews its grants by itself until it
	// releases them or learns of their loss, so they may outlast their leases.
	CanKeep = "keepalive"
	// CanReentrant means that a client can acquire a lock that it already holds, and must
	// then release it as often as it acquired it. Otherwise the harness never tries that.
	CanReentrant = "reentrant"
	// CanExit means that the program exits on purpose when it loses a lock.
	CanExit = "exits"
	// CanActors means that one process serves several actors, whose requests may be open at the
	// same time.
	CanActors = "actors"
	// CanShare means that the lock is a read-write lock: an acquire may have the mode Shared.
	CanShare = "shared"
	// CanCount means that the lock is a semaphore. The answer to open says how many permits it has.
	CanCount = "semaphore"
	// CanShutDown means that the client releases its locks before it answers close.
	CanShutDown = "shutdown"
	// CanSurvive means that grants and tokens survive a restart of the servers.
	CanSurvive = "durable"
	// CanCancel means that the client passes a [Cancel] on to its library.
	CanCancel = "cancel"
	// CanBlock means that an acquire may wait without a limit: see Request.Block.
	CanBlock = "block"
	// CanConfirm means that a release fails if the lock was gone.
	CanConfirm = "confirms"
)

// Capabilities returns all capabilities, in the order of the
// specification.
func Capabilities() []string {
	return []string{
		CanWait, CanToken, CanLease, CanRenew, CanCheck, CanNotify, CanDeadline, CanReentrant, CanKeep, CanExit,
		CanActors, CanShare, CanCount, CanShutDown, CanSurvive, CanCancel, CanBlock, CanConfirm,
	}
}

// CompareLease returns 0 if the lease that a client states fits the requested one, -1 if it is
// too short, and +1 if it is too long. Libraries take a margin off, and servers round up to
// seconds. Beyond that, the timing of the scenarios no longer works.
func CompareLease(stated, requested time.Duration) int {
	switch {
	case stated < requested/2:
		return -1
	case stated > max(10*requested, 2*time.Second):
		return +1
	}
	return 0
}
