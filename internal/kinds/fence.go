package kinds

import (
	"context"
	"fmt"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/sys/confine"
	"github.com/lockcheck/lockcheck/internal/sys/home"
)

// Fenced runs part with a fence around the program c and its commands. It adds none if c is nil, or in the containers
// of a compose file, which have their own border.
func Fenced(c *program.Config, part explore.Part) explore.Part {
	if c == nil || c.Contained() || home.Away() {
		return part
	}
	return func(ctx context.Context, t *explore.Test) error {
		fence, fenced := confine.Raise(ctx, confine.Options{Enforce: c.Confine, Allowed: c.AllowedAddresses(), Dir: c.Dir})
		c.Fence = fence
		err := part(fenced, t)
		notes, breach := fence.Close()
		t.Result.Notes = append(t.Result.Notes, notes...)
		switch {
		case breach != nil:
			return breach
		case err != nil && notes != nil: // a refusal may be the cause
			return fmt.Errorf("%w\n%s", err, strings.Join(notes, "\n"))
		}
		return err
	}
}
