// Package fact says what a request does, and what its reply says, in the same terms for all protocols.
// Unlike the names of messages, facts do not depend on the length or the spelling of a request.
package fact

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// Request has the facts of a request. A script or a list of statements has those of all its parts.
type Request struct {
	Does Does
	// Objects are the tables or keys that the request names, and Written those of them that it may change.
	Objects, Written Names
	Below            Names // the columns that a condition requires to be less than something
	// Tested are the words in the conditions of a statement that writes, and Matched those of them that must equal
	// something. Moved are the columns that it changes by a step, as in "n = n + 1".
	Tested, Matched, Moved Names
	// Sought has the conditions of a statement: each column that must equal a value, such as "id" or "lower(email)",
	// and each column that must be empty, followed by IsNull. Further stands for all other conditions.
	Sought Names
	// Joined has "TABLE AS NAME" for each table of a read with JOIN in PostgreSQL, whose FOR UPDATE OF needs that name.
	Joined  Names
	Origin  string        // the FILE:LINE that a comment in the statement names, or ""
	Counter string        // the key that it increments, or ""
	Lease   time.Duration // the longest expiry that it sets
	Method  string        // of HTTP, or ""
	// Form is a hash that is equal for requests which differ only in their values, keys and numbers.
	Form uint64
}

// ShortForm returns Form in the size that histories keep.
func (r Request) ShortForm() uint32 { return uint32(r.Form>>32 ^ r.Form) }

// Parts of Request.Sought.
const IsNull, Further = " IS NULL", "…"

// As separates the table from its name in Request.Joined.
const As = " AS "

// Then returns the facts of a request that consists of r and next.
func (r Request) Then(next Request) Request {
	if next.Objects.overflows(r.Objects) {
		r.Does |= Unknown
	}
	return Request{
		r.Does | next.Does, r.Objects.With(next.Objects.List()...), r.Written.With(next.Written.List()...), r.Below.With(next.Below.List()...),
		r.Tested.With(next.Tested.List()...), r.Matched.With(next.Matched.List()...), r.Moved.With(next.Moved.List()...),
		r.Sought.With(next.Sought.List()...), r.Joined.With(next.Joined.List()...),
		cmp.Or(r.Origin, next.Origin), cmp.Or(next.Counter, r.Counter), max(r.Lease, next.Lease), r.Method, r.Form*31 + next.Form,
	}
}

// Add notes a table or a key.
func (r *Request) Add(object string, written bool) {
	if Names(object).overflows(r.Objects) {
		r.Does |= Unknown
	}
	if r.Objects = r.Objects.With(object); written {
		r.Written = r.Written.With(object)
	}
}

// Reply has the facts of a reply.
type Reply struct {
	Says Says
	// Code is the server's code for an error, such as "40P01" or "NOSCRIPT". In HTTP it is the status.
	Code          string
	InTransaction bool // the connection has an open transaction afterwards
}

// Error returns the reply to a request that has failed.
func Error(code string) Reply { return Reply{Says: Failed, Code: code} }

// Count returns the reply that a number gives.
func Count(n int) Reply { return Reply{Says: [...]Says{Negative, Zero, Positive}[cmp.Compare(n, 0)+1]} }

// Names is an ordered set of names. It is a string, so that facts can be compared with ==.
type Names string

const (
	separator    = "\x00"
	longestNames = 512 // bytes; a request that names more is Unknown
)

// List returns the names.
func (n Names) List() []string {
	if n == "" {
		return nil
	}
	return strings.Split(string(n), separator)
}

// With returns n plus the given names. It leaves out a name that would make the set longer than longestNames.
func (n Names) With(names ...string) Names {
	for _, name := range names {
		if name != "" && !Names(name).overflows(n) && !slices.Contains(n.List(), name) {
			n = Names(strings.TrimPrefix(string(n)+separator+name, separator))
		}
	}
	return n
}

func (n Names) overflows(earlier Names) bool { return len(earlier)+len(n) > longestNames }
