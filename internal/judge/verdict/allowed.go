package verdict

import (
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/record"
)

// This file says what a correct lock may do in a story that nobody wrote excuses for: one of moves,
// or one with faults at messages.

// allowances lists the violations that a correct lock cannot prevent.
var allowances = []struct {
	properties []string
	excuse     record.Excuse
	applies    func(*facts) bool
}{
	// A client cannot notice the end of its lease while it is frozen or cut off, or while the story
	// makes it work on without a renewal. The checker decides whether it could have noticed.
	{[]string{checker.Mutex}, record.Excuse{Unnoticeable: true}, func(*facts) bool { return true }},
	// A resource that gets no token cannot recognise the write of such a client.
	{[]string{checker.Fence, checker.State}, record.Excuse{}, func(f *facts) bool { return !f.allCan(client.CanToken) }},
	// The holders of a semaphore write at the same time.
	{[]string{checker.State}, record.Excuse{}, func(f *facts) bool { return f.permits > 1 }},
}

// deriveExcuses adds the excuses that follow from the capabilities of the clients.
func (f *facts) deriveExcuses() {
	for _, a := range allowances {
		for _, property := range a.properties {
			if a.applies(f) {
				f.excuses[property] = append(f.excuses[property], a.excuse)
			}
		}
	}
}

// allCan reports whether every client declared a capability.
func (f *facts) allCan(capability string) bool {
	for name := range f.clients {
		if !f.can(name, capability) {
			return false
		}
	}
	return true
}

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
