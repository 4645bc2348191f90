// Package effect says what a request does to a lock, and whether the server did it. Its input is
// the text of a wire.Call. An unknown request is marked Opaque, because it may have done anything.
package effect

import (
	"strings"
	"time"
)

// Does is a set of flags that say what a request does.
type Does uint

// The flags of Does. A script or a list of statements has the flags of all its parts.
const (
	Reads   Does = 1 << iota
	Takes        // writes the lock
	Extends      // sets the expiry of a lock that exists
	Deletes
	Updates // changes a row; only the client's operation tells whether that takes, extends or deletes
	Guarded // the server acts only on a condition besides the lock's name

	Forever     // takes without an expiry
	Member      // takes by joining a collection that keeps no time for its members
	Queues      // joins a queue
	Session     // takes or deletes a lock that belongs to the connection
	UntilCommit // takes a lock that ends with the transaction
	Begins      // begins a transaction
	Ends        // ends a transaction, or a session of ZooKeeper
	Watches     // makes the next transaction depend on a key
	LocksRows   // locks rows until the transaction ends
	Shared      // takes a lock for readers
	Counts      // raises a counter
	Anonymous   // its conditions do not ask who holds the lock
	Recounts    // its count of rows does not tell a write from a row that it left as it was
	Creates     // creates a node of ZooKeeper
	Ephemeral   // the node ends with its session, which outlives a connection
	Sequential  // the node has a number from the server, so it belongs to one attempt
	Script
	Opaque
)

// Outcome says whether the server did what was asked.
type Outcome int

// Outcomes of requests.
const (
	Unknown Outcome = iota // no answer came, or it does not tell
	Yes
	No
	Error
	queued // until Relate has seen the end of its transaction
)

// Effect is what a request did.
type Effect struct {
	Does
	Outcome Outcome
	Keys    []string      // that the request names
	Deleted []string      // the keys that it deletes whole
	Counter string        // the key that it counts in, or ""
	Lease   time.Duration // that it asks for, if HasLease
	// HasLease means that the request shows the length of its lease.
	HasLease bool
	// AnyServer means that all servers have the same data.
	AnyServer bool
	// KeptSession means that the request extended its client's session, as each request that ZooKeeper serves does.
	KeptSession bool
	// Place is that of the sequential node which the request created, asked to delete, or listed as the lowest.
	Place Place
}

// Any reports whether d has at least one of the flags in some.
func (d Does) Any(some Does) bool { return d&some != 0 }

var readers = map[string]func(request, answer string) Effect{
	"RESP": redis, "PostgreSQL": sql, "MySQL": sql, "gRPC": etcd, "ZooKeeper": zooKeeper,
}

// Of returns the effect of a request in a protocol. answer is "" if none came.
func Of(protocol, request, answer string) Effect {
	if read := readers[protocol]; read != nil {
		return read(request, answer)
	}
	return Effect{Does: Opaque}
}

// words expands a table whose keys are lists of words into one entry per word.
func words(groups map[string]Does) map[string]Does {
	table := map[string]Does{}
	for group, does := range groups {
		for word := range strings.FieldsSeq(group) {
			table[word] = does
		}
	}
	return table
}

func lookUp(table map[string]Does, word string) Does {
	if does, known := table[word]; known {
		return does
	}
	return Opaque
}
