// Package worklog defines what the history of a whole program contains, and reads it: when each
// copy ran, when it certainly worked, what it sent, and what the checks found afterwards.
//
// All its events belong to the process "harness". Evidence of work can arrive late, so it carries
// its own times, on the clock of the history.
package worklog

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/history"
)

// Resource stands in place of the resource in the runs of a program, whose data is its own.
const Resource = "program"

// Events, with their values.
const (
	ProgramEvent   = "program"   // a Program; it comes before the others
	LaunchEvent    = "launch"    // the copy in Client starts
	ExitEvent      = "exit"      // its main process has ended; Error says how, unless it succeeded
	WorkEvent      = "work"      // a Stretch
	RequestsEvent  = "requests"  // a list of Request
	EndingEvent    = "ending"    // the story lets the copies finish their work
	InvariantEvent = "invariant" // the invariant was checked; Error says how it failed
	RecoveryEvent  = "recovery"  // a later run was tried; Error says how it failed
)

// Sources of evidence that a copy works.
const (
	ByPayload = "payload"
	ByProbe   = "probe"
	ByLog     = "log"
)

// Program describes what is tested.
type Program struct {
	Once     bool          `json:"once,omitempty"`     // it ends by itself
	Evidence string        `json:"evidence,omitempty"` // "" for none
	Lease    time.Duration `json:"lease_ns"`           // all waits are derived from it
	Leased   bool          `json:"leased,omitempty"`   // the lock really has a lease; otherwise Lease is only a default
	Alone    bool          `json:"alone,omitempty"`    // no two copies run at the same time
	Data     string        `json:"data,omitempty"`     // software of the second server
}

// Grace returns how long a copy may take to notice that it has lost its lock. A client that renews
// twice in a lease notices it within half a lease.
func (p Program) Grace() time.Duration { return max(p.Lease/2, time.Second) }

// Stretch is work without a break.
type Stretch struct {
	Copy  string `json:"copy"`
	First int64  `json:"first"` // the first sign of it
	// The copy certainly worked from From until To. They are equal if there were too few signs.
	From int64 `json:"from"`
	To   int64 `json:"to"`
	// Suspected means that the times are those at which log lines arrived, which can be much too late.
	Suspected bool `json:"suspected,omitempty"`
}

// Request is what a copy sent to a server.
type Request struct {
	Copy    string `json:"copy"`
	Server  string `json:"server"`
	Data    bool   `json:"data,omitempty"` // the server is the second one
	Time    int64  `json:"time"`
	Name    string `json:"name"`
	Answer  string `json:"answer,omitempty"`
	Command string `json:"command,omitempty"` // with Number as in scenarios.Message
	Number  int    `json:"message"`
	// HeldUntil is the time until which the proxy held the request back, or 0.
	HeldUntil int64 `json:"held_until,omitempty"`
}

// Execution is one start of a copy.
type Execution struct {
	Copy     string
	From, To int64  // To is history.Never if the main process did not end before the story
	Failure  string // "" after exit status 0
}

// Succeeded reports whether the copy ended with exit status 0.
func (x Execution) Succeeded() bool { return x.To != history.Never && x.Failure == "" }

// Check is the result of the invariant or of the later run.
type Check struct {
	Index, Time int64
	Failure     string // "" if it succeeded
}

// Log is the history of a program.
type Log struct {
	Program
	Executions []Execution // in the order of their starts
	Stretches  []Stretch   // ordered by First
	Requests   []Request   // ordered by Time
	Fault      *Fault      // a story has at most one
	Invariant  *Check      // nil if it was not checked, as is Recovery
	Recovery   *Check
	Ending     int64 // see EndingEvent; history.Never without one
	End        int64
}

// Read reads the events of a history. It returns nil unless they are those of a program. Values
// that cannot be read count as missing.
func Read(events []history.Event) *Log {
	first := slices.IndexFunc(events, func(e history.Event) bool { return e.Process == history.Harness && e.F == ProgramEvent })
	l := &Log{Ending: history.Never}
	if first < 0 || json.Unmarshal(events[first].Value, &l.Program) != nil {
		return nil
	}
	for _, e := range events[first:] {
		if l.End = e.Time; e.Process == history.Harness {
			l.readNote(e)
		}
	}
	l.Fault = faultOf(events[first:])
	slices.SortFunc(l.Stretches, func(a, b Stretch) int { return cmp.Compare(a.First, b.First) })
	return l
}

func (l *Log) readNote(e history.Event) {
	switch e.F {
	case LaunchEvent:
		l.Executions = append(l.Executions, Execution{Copy: e.Client, From: e.Time, To: history.Never})
	case ExitEvent:
		if i := slices.IndexFunc(l.Executions, func(x Execution) bool { return x.Copy == e.Client && x.To == history.Never }); i >= 0 {
			l.Executions[i].To, l.Executions[i].Failure = cmp.Or(e.Until, e.Time), e.Error
		}
	case WorkEvent:
		var s Stretch
		if json.Unmarshal(e.Value, &s) == nil {
			l.Stretches = append(l.Stretches, s)
		}
	case RequestsEvent:
		var some []Request
		if json.Unmarshal(e.Value, &some) == nil {
			l.Requests = append(l.Requests, some...)
		}
	case EndingEvent:
		l.Ending = e.Time
	case InvariantEvent:
		l.Invariant = &Check{e.Index, e.Time, e.Error}
	case RecoveryEvent:
		l.Recovery = &Check{e.Index, e.Time, e.Error}
	}
}

// Sent returns the requests of a copy between two times.
func (l *Log) Sent(name string, from, to int64) []Request {
	return slices.DeleteFunc(slices.Clone(l.Requests), func(q Request) bool { return q.Copy != name || q.Time < from || q.Time > to })
}

// Worked reports whether a copy showed a sign of work between two times.
func (l *Log) Worked(name string, from, to int64) bool {
	return slices.ContainsFunc(l.Stretches, func(s Stretch) bool { return s.Copy == name && from <= s.First && s.First <= to })
}
