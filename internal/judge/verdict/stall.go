package verdict

import (
	"time"

	"github.com/lockcheck/lockcheck/history"
)

// Stall returns the longest time for which the machine kept lockcheck waiting during a run.
func Stall(h *history.History) time.Duration { return time.Duration(read(h).stall) }
