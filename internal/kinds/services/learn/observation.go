package learn

import (
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Observation is what an experiment with undisturbed copies has shown, before any rule has filtered it.
// Each type says what its experiment is.
type Observation interface {
	teach(*Model) error
}

// Run is what the copies have done since the data was restored.
type Run struct {
	Requests []Request        `json:",omitempty"`
	Calls    servicelog.Calls `json:",omitempty"` // with the background, and without any role that was learnt
	normalize.State
}

// Order returns the indexes of the run's requests.
func (r Run) Order() (order []int) {
	for _, request := range r.Requests {
		order = append(order, request.Index)
	}
	return order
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
	Code       int    `json:",omitempty"` // the status of HTTP; 0 if there was no HTTP, and -1 if only its request was seen
	Exit       string `json:",omitempty"` // how a command or a run has failed; "" after exit status 0
	Lost       bool   `json:",omitempty"` // the connection ended, or the sender gave up
	Hung       bool   `json:",omitempty"` // the sender gave up at its time limit
	RetryAfter bool   `json:",omitempty"` // the last HTTP answer has that header
	Usual      bool   `json:",omitempty"` // the request does its work with this status, although that is one of 400 or more
	Body       string `json:",omitempty"`
	Said       string `json:",omitempty"` // explains a failure better than the body
}

// Begin is the first observation. The model forgets all earlier ones.
type Begin struct {
	Titles     []string // of the requests
	Operations []string `json:",omitempty"` // see servicelog.Model
	Fresh      bool     `json:",omitempty"` // see Memory
}

func (o Begin) teach(m *Model) error {
	earlier := m.serial.firstTries
	if *m = *New(m.config, m.hide); o.Fresh {
		m.Fresh, m.earlier = true, earlier
	}
	m.operations = o.Operations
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
	Absent        []string `json:",omitempty"` // see Knowledge
	Notes         []string
	Tables        schema.Tables `json:",omitempty"`
}

func (o Copies) teach(m *Model) error {
	m.Start, m.LocksSessions, m.HasChildren, m.processLock = o.Start, o.LocksSessions, o.HasChildren, o.ProcessLock
	m.Absent = o.Absent
	isKnown := func(line string) bool { return slices.Contains(m.Untested, line) }
	m.Untested, m.notes, m.Tables = append(m.Untested, slices.DeleteFunc(slices.Clone(o.Untested), isKnown)...), append(m.notes, o.Notes...), o.Tables
	for _, name := range o.Unread {
		m.noteUnread(name)
	}
	return m.kind.finish(m)
}

// PlaceOf returns the place of a call among those of its copy.
func PlaceOf(c *servicelog.Call) scenarios.Message {
	return scenarios.Message{Client: c.Place().By, To: c.Server, Command: c.Command, Number: c.Number}
}

// HoldOf returns the place at which a story can hold a copy back for a call. For a poll that is its answer,
// because nothing else tells it from the polls that find no work.
func HoldOf(c *servicelog.Call) scenarios.Message {
	place := PlaceOf(c)
	if c.Polled {
		place.From, place.To = place.To, ""
	}
	return place
}

// read returns a run whose requests have their answers.
func (m *Model) read(run Run) Run {
	calls := m.Interpret(run.Calls)
	run.Requests = slices.Clone(run.Requests)
	for i := range run.Requests {
		m.Answer(&run.Requests[i], calls)
	}
	return run
}

// Answer sets the answer of a request that has ended. calls must be interpreted.
func (m *Model) Answer(r *Request, calls servicelog.Calls) {
	if r.Reply.Lost {
		r.Answer = noAnswer
	} else {
		m.kind.answer(m, r, calls)
	}
}

var noAnswer = servicelog.Answer{Outcome: servicelog.Unknown, Status: "no answer"}

// Succeeded is the status of a run or a shell command that has not failed.
const Succeeded = "exit status 0"
