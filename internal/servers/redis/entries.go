package redis

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/servers"
)

// Answers to PTTL.
const (
	noExpiry = -1
	noKey    = -2
)

var globEscapes = strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`)

// Entries implements servers.Lister.
func (r *redis) Entries(ctx context.Context, part string) (all []servers.Entry, err error) {
	err = withConn(ctx, r.address(), func(c conn) error {
		names, err := ask[[]any](c, "KEYS", "*"+globEscapes.Replace(part)+"*")
		if err != nil {
			return err
		}
		for _, name := range names {
			e := servers.Entry{Name: fmt.Sprint(name)}
			asked := time.Now()
			left, err := ask[int](c, "PTTL", e.Name)
			switch {
			case err != nil:
				return err
			case left == noKey:
				continue
			case left != noExpiry:
				e.Earliest = asked.Add(time.Duration(left-1) * time.Millisecond) // the server's clock counts whole milliseconds
				e.Latest = time.Now().Add(time.Duration(left) * time.Millisecond)
			}
			all = append(all, e)
		}
		return nil
	})
	return all, err
}

// Mentions implements servers.Eraser. An entry is a key.
func (r *redis) Mentions(ctx context.Context, text string) (names []string, err error) {
	if role, err := r.Role(ctx); role != servers.Primary {
		return nil, err
	}
	entries, err := r.Entries(ctx, text)
	for _, e := range entries {
		names = append(names, e.Name)
	}
	return names, err
}

// Erase implements servers.Eraser.
func (r *redis) Erase(ctx context.Context, name, _ string) error {
	return withConn(ctx, r.address(), func(c conn) error {
		_, err := ask[int](c, "DEL", name)
		return err
	})
}
