package watch

import (
	"context"
	"slices"
	"time"
)

// IsDeadlocked reports whether the copies have done nothing for span but wait for locks in a database.
// The server itself sees no deadlock if a request waits for a lock that it holds on another connection.
func (w *Watcher) IsDeadlocked(ctx context.Context, span time.Duration) bool {
	names := w.Copies.Names()
	open := 0
	for _, name := range names {
		a := w.Traffic.Activity(name, 0)
		if a.Last != 0 && w.Since(a.Last) < span {
			return false
		}
		open += a.Open
	}
	if open == 0 || slices.ContainsFunc(names, w.Copies.Runnable) {
		return false
	}
	waits, err := w.Waits(ctx)
	return err == nil && len(waits) >= open
}
