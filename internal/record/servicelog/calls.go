package servicelog

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// API is the name of the server that stands in for an outside API.
const API = "api"

// Role says what a call did. It is "" for one that touches neither locks nor data.
type Role string

// Roles of calls.
const (
	Locks   Role = "locks"
	Denied  Role = "denied" // it asked for a lock, and did not get it
	Waits   Role = "waits"  // for news from the server
	Unlocks Role = "unlocks"
	Reads   Role = "reads"
	Writes  Role = "writes" // or it may have
	Counts  Role = "counts" // it draws the next number from a counter
	Begins  Role = "begins"
	Commits Role = "commits"
	Aborts  Role = "aborts"
)

// Call is what a copy sent to a server, with the reply. It has no values but keys.
type Call struct {
	Copy       string `json:"copy"`
	Server     string `json:"server"`
	Data       bool   `json:"data,omitempty"` // the server is the second one
	Connection int    `json:"connection"`
	Protocol   string `json:"protocol,omitempty"`
	Encrypted  bool   `json:"encrypted,omitempty"`
	Name       string `json:"name"`
	Text       string `json:"text"` // the longer form of Name
	Answer     string `json:"answer,omitempty"`
	// Command and Number are its place among the copy's calls, as in scenarios.Message.
	Command string `json:"command"`
	Number  int    `json:"message"`

	Role        Role          `json:"role,omitempty"`
	Objects     []string      `json:"objects,omitempty"`      // the tables or keys that it names
	Lease       time.Duration `json:"lease_ns,omitempty"`     // of the lock that it takes
	UntilCommit bool          `json:"until_commit,omitempty"` // that lock ends with the transaction
	Failed      bool          `json:"failed,omitempty"`       // the server answered with an error
	Lost        bool          `json:"lost,omitempty"`         // its connection ended before the copy had the reply
	Polled      bool          `json:"polled,omitempty"`       // idle copies send it too, but this time it has found work

	Facts `json:"facts,omitzero"`
	// Shape is that of protocol.Message, Digest a hash of the call's bytes, and Background means that idle copies send the
	// call too. Histories have none of them.
	Digest     uint32 `json:"digest,omitempty"`
	Shape      string `json:"shape,omitempty"`
	Background bool   `json:"background,omitempty"`
	// Columns has the digests of protocol.Message for the reply. Histories have only the Result that follows from them.
	Columns []byte `json:"columns,omitempty"`

	Sent      int64 `json:"sent"`
	HeldUntil int64 `json:"held_until,omitempty"` // 0 unless the proxy held it back
	Answered  int64 `json:"answered,omitempty"`
}

// Generalize applies a function to the patterns of the keys that the call names.
func (c *Call) Generalize(f func(pattern string) string) {
	if c.IsSQL() || c.Protocol == "HTTP" {
		return
	}
	c.Objects, c.Written, c.Counter = slices.Clone(c.Objects), slices.Clone(c.Written), f(c.Counter)
	for _, patterns := range [][]string{c.Objects, c.Written} {
		for i, pattern := range patterns {
			patterns[i] = f(pattern)
		}
	}
	if verb, key, named := strings.Cut(c.Command, ":"); named {
		c.Command = verb + ":" + f(key)
	}
}

// From returns the earliest time at which the call can have had its effect.
func (c *Call) From() int64 {
	if c.Answered != 0 && c.Answered < c.HeldUntil { // only its reply was held back
		return c.Sent
	}
	return max(c.Sent, c.HeldUntil)
}

// At returns the time by which the call had its effect.
func (c *Call) At() int64 { return max(c.Sent, c.HeldUntil, c.Answered) }

// Calls is a list of calls.
type Calls []*Call

// Where returns the calls that meet a condition.
func (all Calls) Where(condition func(*Call) bool) Calls {
	return slices.DeleteFunc(slices.Clone(all), func(c *Call) bool { return !condition(c) })
}

// With returns the calls with one of some roles, unless they failed.
func (all Calls) With(roles ...Role) Calls {
	return all.Where(func(c *Call) bool { return !c.Failed && slices.Contains(roles, c.Role) })
}

// Of returns the calls of a copy.
func (all Calls) Of(name string) Calls {
	return all.Where(func(c *Call) bool { return c.Copy == name })
}

// After returns the calls that follow c in the list.
func (all Calls) After(c *Call) Calls { return all[slices.Index(all, c)+1:] }

// Before returns the calls that precede c in the list.
func (all Calls) Before(c *Call) Calls { return all[:max(0, slices.Index(all, c))] }

// Beside returns the calls on the connection of c.
func (all Calls) Beside(c *Call) Calls {
	return all.Where(func(other *Call) bool { return other.Connection == c.Connection })
}

// ByEffect returns the calls ordered by [Call.At].
func (all Calls) ByEffect() Calls {
	return slices.SortedStableFunc(slices.Values(all), func(a, b *Call) int { return cmp.Compare(a.At(), b.At()) })
}

// First returns the first call, or nil.
func (all Calls) First() *Call {
	if len(all) == 0 {
		return nil
	}
	return all[0]
}

// Last returns the last call, or nil.
func (all Calls) Last() *Call { return all[max(0, len(all)-1):].First() }

// End returns the call that ends the transaction of c, or c itself if it is in none.
func (all Calls) End(c *Call) *Call {
	if next := all.After(c).Beside(c).With(Begins, Commits, Aborts).First(); next != nil && next.Role != Begins {
		return next
	}
	return c
}

// Release returns the call that frees the lock which c took, or nil.
func (all Calls) Release(c *Call) *Call {
	if c.UntilCommit {
		return all.End(c)
	}
	unlocks := all.After(c).Of(c.Copy).With(Unlocks)
	return cmp.Or(unlocks.Where(c.Shares).First(), unlocks.First())
}

// leaseBegan returns the earliest time at which the lease of a lock can have begun. etcd grants it in an earlier call.
func (all Calls) leaseBegan(lock *Call) int64 {
	grants := all.Before(lock).Where(func(c *Call) bool { return c.Does.Any(fact.GrantsLease) })
	return cmp.Or(grants.Last(), lock).From()
}

// WasDenied reports whether the last attempt at a lock was refused.
func (all Calls) WasDenied() bool {
	last := all.With(Locks, Denied).Last()
	return last != nil && last.Role == Denied
}

// Wrote reports whether the calls have changed rows or keys.
func (all Calls) Wrote() bool {
	return slices.ContainsFunc(all.With(Writes), func(c *Call) bool { return !c.HadNoEffect() && !c.Does.Any(fact.Creates) })
}

// During returns what a copy sent while it had a request. That includes the calls for its other requests.
func (all Calls) During(r Request) Calls {
	return all.Of(r.Copy).Where(func(c *Call) bool { return r.Sent <= c.Sent && c.Sent <= r.Answered })
}

// Hold is the time for which a copy relied on a lock.
type Hold struct {
	Copy     string
	From, To int64
}

// Holds returns a Hold for each granted lock. If the lock was not released, the hold ends at the copy's last call.
func (all Calls) Holds() (holds []Hold) {
	for _, c := range all.With(Locks) {
		if end := cmp.Or(all.Release(c), all.Of(c.Copy).Last()); c.Answered != 0 {
			holds = append(holds, Hold{c.Copy, c.At(), max(c.At(), end.Sent, end.HeldUntil)})
		}
	}
	return holds
}
