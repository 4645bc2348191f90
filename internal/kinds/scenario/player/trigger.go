package player

import (
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/nemesis/network/proxy"
	"github.com/lockcheck/lockcheck/scenarios"
)

// trigger is an event at which an injection begins.
type trigger struct {
	when, by string
	nth      int
	seen     int
	answers  map[string]*proxy.Tally // counters of each client's answers, if the entry needs them
}

func newTrigger(i scenarios.Injection) *trigger {
	return &trigger{when: i.When, by: i.By, nth: max(i.Nth, 1)}
}

// fires reports whether the entry begins at this event. It counts events, so it must see
// each one exactly once and in order.
func (t *trigger) fires(e history.Event) bool {
	return matches(t.when, e) && t.count(e.Process)
}

// firesBefore reports whether the entry begins before the operation that the client is
// about to start. It counts as fires does.
func (t *trigger) firesBefore(client, operation string) bool {
	return t.when == "before-"+operation && t.count(client)
}

func (t *trigger) count(client string) bool {
	if t.seen >= t.nth || t.by != "" && t.by != client {
		return false
	}
	t.seen++
	return t.seen == t.nth
}

// matches reports whether an event matches a moment, which is one of scenarios.Moments.
func matches(moment string, e history.Event) bool {
	switch e.Process {
	case history.Nemesis, history.Resource, history.Observer:
		return false
	case history.Harness:
		return moment == "leader" && e.F == leaderEvent
	}
	switch moment {
	case "grant":
		return e.F == history.Acquire && e.Type == history.OK
	case "check":
		return e.F == history.Check && e.Type == history.OK
	case "lost":
		return e.F == history.Lost
	case "acquire", "renew", "write", "release":
		return e.F == moment && e.Type == history.Invoke
	case "operation":
		return e.Type == history.Invoke
	}
	return false
}

// ends reports whether a fault ends at an event. moment is one of scenarios.Ends.
func ends(moment string, e history.Event) bool {
	switch moment {
	case "grant", "leader":
		return matches(moment, e)
	case "renew", "write", "release":
		return e.F == moment && e.Type == history.OK && e.Process != history.Resource && e.Process != history.Nemesis
	}
	return false
}
