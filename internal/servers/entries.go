package servers

import (
	"context"
	"time"
)

// Entry is a key on a server.
type Entry struct {
	Name string
	// The key expires between these times of this machine's clock. Both are zero for a key without an expiry.
	Earliest, Latest time.Time
}

// Expires reports whether the key has an expiry.
func (e Entry) Expires() bool { return !e.Latest.IsZero() }

// Lister is a Program whose keys can be read with their expiries.
type Lister interface {
	// Entries returns the keys whose names contain a text. It looks at all keys of the server.
	Entries(ctx context.Context, part string) ([]Entry, error)
}

// Eraser is a server from which single entries can be deleted, as by an eviction or an operator.
type Eraser interface {
	// Mentions returns the names of the entries that mention a text. A server that only copies another has none.
	Mentions(ctx context.Context, text string) ([]string, error)
	// Erase deletes an entry that Mentions has returned for a text. The entry may be gone already.
	Erase(ctx context.Context, name, text string) error
}
