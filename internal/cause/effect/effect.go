// Package effect says what a request does to a lock, and whether the server did it. It reads the texts
// of package wire. What it does not know is Opaque, so that nobody concludes anything from its absence.
package effect

import (
	"strings"
	"time"
)

// Does is a set of things that a request does.
type Does uint

// What requests do. A script or a list of statements does all that its parts do.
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
	Begins      // a transaction
	Ends        // a transaction
	Watches     // makes the next transaction depend on a key
	LocksRows   // until the transaction ends
	Shared      // takes a lock for readers
	Counts      // raises a counter
	Anonymous   // its conditions do not ask who holds the lock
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
}

// Any reports whether d has one of the things in some.
func (d Does) Any(some Does) bool { return d&some != 0 }

var readers = map[string]func(request, answer string) Effect{
	"RESP": redis, "PostgreSQL": sql, "MySQL": sql, "gRPC": etcd,
}

// Of returns the effect of a request in a protocol. answer is "" if none came.
func Of(protocol, request, answer string) Effect {
	if read := readers[protocol]; read != nil {
		return read(request, answer)
	}
	return Effect{Does: Opaque}
}

// words returns a table that gives each of the words in a key its value.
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
