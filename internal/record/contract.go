package record

import "github.com/lockcheck/lockcheck/history"

// This file has what a run observes of an undisturbed client, beside its answers.

// Events of the process "harness". The value of each has the type of the same name.
const (
	CrashEvent    = "crashed" // its error is the exception's message
	LeaseEvent    = "lease"   // its key is that of the lock
	UsageEvent    = "usage"
	IdleEvent     = "idle"
	PollingEvent  = "polling"
	LeftoverEvent = "leftover"
)

// Crash is an exception that has ended a thread in the background of a client.
type Crash struct {
	Client string             `json:"client"`
	Thrown *history.Exception `json:"thrown,omitempty"`
}

// Lease is what a renewal has left on the server. Times are in nanoseconds.
type Lease struct {
	Client string `json:"client"`
	Call   string `json:"call"` // history.Renew or BackgroundRenewal
	// Request is what the client sent for a renewal in the background, or "".
	Request  string `json:"request,omitempty"`
	Declared int64  `json:"declared_ns"`
	// The server's expiry came at least and at most so long after the call.
	Least int64 `json:"least_ns"`
	Most  int64 `json:"most_ns"`
}

// BackgroundRenewal is the Lease.Call of a renewal that the library has made by itself.
const BackgroundRenewal = "background renewal"

// Use is what an experiment repeats, in the plural.
type Use string

// Uses of a lock.
const (
	Visits     Use = "uses of one lock"
	NewNames   Use = "uses of new names"
	FailedWait Use = "waits that timed out"
	HandOvers  Use = "hand-overs"
)

// Usage is an experiment: a client repeats one use in rounds, and each round doubles the number of uses so far.
type Usage struct {
	Client string   `json:"client"`
	Use    Use      `json:"use"`
	Rounds []Sample `json:"rounds"` // the first is from before any use
	// Rested is a sample from some seconds after the last round. It is nil unless that round has shown growth.
	Rested *Sample `json:"rested,omitempty"`
}

// Sample is what a client's process uses while it holds no lock. A number is 0 if it was not measured.
type Sample struct {
	Uses        int64 `json:"uses"` // so far
	Threads     int64 `json:"threads,omitempty"`
	Connections int64 `json:"connections,omitempty"`
	Memory      int64 `json:"memory,omitempty"` // in bytes
}

// Idle counts the requests of a client that holds no lock and waits for none, during one lease.
type Idle struct {
	Client string `json:"client"`
	Before int64  `json:"before"` // before the uses
	Uses   int64  `json:"uses"`
	After  int64  `json:"after"` // some leases after the last release
	// Named is a request of that later time which names a released lock, or "".
	Named string `json:"named,omitempty"`
}

// Polling says how many requests a waiter has sent while the lock was held.
type Polling struct {
	PerSecond float64 `json:"per_second"` // to the busiest server
	Peak      float64 `json:"peak"`       // the same, in the quickest run of 32 calls
}

// Leftover counts the keys without an expiry that have stayed on a server after their locks were released.
type Leftover struct {
	Names   int    `json:"names"` // of locks
	Keys    int    `json:"keys"`
	Example string `json:"example"`
}
