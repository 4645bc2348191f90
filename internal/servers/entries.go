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
