// Package servicelog defines what the history of a service contains, and reads it: the serial runs that
// are its model, the requests with their answers, what the copies sent, and the data afterwards. Jobs, workers and
// schedulers have the same history: see [Kind].
//
// All its events belong to the process "harness". The times in their values count from the event
// BeginEvent, and [Read] moves them to the clock of the history.
package servicelog

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
)

// Events, with their values. The invariant and the later request have the events of package worklog.
const (
	BeginEvent    = "service"
	modelEvent    = "serial runs" // a Model
	requestEvent  = "request"     // a Request
	callEvent     = "call"        // a Call
	incidentEvent = "incident"    // an Incident
	dataEvent     = "data"        // a list of Row
	InquiryEvent  = "inquiry"     // an Inquiry
)

// Model is what a service does for one request after another.
type Model struct {
	Kind   Kind     `json:"kind,omitempty"`
	Titles []string `json:"requests"`
	// Operations has the GraphQL operation or the steps of each request, or "". It is nil if no request has one.
	Operations []string `json:"operations,omitempty"`
	Serial     []Serial `json:"runs"` // with each run, its beginnings are here too

	// Changes has a sentence for each request that differs from those which the tests have sent.
	Changes []string `json:"changes,omitempty"`
	// Sequences means that each request is a client's check and write, and that serial runs refuse the second client.
	Sequences bool `json:"sequences,omitempty"`

	Service     string        `json:"service,omitempty"`      // the name of the program, if it has companions
	Data        string        `json:"data,omitempty"`         // software of the second server
	Took        time.Duration `json:"took_ns"`                // for the story's first request alone
	ProcessLock bool          `json:"process_lock,omitempty"` // requests exclude each other within a copy, without a server
	Remembers   bool          `json:"remembers,omitempty"`    // two copies in turn end differently from one, because each remembers its own requests
	Pooled      bool          `json:"pooled,omitempty"`       // a pooler gives each transaction whichever session is free
}

// Serial is a run of requests that did not overlap.
type Serial struct {
	Order   []int    `json:"order"` // indexes in Model.Titles
	Answers []Answer `json:"answers"`
	Rows    Rows     `json:"rows"`
	// Deferred is the number of requests that had their answers before any queued work began. If it is 0, the work of
	// each request has ended before the next request.
	Deferred int `json:"deferred,omitempty"`
}

// Outcome says what an answer promises.
type Outcome string

// Outcomes of requests.
const (
	Done    Outcome = "done"
	Refused Outcome = "refused" // it had no effect, or that of a refusal in a serial run
	Unknown Outcome = "unknown" // it had its whole effect or none
)

// Answer is the answer to a request.
type Answer struct {
	Outcome Outcome `json:"outcome"`
	Status  string  `json:"status"` // such as "201", "exit status 1" or NoAnswer
	// Body has a line NAME=VALUE for each field of a successful answer, unless all serial runs have that line.
	Body string `json:"body,omitempty"`
}

// NoAnswer is the stored status of a request that got no response.
const NoAnswer = "no answer"

// ShownStatus returns the status as reports print it. Only NoAnswer is printed differently.
func (a Answer) ShownStatus() string {
	if a.Status == NoAnswer {
		return "no response"
	}
	return a.Status
}

// AnswerTable stands for the answers where a table is named, and StatusField for the status among their fields.
const AnswerTable, StatusField = "answer", "http_status"

// String returns the status, and the body if it counts. It leaves out times if the body has other fields.
func (a Answer) String() string {
	const most = 4
	fields := slices.DeleteFunc(strings.Split(a.Body, "\n"), func(line string) bool { return strings.HasPrefix(line, StatusField+"=") })
	shown := slices.DeleteFunc(slices.Clone(fields), timestamp.MatchString)
	if len(shown) == 0 {
		shown = fields
	}
	shown = shown[:min(len(shown), most)]
	if len(shown) < len(fields) {
		fields = append(shown, Varies)
	}
	return strings.TrimSpace(a.ShownStatus() + " " + strings.Join(fields, " "))
}

