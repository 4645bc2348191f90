package learn

import (
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Observation is the raw result of an experiment with undisturbed copies. The comment of each type describes its experiment.
type Observation interface {
	teach(*Model) error
}

// Run is what the copies have done since the data was restored.
type Run struct {
	Requests []Request        `json:",omitempty"`
	Calls    servicelog.Calls `json:",omitempty"` // not interpreted, so the background calls are included
	normalize.State
}

// Order returns the indexes of the run's requests.
func (r Run) Order() (order []int) {
	for _, request := range r.Requests {
		order = append(order, request.Index)
	}
	return order
}

// As returns a run of one request as if that request had the index i.
func (r Run) As(i int) Run {
	r.Requests = slices.Clone(r.Requests)
	r.Requests[0].Index = i
	return r
}

// Request is a request, a run of a job, an item or a tick. [Model.Answer] derives its Answer from its Reply.
type Request struct {
	servicelog.Request
	Reply Reply `json:",omitzero"`
	// Lonely means that a run had no rival, so its failure is no race between the copies.
	Lonely bool `json:",omitempty"`
}

// Reply is what the sender of a request has seen.
type Reply struct {
	Code       int    `json:",omitempty"` // the HTTP status; 0 without HTTP, and -1 if no response was seen
	Exit       string `json:",omitempty"` // how a command or a run has failed; "" after exit status 0
	Lost       bool   `json:",omitempty"` // the connection ended, or the sender gave up
	Hung       bool   `json:",omitempty"` // the sender gave up at its time limit
	RetryAfter bool   `json:",omitempty"` // the last HTTP response has a Retry-After header
	Usual      bool   `json:",omitempty"` // Code is 400 or more, but is the normal status when this request does its work
	Stopped    bool   `json:",omitempty"` // a step of a sequence was not accepted
	Body       string `json:",omitempty"`
	Cookies    string `json:",omitempty"` // the Set-Cookie headers of the HTTP responses, one on each line
	Said       string `json:",omitempty"` // a message that explains a failure better than the body does
}

// Begin is the first observation. It makes the model forget all earlier observations.
type Begin struct {
	Titles     []string // the title of each request
	Operations []string `json:",omitempty"` // the GraphQL operation of each request
	Fresh      bool     `json:",omitempty"` // each run gets new copies
	Changes    []string `json:",omitempty"` // how the requests differ from the recorded ones
	Sequences  bool     `json:",omitempty"` // each request is a sequence of requests
}

func (o Begin) teach(m *Model) error {
	earlier := m.firstTries.runs
	m.forget()
	if o.Fresh {
		m.Memory.Fresh = true
		m.firstTries.earlier = earlier
	}
	m.operations = o.Operations
	m.changes = o.Changes
	m.sequences = o.Sequences
	for _, title := range o.Titles {
		m.Requests = append(m.Requests, Profile{Title: title})
	}
	return nil
}

// Copies has facts about the program's processes, such as how long they take to start.
// The model gets this observation last, just before the stories.
type Copies struct {
	Start         time.Duration
	LocksSessions bool
	HasChildren   bool
	ProcessLock   bool
	Unread        []string // the databases that the copies use, and that lockcheck does not know
	Untested      []string
	Absent        []string `json:",omitempty"` // the companions that have not started
	Notes         []string
	Tables        schema.Tables `json:",omitempty"`
}

func (o Copies) teach(m *Model) error {
	m.Start = o.Start
	m.LocksSessions = o.LocksSessions
	m.HasChildren = o.HasChildren
	m.processLock = o.ProcessLock
	m.Absent = o.Absent
	m.Tables = o.Tables
	m.notes = append(m.notes, o.Notes...)
	isKnown := func(line string) bool { return slices.Contains(m.Untested, line) }
	m.Untested = append(m.Untested, slices.DeleteFunc(slices.Clone(o.Untested), isKnown)...)
	for _, name := range o.Unread {
		m.noteUnread(name)
	}
	return m.rules.finish(m)
}

// PlaceOf returns the position of c among the calls of its copy.
func PlaceOf(c *servicelog.Call) scenarios.Message {
	return scenarios.Message{Client: c.Place().By, To: c.Server, Command: c.Command, Number: c.Number}
}

// HoldOf returns the message at which a story can hold c back. A poll is held at its reply,
// because only the reply shows whether the poll has found work.
func HoldOf(c *servicelog.Call) scenarios.Message {
	place := PlaceOf(c)
	if c.Polled {
		place.From = place.To
		place.To = ""
	}
	return place
}
