package servicelog

import (
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// IsCompanion reports whether a name in [Call.Copy] is that of a further program beside the service, such as its worker.
func IsCompanion(name string) bool { return name != "A" && name != "B" && name != "" }

// LongestParking is how long queued work may have to wait. It is below the time after which clients give up on a call.
const LongestParking = 2 * time.Second

// Queues says how the companions and the timers of a service find the work that its requests have queued.
type Queues struct {
	// Followed means that a poll which finds work counts as a call. With AnyPoll that holds for all polls, and otherwise
	// for those that wait in the server, and for those whose shapes are in Polls.
	Followed, AnyPoll bool
	Polls             map[string]bool
	// Defers means that the work can wait until the requests have their answers.
	Defers bool
	// Openers has the shapes of the calls with which a timer begins to look for work: its lock, or else its poll.
	// The value says whether requests send such a call too.
	Openers map[string]bool
	// Probes has the shapes of the reads that the second copy may not send during a first try. Nobody knows yet which of
	// them find work, and the timers of both copies often run at the same moment.
	Probes map[string]bool
}

// Waited reports whether a call waits in the server for news, such as BLPOP.
func (c *Call) Waited() bool { return c.Does.Any(fact.Waits) }

// Work returns the calls that no request has sent itself: those of companions, and those of a copy from the first
// poll on that has found work.
func (all Calls) Work() Calls {
	polled := map[string]bool{}
	return all.Where(func(c *Call) bool {
		polled[c.Copy] = polled[c.Copy] || c.Polled
		return IsCompanion(c.Copy) || polled[c.Copy]
	})
}

// Companions returns the names of the companions that have sent some calls, in the order of their first calls.
func (all Calls) Companions() (names []string) {
	for _, c := range all {
		if IsCompanion(c.Copy) && !slices.Contains(names, c.Copy) {
			names = append(names, c.Copy)
		}
	}
	return names
}

// Held returns the first call that a story has held back, or nil.
func (all Calls) Held() *Call {
	return all.Where(func(c *Call) bool { return c.HeldUntil != 0 }).First()
}
