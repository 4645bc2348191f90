package verdict

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/check/evidence"
	"github.com/lockcheck/lockcheck/internal/check/spec"
	"github.com/lockcheck/lockcheck/internal/record"
)

// This file has what the users of a lock should know about it, although it violates nothing.

// busyLoop is the number of calls a second from which a waiter gets a note.
const busyLoop = 250

// Habits adds up what stories have shown of a lock. The zero value has seen none.
type Habits struct {
	handOvers []time.Duration
	polling   record.Polling
	leftover  *record.Leftover
	growth    string // the note on an undecided experiment, or ""

	allLiveOn, noEntry, unconfirmed bool // see Notes and Untested
}

// Add adds a history.
func (x *Habits) Add(h *history.History) {
	r := evidence.Read(h, evidence.Options{})
	handOvers, _ := WaitTimes(h)
	x.handOvers = append(x.handOvers, handOvers...)
	x.addNotes(r)
	x.unconfirmed = x.unconfirmed || spec.Client{Run: r}.ReleasesUnconfirmed()
}

func (x *Habits) addNotes(r *evidence.Run) {
	for _, e := range r.Other {
		var polling record.Polling
		switch {
		case e.Process != history.Harness:
		case e.F == record.PollingEvent && json.Unmarshal(e.Value, &polling) == nil:
			x.polling.PerSecond = max(x.polling.PerSecond, polling.PerSecond)
			x.polling.Peak = max(x.polling.Peak, polling.Peak)
		case e.F == record.AllLiveOnEvent:
			x.allLiveOn = true
		case e.F == record.NoEntryEvent:
			x.noEntry = true
		case e.F == record.LeftoverEvent:
			_ = json.Unmarshal(e.Value, &x.leftover) // this program wrote the event
		}
	}
	for _, o := range r.Observations() {
		if o.Usage == nil || spec.Leaked(o.Usage) != nil {
			continue
		}
		for _, resource := range evidence.Resources {
			if spec.Undecided(o.Usage, resource) {
				x.growth = resource.Describe(o.Usage) + "; that is a leak, or a cache that the experiment could not fill"
			}
		}
	}
}

// Waiting says how quickly a waiter gets a released lock, and how often it asks. It returns "" if nobody waited.
func (x *Habits) Waiting() string {
	if len(x.handOvers) == 0 {
		return ""
	}
	slices.Sort(x.handOvers)
	median := max(time.Millisecond, x.handOvers[len(x.handOvers)/2].Round(time.Millisecond))
	text := fmt.Sprintf("A waiter typically got a released lock within %v", median)
	if x.polling.PerSecond >= 1 {
		text += fmt.Sprintf(", and sent %.0f calls a second while it waited", x.polling.PerSecond)
	}
	return text
}

// Notes returns a sentence for each habit that may harm a deployment.
func (x *Habits) Notes() (notes []string) {
	if x.polling.Peak >= busyLoop {
		notes = append(notes, fmt.Sprintf("a waiter hardly pauses: it sent up to %.0f calls a second to one server", x.polling.Peak))
	}
	if l := x.leftover; l != nil {
		notes = append(notes, fmt.Sprintf("keys stay on the server for ever: %d names of locks left %d keys without an expiry, such as %q", l.Names, l.Keys, l.Example))
	}
	if x.growth != "" {
		notes = append(notes, x.growth)
	}
	if x.unconfirmed {
		notes = append(notes, "a release reports success although the lock's entry is gone from the servers, so it does not show that the lock was held to the end")
	}
	return notes
}

// Untested says which moves could not test what they are for, and why.
func (x *Habits) Untested() (all []string) {
	if x.allLiveOn {
		all = append(all, "whether a held lock keeps its process alive (the process outlives its main thread without a lock too, and a holder then keeps its lock: close the client on every path)")
	}
	if x.noEntry {
		all = append(all, "the loss of the lock's entry (no entry on the servers names the lock only while it is held)")
	}
	return all
}

// WaitTimes returns how long each waiter needed to get a released lock, and the longest time by which a wait has outlasted
// its limit. It looks only at the time before the first fault.
func WaitTimes(h *history.History) (handOvers []time.Duration, overdue time.Duration) {
	calm := int64(history.Never)
	if faults := Faults(h); len(faults) > 0 {
		calm = faults[0].From
	}
	released := map[*history.Op]int64{} // by waiter: the call of the last release during its wait
	var waiters []*history.Op
	for i := range h.Ops {
		op := &h.Ops[i]
		limit, _ := h.WaitLimit(op)
		waiters = slices.DeleteFunc(waiters, func(w *history.Op) bool { return w.Ret < op.Call })
		switch {
		case op.Ret >= calm:
		case limit > op.Call:
			overdue = max(overdue, time.Duration(op.Ret-limit))
			waiters = append(waiters, op)
		case evidence.Released(op):
			for _, w := range waiters {
				if w.Key == op.Key && w.Outcome == history.Done {
					released[w] = op.Call
				}
			}
		}
	}
	for w, at := range released {
		handOvers = append(handOvers, time.Duration(w.Ret-at))
	}
	return handOvers, overdue
}
