// Package sleep provides a sleep that a context can interrupt, and a record of pauses.
package sleep

import (
	"context"
	"time"
)

// For waits for d or until the context ends. It reports whether d has passed.
func For(ctx context.Context, d time.Duration) bool {
	if d <= 0 {
		return ctx.Err() == nil
	}
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