// Request is a request to a copy.
type Request struct {
	Index  int    `json:"request"` // in Model.Titles
	Copy   string `json:"copy"`
	Method string `json:"method,omitempty"` // of HTTP
	Answer
	Sent     int64 `json:"sent"`
	Answered int64 `json:"answered"`
	Ended    int64 `json:"ended"` // a copy may go on working after its answer
	// LastStep is the time from Sent until a sequence began the step that has answered. It is 0 for a single request.
	LastStep time.Duration `json:"last_step_ns,omitempty"`
	// Unfinished means that a fault kept it from some of its writes.
	Unfinished bool `json:"unfinished,omitempty"`
	// Later marks the retry or the further item that meets what a fault has left behind.
	Later bool `json:"later,omitempty"`
	// Failure describes the error of a request, or has the last words of a run of a job. It is "" for a deliberate refusal.
	Failure string `json:"failure,omitempty"`
}

// Kinds of incidents. The others are the words of package worklog for faults.
const (
	Delay      = "delay" // a message is held back for seconds, but for less than a lease
	Resumed    = "resumed"
	LeaseEnded = "lease ended"
	// LeaseEndedEarly means that lockcheck removed a lock instead of waiting. The clocks of the copies
	// have not moved, so the story proves no violation.
	LeaseEndedEarly = "lease ended early"
	LostAnswer      = "lost answer"
	SessionEnded    = "lock's session ended" // follows the reset of such a connection

	// These are no faults.
	ReplicaLags = "replica lags"
	Crashes     = "crashes"
	StartsAgain = "starts again"
	TakesOver   = "takes over"
	WorkRuns    = "queued work runs" // while a call is held back
)

// Incident is something that happened to a copy.
type Incident struct {
	Time int64  `json:"time"`
	Copy string `json:"copy"`
	Kind string `json:"kind"`
	Said string `json:"said,omitempty"` // the last words of a copy that crashes
}

// Log is the history of a service.
type Log struct {
	Model
	Requests  []Request
	Calls     Calls // ordered by Sent
	Incidents []Incident
	Rows      []Row

	Read      *worklog.Check // when the rows were read; nil if they were not, as are the other checks
	Invariant *worklog.Check
	Recovery  *worklog.Check
	// StillQueued means that Recovery has failed because the queue still has an item that nobody finishes.
	StillQueued bool

	// Unreadable names the first event whose value cannot be read, and says why. It is "" if there is none.
	Unreadable string `json:"-"`

	Inquiry // the zero value unless the story is a finding
}

// Record appends the log to a history that has its BeginEvent.
func (l *Log) Record(events *history.Recorder) {
	note := func(name string, value any) { record.Note(events, history.Event{F: name, Value: record.Encode(value)}) }
	note(modelEvent, l.Model)
	for _, r := range l.Requests {
		note(requestEvent, r)
	}
	for _, c := range l.Calls {
		note(callEvent, c)
	}
	for _, i := range l.Incidents {
		note(incidentEvent, i)
	}
	if l.Read != nil {
		note(dataEvent, Rows(l.Rows))
	}
	if l.Invariant != nil {
		record.Note(events, history.Event{F: worklog.InvariantEvent, Error: l.Invariant.Failure})
	}
	if l.Recovery != nil {
		record.Note(events, history.Event{F: worklog.RecoveryEvent, Error: l.Recovery.Failure, Value: record.Encode(recovery{l.StillQueued})})
	}
}

// recovery is the value of worklog.RecoveryEvent.
type recovery struct {
	StillQueued bool `json:"still_queued,omitempty"`
}

func isBegin(e history.Event) bool { return e.Process == history.Harness && e.F == BeginEvent }

// In reports whether some events are those of a service.
func In(events []history.Event) bool { return slices.ContainsFunc(events, isBegin) }

// Read reads the events of a history. It returns nil unless they are those of a service. If a value
// cannot be read, the log has no data, so that it gets no verdict.
func Read(events []history.Event) *Log {
	first := slices.IndexFunc(events, isBegin)
	if first < 0 {
		return nil
	}
	l := &Log{}
	for _, e := range events[first:] {
		if e.Process != history.Harness {
			continue
		}
		if err := l.readNote(e, events[first].Time); err != nil && l.Unreadable == "" {
			l.Unreadable = fmt.Sprintf("the event %q with the index %d cannot be read: %v", e.F, e.Index, err)
		}
	}
	if l.Unreadable != "" || len(l.Serial) == 0 || len(l.Requests) == 0 {
		l.Read, l.Recovery = nil, nil
	}
	if !slices.ContainsFunc(l.Calls, func(c *Call) bool { return c.Does != 0 }) {
		l.recoverFacts()
	}
	return l
}

