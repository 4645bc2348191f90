// Package learn builds a model of what a program does when nothing disturbs it. Stories are planned from that model,
// and package oracle judges them by it. This package touches no process, server or clock: a model depends only on its
// observations, so recorded observations give the same model again.
package learn

import (
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/services/kind"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// First and Second are the names of the copies of the program under test. Faults hit the first.
const First, Second = "A", "B"

const (
	// Moment is how long a process must sleep before it counts as waiting.
	Moment = 20 * time.Millisecond
	// LateWork is how long a copy may be silent and still be in the middle of its work.
	LateWork = 300 * time.Millisecond
	// SlowStart is the start-up time from which restarting a copy for many stories costs too much.
	SlowStart = 5 * time.Second
	// LongSecond is long enough to see most pollers, and to change a timestamp that has whole seconds.
	LongSecond = 1050 * time.Millisecond
)

// Model holds what was learnt from observing one program, from one starting state of its data.
// Only Learn changes the exported fields. No method may run concurrently with Learn.
// The observation [Begin] replaces all parts, so callers must not keep a pointer to a part.
type Model struct {
	Knowledge

	Filter    *normalize.Filter // decides which changes to the data are compared
	Answers   *Answers          // tells successes from refusals
	Serials   *Serials          // the results that a story may have
	Deferrals *Deferrals        // the further results that a story may have if queued work waits
	Traces    *Traces           // the data before each call of a request
	Results   *Results          // makes the replies to calls comparable
	Timers    *Timers           // the polls of the idle copies
	Backlog   *Backlog          // how queued work is found, and when it ends
	Late      *Late             // the calls that follow an answer
	Memory    Memory            // the state inside the processes
	Worker    *Worker           // the items of a worker
	Ticks     *normalize.Ticks  // the ticks of a scheduler

	Chance     time.Duration // the time within which an idle worker or scheduler notices work
	Reset      string        // the shell command that restores other stores, or ""
	Unreadable bool          // the program uses a server whose locks cannot be read

	config      *program.Config
	kind        kind.Kind
	rules       rules
	hide        func(string) string
	roles       roles
	firstTries  *firstTries
	processLock bool     // requests exclude each other within a copy, without a server
	operations  []string // the GraphQL operation of each request
	changes     []string // how the requests differ from the recorded ones
	sequences   bool     // each request is a sequence of requests
	notes       []string
	refuted     []string // notes that this model has disproved; Notes.Merge drops them
}

// New returns an empty model. The model calls hide to mask the secrets in a text.
func New(c *program.Config, hide func(string) string) *Model {
	m := &Model{config: c, hide: hide}
	m.forget()
	return m
}

// forget empties the model in place. It creates each part after the parts that it depends on.
func (m *Model) forget() {
	config := m.config
	known := &m.Knowledge
	filter := normalize.NewFilter(config.Ignore, m.hide)
	programKind := kind.Of(config)
	rules := kinds[programKind]
	roles := roles{}
	tries := &firstTries{}

	answers := &Answers{config: config, rules: rules, known: known, filter: filter, roles: roles, hide: m.hide}
	serials := &Serials{
		runs:     map[string]Run{},
		variants: variants{runs: map[string][]Run{}, onNew: map[string]int{}},
		config:   config, rules: rules, known: known, filter: filter, answers: answers, note: m.note,
	}
	timers := &Timers{config: config, roles: roles, firstTries: tries}
	backlog := &Backlog{rules: rules, known: known, roles: roles, firstTries: tries, timers: timers}
	*m = Model{
		Filter:     filter,
		Answers:    answers,
		Serials:    serials,
		Deferrals:  &Deferrals{runs: map[string]Deferred{}, known: known, filter: filter, serials: serials, backlog: backlog},
		Traces:     &Traces{filter: filter, roles: roles},
		Results:    &Results{},
		Timers:     timers,
		Backlog:    backlog,
		Late:       &Late{markers: map[int]*servicelog.Call{}, roles: roles, firstTries: tries, timers: timers},
		Worker:     &Worker{config: config, known: known, filter: filter, roles: roles, timers: timers, hide: m.hide},
		Ticks:      normalize.NewTicks(filter),
		Reset:      config.Reset,
		config:     config,
		kind:       programKind,
		rules:      rules,
		hide:       m.hide,
		roles:      roles,
		firstTries: tries,
	}
}

// Learn adds an observation. After an error the model must not be used to judge stories.
func (m *Model) Learn(o Observation) error {
	switch o.(type) {
	case Repeat, Alone, Deferred, Restarted, Apart, Remembers, Servers, Copies:
	// Keep the cached views. These observations rarely change the filter, and then clear the views themselves.
	default:
		m.Serials.invalidate()
	}
	if err := o.teach(m); err != nil {
		return err
	}
	m.Serials.update()
	return nil
}

// Kind returns the kind of the program.
func (m *Model) Kind() kind.Kind { return m.kind }

// ExcusesSessions reports whether the presets for the sessions of web frameworks apply.
func (m *Model) ExcusesSessions() bool { return !m.config.StrictSessions }

// Hide returns text with its secrets masked.
func (m *Model) Hide(text string) string { return m.hide(text) }

// WithRole returns c with the role learnt from the traces, or else the role that its protocol suggests.
func (m *Model) WithRole(c servicelog.Call) *servicelog.Call { return m.roles.apply(c) }

// Interpret returns clones of calls with their roles set. It leaves out the background calls.
func (m *Model) Interpret(calls servicelog.Calls) servicelog.Calls { return m.roles.interpret(calls) }

// Answer sets the answer of a request that has ended. The calls must be interpreted.
func (m *Model) Answer(r *Request, calls servicelog.Calls) { m.Answers.set(r, calls) }

// Serial returns the first serial run whose requests have the indexes in order, or the zero Run.
func (m *Model) Serial(order ...int) Run { return m.Serials.first(order...) }

// Specification returns what a story is compared with: the serial runs of the requests in order, and facts about the program.
func (m *Model) Specification(order []int) servicelog.Model {
	spec := servicelog.Model{
		Kind:        m.config.Kind,
		Pooled:      m.config.Pooled(),
		Data:        m.config.Data,
		Took:        m.Requests[order[0]].Took,
		ProcessLock: m.processLock,
		Remembers:   m.Memory.Split,
		Operations:  m.operations,
		Changes:     m.changes,
		Sequences:   m.sequences,
		Serial:      slices.Concat(m.Serials.results(order), m.Deferrals.results(order)),
	}
	for _, r := range m.Requests {
		spec.Titles = append(spec.Titles, r.Title)
	}
	if m.Steps().Companions() != nil {
		spec.Service = m.config.Title()
	}
	return spec
}

// Bound returns the time after which a request that nothing holds back counts as stuck. The time is generous,
// because a verdict depends on it.
func (m *Model) Bound() time.Duration {
	var limit time.Duration
	for _, r := range m.Requests {
		limit = max(limit, 20*r.Took+min(r.Lease(), m.LongestLease()))
	}
	return limit + m.Margin()
}

// Margin returns the extra time that a request gets on account of a busy machine.
func (m *Model) Margin() time.Duration { return min(m.config.Timeout, 15*time.Second) }
