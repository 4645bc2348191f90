package oracle

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/lockcheck/lockcheck/history"
)

// RandomSmall returns a history of up to six operations on one lock. No service made
// it: times, outcomes, leases, tokens and news are random. Most are only possible
// with a broken lock.
func RandomSmall(r *rand.Rand) []history.Event {
	const ms = int64(time.Millisecond)
	var (
		events    []history.Event
		now       int64
		token     int64
		open      = make([]string, 2+r.IntN(2)) // by client: the open operation
		remaining = 2 + r.IntN(5)               // remaining operations
		leases    = r.IntN(4) > 0
		tokens    = r.IntN(2) == 0
		deadline  = leases && r.IntN(4) == 0
		mixed     = r.IntN(2) == 0 // each answer may lack its lease or its token
	)
	states := func() bool { return !mixed || r.IntN(3) > 0 }
	for remaining > 0 || r.IntN(8) > 0 {
		now += 1 + r.Int64N(200*ms)
		if r.IntN(8) == 0 {
			now += r.Int64N(2000 * ms)
		}
		i := r.IntN(len(open))
		e := history.Event{Index: int64(len(events)), Time: now, Process: string(rune('A' + i)), F: open[i], Key: "k"}
		switch {
		case r.IntN(20) == 0:
			e.Type, e.F = history.Info, history.Lost
			if r.IntN(4) == 0 {
				e.Key = ""
			}
		case open[i] != "":
			open[i] = ""
			e.Type = []history.Type{history.OK, history.OK, history.OK, history.Fail, history.Info}[r.IntN(5)]
			if e.Type == history.Fail && r.IntN(3) == 0 {
				e.Error = unsent.why
			}
			if e.Type != history.OK {
				break
			}
			switch e.F {
			case history.Check:
				e.Value = strconv.AppendBool(nil, r.IntN(2) == 0)
			case history.Acquire, history.Renew:
				if leases && states() {
					e.TTL = (1 + r.Int64N(5)) * 100 * ms
				}
				if deadline {
					e.Until = now + r.Int64N(500*ms)
				}
				if tokens && e.F == history.Acquire && states() {
					token += r.Int64N(5) - 1
					t := token
					e.Token = &t
				}
			}
		case remaining > 0:
			remaining--
			e.Type = history.Invoke
			e.F = []string{history.Acquire, history.Acquire, history.Acquire, history.Renew,
				history.Release, history.Release, history.Check}[r.IntN(7)]
			open[i] = e.F
		default:
			continue
		}
		events = append(events, e)
	}
	return events
}

// Minimise removes operations and notices as long as wrong still holds for the rest.
func Minimise(events []history.Event, wrong func([]history.Event) bool) []history.Event {
	for again := true; again; {
		again = false
		for i := len(events) - 1; i >= 0; i-- {
			if i >= len(events) || events[i].Type != history.Invoke && events[i].F != history.Lost {
				continue
			}
			if less := without(events, i); wrong(less) {
				events, again = less, true
			}
		}
	}
	return events
}

// without returns the events without event i, its answer and its effects.
func without(events []history.Event, i int) []history.Event {
	e := events[i]
	less := slices.Clone(events[:i])
	answered := e.Type != history.Invoke
	for _, other := range events[i+1:] {
		switch {
		case other.Op != nil && *other.Op == e.Index:
		case !answered && other.Process == e.Process && other.F != history.Lost:
			answered = true
			if other.Type == history.Invoke {
				less = append(less, other)
			}
		default:
			less = append(less, other)
		}
	}
	return Renumber(less)
}