func (l *Log) readNote(e history.Event, origin int64) (err error) {
	decode := func(value any, times ...*int64) error {
		err := unmarshal(e.Value, value)
		for _, t := range times {
			if *t != 0 {
				*t += origin
			}
		}
		return err
	}
	check := &worklog.Check{Index: e.Index, Time: e.Time, Failure: e.Error}
	switch e.F {
	case modelEvent:
		err = decode(&l.Model)
		if err == nil && slices.ContainsFunc(l.Serial, func(s Serial) bool { return len(s.Order) != len(s.Answers) }) {
			return errors.New("a run must have one response for each request")
		}
	case requestEvent:
		var r Request
		if err := decode(&r, &r.Sent, &r.Answered, &r.Ended); err != nil {
			return err
		}
		if r.Index < 0 || r.Index >= len(l.Titles) {
			return fmt.Errorf("the serial runs have no request %d", r.Index)
		}
		if r.Sent > r.Ended {
			return errors.New("the request ends before it is sent")
		}
		l.Requests = append(l.Requests, r)
	case callEvent:
		c := &Call{}
		err = decode(c, &c.Sent, &c.HeldUntil, &c.Answered)
		l.Calls = append(l.Calls, c)
	case incidentEvent:
		var i Incident
		err = decode(&i, &i.Time)
		l.Incidents = append(l.Incidents, i)
	case dataEvent:
		err = decode((*Rows)(&l.Rows))
		l.Read = check
	case InquiryEvent:
		_ = decode(&l.Inquiry) // the verdict does not depend on it
	case worklog.InvariantEvent:
		l.Invariant = check
	case worklog.RecoveryEvent:
		var r recovery
		if e.Value != nil {
			err = decode(&r)
		}
		l.Recovery = check
		l.StillQueued = r.StillQueued
	}
	return err
}

// Had reports whether the story had an incident of one of some kinds.
func (l *Log) Had(kinds ...string) bool {
	return slices.ContainsFunc(l.Incidents, func(i Incident) bool { return slices.Contains(kinds, i.Kind) })
}

// fault returns the story's fault, or the zero value.
func (l *Log) fault() Incident {
	for _, i := range l.Incidents {
		if !slices.Contains([]string{ReplicaLags, Crashes, StartsAgain, TakesOver, WorkRuns}, i.Kind) {
			return i
		}
	}
	return Incident{}
}

// Fault returns the kind of the story's fault, or "" if it only chose the order of messages.
func (l *Log) Fault() string { return l.fault().Kind }

// FaultTime returns when that fault began.
func (l *Log) FaultTime() int64 { return l.fault().Time }

// Takeover returns the time from the fault until a copy took up the interrupted work. ok is false if none did.
func (l *Log) Takeover() (_ time.Duration, ok bool) {
	i := slices.IndexFunc(l.Incidents, func(i Incident) bool { return i.Kind == TakesOver })
	if i < 0 || l.Fault() == "" {
		return 0, false
	}
	return time.Duration(l.Incidents[i].Time - l.FaultTime()), true
}

// Overlaps reports whether a request began before an earlier one had ended, or whether queued work has run during a hold.
func (l *Log) Overlaps() bool {
	for i := 1; i < len(l.Requests); i++ {
		if l.Requests[i].Sent < l.Requests[i-1].Ended {
			return true
		}
	}
	return l.Had(WorkRuns)
}

// Unfinished reports whether a fault kept a request from some of its writes.
func (l *Log) Unfinished() bool {
	return slices.ContainsFunc(l.Requests, func(r Request) bool { return r.Unfinished })
}

// Outlived reports whether a lease ended while its holder worked, by the story's plan or by itself.
func (l *Log) Outlived() bool {
	if l.Fault() != "" && l.Fault() != Delay {
		return l.Had(LeaseEnded, LeaseEndedEarly)
	}
	holders := map[[2]uint32]*Call{} // by the request for the lock
	for _, c := range l.Calls.With(Locks, Unlocks).ByEffect() {
		lock := [2]uint32{c.Form, c.Keys}
		if h := holders[lock]; h != nil && h.Lease > 0 && c.At()-h.Sent >= int64(h.Lease) && !l.failedBetween(h, c) {
			return true
		}
		if holders[lock] = c; c.Role == Unlocks {
			clear(holders)
		}
	}
	return false
}

// Lease returns the longest lease that a request took, or 0.
func (l *Log) Lease() (longest time.Duration) {
	for _, c := range l.Calls {
		longest = max(longest, c.Lease)
	}
	return longest
}

// Broken reports whether the user's invariant has failed.
func (l *Log) Broken() bool { return l.Invariant != nil && l.Invariant.Failure != "" }
