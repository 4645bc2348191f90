package evidence

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
)

// This file reads what lockcheck has observed of a client, beside its answers.

// LongestPoll is the longest pause between a waiter's attempts that breaks no rule at any lease.
const LongestPoll = 1500 * time.Millisecond

// Slack returns by how much a wait may miss its time. lease is the requested one.
func Slack(lease int64) int64 { return max(lease/3, int64(LongestPoll)) }

// Observation is a note of the harness about one client. At most one of its pointers is not nil.
type Observation struct {
	history.Event
	Client int32

	Crash *record.Crash
	Lease *record.Lease
	Usage *record.Usage
	Idle  *record.Idle

	Swallowed *record.Swallowed
	Race      *record.Race
	Mishap    *record.Mishap // the event's F says which
}

// Observations returns those of the clients that have made a call, in the order of the history.
func (r *Run) Observations() []*Observation { return r.observations() }

func (r *Run) readObservations() (all []*Observation) {
	for i := range r.Other {
		if o := r.readObservation(&r.Other[i]); o != nil {
			all = append(all, o)
		}
	}
	return all
}

func (r *Run) readObservation(e *history.Event) *Observation {
	o := Observation{Event: *e}
	var value any
	switch {
	case isNote(e, record.CrashEvent):
		value = &o.Crash
	case isNote(e, record.LeaseEvent):
		value = &o.Lease
	case isNote(e, record.UsageEvent):
		value = &o.Usage
	case isNote(e, record.IdleEvent):
		value = &o.Idle
	case isNote(e, record.SwallowedEvent):
		value = &o.Swallowed
	case isNote(e, record.RaceEvent):
		value = &o.Race
	case isNote(e, record.EvictedEvent), isNote(e, record.RecreatedEvent), isNote(e, record.LivesOnEvent):
		value = &o.Mishap
	default:
		return nil
	}
	var about struct{ Client string }
	if json.Unmarshal(e.Value, &about) != nil || json.Unmarshal(e.Value, value) != nil {
		return nil
	}
	o.Client = int32(slices.Index(r.Processes, about.Client))
	if o.Client < 0 {
		return nil
	}
	return new(o)
}

// Lives reports whether the process of a client has certainly run from one time to another, and was not shutting down.
func (r *Run) Lives(client int32, from, to int64) bool {
	return !slices.ContainsFunc(r.exits[client], func(e Exit) bool { return e.Time <= to && max(e.Time, e.Seen, e.Closed) >= from })
}
