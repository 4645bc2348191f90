package checker

import (
	"time"

	"github.com/lockcheck/lockcheck/internal/check/evidence"
)

// Recovery is how long a client may need to work again after a fault on its links or on the
// servers. Libraries back off between attempts to connect, and some repeat an old error meanwhile.
const Recovery = evidence.Recovery

// HangLimit returns how long a call may stay open after its own limit and all faults have ended. lease is the
// requested one. A client may first have to reconnect, and to wait for the end of an old lease.
func HangLimit(lease time.Duration) time.Duration {
	return time.Duration(evidence.HangLimit(int64(lease)))
}

// ShutdownGrace returns how long a lock may still be refused after a holder that promises to release
// it at shutdown has ended. lease is the requested one.
func ShutdownGrace(lease time.Duration) time.Duration {
	return time.Duration(evidence.ShutdownGrace(int64(lease)))
}
