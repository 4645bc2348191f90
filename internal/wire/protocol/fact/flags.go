package fact

import (
	"slices"
	"strings"
)

// Does is a set of flags that say what a request does.
type Does uint32

// The flags of Does.
const (
	Reads   Does = 1 << iota
	Writes       // also set if the request only might write
	Inserts      // rows
	Deletes      // whole keys
	Defines      // changes the schema
	Creates      // a table, an index or the like
	Counts       // draws the next number from a sequence

	Locks       // asks for a lock
	Unlocks     // frees a lock of its session
	Advisory    // the lock has a name, and belongs to the session or its transaction
	RowLock     // the lock is on the rows that the request finds
	UntilCommit // the lock ends with the transaction
	Shared      // the lock is for readers

	Guarded  // the server writes only on a condition that no competitor can meet at the same time
	Subquery // a write has a SELECT in it
	Swaps    // it answers with the old value of what it writes
	Unclear  // the reply does not show whether the request changed anything

	Begins
	Commits
	Aborts
	KeepsSnapshot // it chooses REPEATABLE READ or SERIALIZABLE

	Waits         // for news from the server
	AwaitsReplica // until a replica has the earlier writes
	Upkeep        // of a lease or a subscription
	GrantsLease
	RenewsLease
	Configures // reads or changes a setting
	Plumbing   // drivers send it around a statement
	Unanswered // the server does not reply

	// Unknown means that the request may do more than its facts say: it calls a function, the decoder does not
	// know its command, or a part of it could not be read.
	Unknown

	// Reduces means that the result may stand for rows that it does not list: the statement has an aggregate or window
	// function, DISTINCT ON, OFFSET, or ORDER BY together with LIMIT or FETCH. Only SQL that names a table has it.
	Reduces
)

var doesWords = strings.Fields(`reads writes inserts deletes defines creates counts locks unlocks advisory row-lock until-commit shared guarded subquery swaps unclear
	begins commits aborts keeps-snapshot waits awaits-replica upkeep grants-lease renews-lease configures plumbing unanswered unknown reduces`)

// Any reports whether d has at least one of some flags.
func (d Does) Any(some Does) bool { return d&some != 0 }

func (d Does) String() string { return spell(d, doesWords) }

// MarshalText implements encoding.TextMarshaler.
func (d Does) MarshalText() ([]byte, error) { return []byte(d.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler. It skips the words of later releases.
func (d *Does) UnmarshalText(text []byte) error { return parse(d, text, doesWords) }

// Says is a set of flags that say what a reply contains. A reply to several statements has the flags of all.
type Says uint32

// The flags of Says.
const (
	Done Says = 1 << iota // a confirmation without a number
	Nil
	Negative
	Zero     // or false
	Positive // or true
	Value
	Rows
	Items
	Empty     // there are no rows or items
	Unchanged // the rows that it counts may have stayed as they were
	Queued    // the command runs when its transaction ends
	RolledBack
	Failed
)

var saysWords = strings.Fields("done nil negative zero positive value rows items empty unchanged queued rolled-back failed")

// Any reports whether s has at least one of some flags.
func (s Says) Any(some Says) bool { return s&some != 0 }

func (s Says) String() string { return spell(s, saysWords) }

// MarshalText implements encoding.TextMarshaler.
func (s Says) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler. It skips the words of later releases.
func (s *Says) UnmarshalText(text []byte) error { return parse(s, text, saysWords) }

func spell[F ~uint32](flags F, words []string) string {
	var set []string
	for i, word := range words {
		if flags>>i&1 == 1 {
			set = append(set, word)
		}
	}
	return strings.Join(set, " ")
}

func parse[F ~uint32](flags *F, text []byte, words []string) error {
	*flags = 0
	for word := range strings.FieldsSeq(string(text)) {
		if i := slices.Index(words, word); i >= 0 {
			*flags |= 1 << i
		}
	}
	return nil
}
