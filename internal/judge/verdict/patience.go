package verdict

import (
	"time"

	"github.com/lockcheck/lockcheck/checker"
)

// Patience returns how long a client must ask for a lock in vain until liveness is certainly
// violated, in a story of moves whose faults are healed and whose living holders have released.
// lease is the requested lease, or the stated one if that is longer. broken says that a fault of the
// story hit links or servers.
//
// The client must begin an attempt at least once a lease, and the last one after this time. If
// attempts take longer than that, it must make three after this time.
func Patience(lease time.Duration, broken bool) time.Duration {
	taken := lease // by a client that died, or whose release got no answer
	if broken {
		taken = max(taken, checker.Recovery)
	}
	const margin = 10 * time.Millisecond
	return taken + lease + checker.DefaultGrace + margin
}
