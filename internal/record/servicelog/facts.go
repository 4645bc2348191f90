package servicelog

import (
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// Facts describe what a call does and what its reply says. Rules must use the facts, not the display texts of the call.
type Facts struct {
	Does    fact.Does     `json:"does,omitempty"`
	Written []string      `json:"written,omitempty"` // those of Call.Objects that it may change
	Below   []string      `json:"below,omitempty"`   // see fact.Request for this list and the next six fields
	Tested  []string      `json:"tested,omitempty"`
	Matched []string      `json:"matched,omitempty"`
	Moved   []string      `json:"moved,omitempty"`
	Sought  []string      `json:"sought,omitempty"`
	Joined  []string      `json:"joined,omitempty"`
	Origin  string        `json:"origin,omitempty"`
	Counter string        `json:"counter,omitempty"` // the one of Call.Objects that it increments
	Expiry  time.Duration `json:"expiry_ns,omitempty"`
	// Form is a hash of the call without its values and keys, and Keys one of its exact keys.
	Form uint32 `json:"form,omitempty"`
	Keys uint32 `json:"keys,omitempty"`

	Says          fact.Says `json:"says,omitempty"`
	Code          string    `json:"code,omitempty"`
	InTransaction bool      `json:"in_transaction,omitempty"`
	// Result is equal for replies that differ at most in their generated values. It is 0 if that is not known.
	// It is a keyed hash, which reveals no value, and means something only within one test.
	Result uint32 `json:"result,omitempty"`
	// Generated means that Result leaves out a value, because that value differs between equal runs.
	Generated bool `json:"generated,omitempty"`
}

// Interpret sets the role of a call from its facts, and what follows from that role.
func (c *Call) Interpret() {
	c.Role, c.Failed, c.Lease = c.role(), c.Says.Any(fact.Failed), 0
	if c.UntilCommit = c.Role == Locks && c.Does.Any(fact.UntilCommit); c.Role == Locks {
		c.Lease = c.Expiry // the data never shows a lock that expires before the next call
	}
	switch {
	case c.Role == Locks && c.Does.Any(fact.Guarded) && c.HadNoEffect():
		c.Role = Denied
	case c.Role == Commits && c.Says.Any(fact.RolledBack|fact.Nil):
		c.Role = Aborts
	}
}

func (c *Call) role() Role {
	switch does := c.Does; {
	case does.Any(fact.Waits) && !c.Polled:
		return Waits
	case does.Any(fact.Upkeep) && c.Server != API:
		return ""
	case does.Any(fact.Locks) && (does.Any(fact.Advisory) || does.Any(fact.Guarded) && !does.Any(fact.RowLock)):
		return Locks
	case does.Any(fact.Unlocks):
		return Unlocks
	case does.Any(fact.Writes | fact.Waits):
		return Writes
	case does.Any(fact.Locks):
		return Locks
	case does.Any(fact.Aborts):
		return Aborts
	case does.Any(fact.Commits):
		return Commits
	case does.Any(fact.Reads):
		return Reads
	case does.Any(fact.Begins):
		return Begins
	case does.Any(fact.Counts):
		return Counts
	}
	return ""
}

// HadNoEffect reports whether the reply shows that the server has not done what the call asked for.
func (c *Call) HadNoEffect() bool {
	switch {
	case c.Does.Any(fact.Unclear):
		return false
	case c.Does.Any(fact.Swaps):
		return c.Does.Any(fact.Guarded) && c.Says == fact.Value
	}
	return c.Says == fact.Nil || c.Says == fact.Zero || c.Says == fact.Negative
}

// FoundNothing reports whether a call has no reply yet, or one without rows or items.
func (c *Call) FoundNothing() bool {
	return slices.Contains([]fact.Says{0, fact.Nil, fact.Zero, fact.Rows | fact.Empty, fact.Items | fact.Empty}, c.Says)
}

// Gist is equal for replies that differ only in their values and positive numbers.
type Gist struct {
	says fact.Says
	code string
}

// Gist returns the gist of the call's reply.
func (c *Call) Gist() Gist { return Gist{c.Says, c.Code} }

// LacksScript reports whether Redis did not know the call's script. Clients then send it by themselves.
func (c *Call) LacksScript() bool { return c.Code == "NOSCRIPT" }

// ChecksAndWrites reports whether the call is a write with a subquery, such as INSERT … WHERE NOT EXISTS (SELECT …).
func (c *Call) ChecksAndWrites() bool { return c.Role == Writes && c.Does.Any(fact.Subquery) }

// MayCheck is like ChecksAndWrites, but it is also true for a statement that could not be read in full, or that calls a procedure.
func (c *Call) MayCheck() bool {
	return c.ChecksAndWrites() || c.Role == Writes && c.IsSQL() && c.Does.Any(fact.Unknown)
}

// Repeats reports whether two calls are the same statement, or the same command for the same keys. Their values may differ.
func (c *Call) Repeats(other *Call) bool { return c.Form == other.Form && c.Keys == other.Keys }

// Resembles is like Repeats, but the keys may differ in their numbers and ids.
func (c *Call) Resembles(other *Call) bool {
	return c.Command == other.Command && c.Form == other.Form && slices.Equal(c.Objects, other.Objects)
}

// Shares reports whether two calls name the same table or key. A call of which nothing is known shares with all.
func (c *Call) Shares(other *Call) bool { return c.meets(c.Objects, other) }

// Affects is like Shares, but only the tables and keys count that c may change.
func (c *Call) Affects(other *Call) bool {
	if c.Written == nil { // only the data has shown that it writes
		return c.Shares(other)
	}
	return c.meets(c.Written, other)
}

func (c *Call) meets(names []string, other *Call) bool {
	isBlank := func(c *Call) bool { return c.Objects == nil && c.Does.Any(fact.Unknown) }
	return c.Server == other.Server && (c.Objects == nil && other.Objects == nil || isBlank(c) || isBlank(other) ||
		slices.ContainsFunc(names, other.Uses))
}

// Uses reports whether the call names a table or a key. Tables may differ in case and schema, but keys must be equal.
func (c *Call) Uses(name string) bool {
	if !c.IsSQL() {
		return slices.Contains(c.Objects, name)
	}
	return slices.ContainsFunc(c.Objects, func(table string) bool { return schema.Same(table, name) })
}

// MayShare is like Shares, but it is also true if a call may touch more than it names.
func (c *Call) MayShare(other *Call) bool {
	return c.Shares(other) || c.Server == other.Server && (c.Does|other.Does).Any(fact.Unknown)
}

// IsSQL reports whether the call goes to a relational database.
func (c *Call) IsSQL() bool { return c.Protocol == "PostgreSQL" || c.Protocol == "MySQL" }
