// Package learn learns what one undisturbed copy of a program does, and judges stories by that. It touches no
// process, server or clock: a model is a function of its observations, so a recording of those gives the same model again.
package learn

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// First and Second are the names of the copies of the program under test. Faults hit the first.
const First, Second = "A", "B"

const (
	// Moment is how long a process must sleep before it counts as one that waits.
	Moment = 20 * time.Millisecond
	// LateWork is how long a copy may be silent before it completes what it has begun.
	LateWork = 300 * time.Millisecond
	// SlowStart is the time from which it is too dear to start a copy again for many stories.
	SlowStart = 5 * time.Second
	// LongSecond is long enough to see most pollers, and to change a timestamp that has whole seconds.
	LongSecond = 1050 * time.Millisecond
)

// Model is what the observations of one program have shown, from one starting state of its data.
// Only Learn changes the exported fields. No method may run concurrently with Learn.
type Model struct {
	Knowledge
	Filter *normalize.Filter
	Polls  servicelog.Calls // of the idle copies
	LateWorks
	Backlog
	Memory
	// Chance is the time within which an idle worker or scheduler notices work.
	Chance     time.Duration
	Reset      string // the shell command that restores other stores, or ""
	Unreadable bool   // the program uses a server whose locks cannot be read
	Worker     Worker
	Ticks      *normalize.Ticks

	config      *program.Config
	kind        kind
	hide        func(string) string
	roles       roles
	serial      serial
	answers     []answers // by request
	parsed      *parsed
	traces      []Trace  // by request
	processLock bool     // see servicelog.Model
	operations  []string // likewise
	notes       []string
}

// New returns an empty model. The model uses the function hide to mask secrets.
func New(c *program.Config, hide func(string) string) *Model {
	filter := normalize.NewFilter(c.Ignore, hide)
	return &Model{
		Filter: filter, Ticks: normalize.NewTicks(filter), Reset: c.Reset,
		config: c, kind: kinds[c.Kind], hide: hide, roles: roles{}, parsed: &parsed{}, serial: serial{runs: map[string]Run{}, deferred: map[string]Deferred{}},
		LateWorks: LateWorks{last: map[int]*servicelog.Call{}},
	}
}

// Learn adds an observation. After an error the model cannot judge stories.
func (m *Model) Learn(o Observation) error {
	switch o.(type) {
	case Repeat, Alone, Deferred, Restarted, Apart, Remembers, Servers, Copies: // these change the filter only through learnNoise
	default:
		m.serial.views = nil
	}
	if err := o.teach(m); err != nil {
		return err
	}
	m.update()
	return nil
}

// Notes says what a reader must know about the comparison.
func (m *Model) Notes() []string { return slices.Concat(m.notes, m.Filter.Notes()) }

// doubt returns the error of a test that can have no verdict.
func doubt(format string, args ...any) error { return record.Inconclusive(fmt.Errorf(format, args...)) }

// LongestLease returns the longest lease whose end a story waits for.
func (m *Model) LongestLease() time.Duration { return max(5*time.Minute+time.Second, m.config.Timeout) }

// Bound returns the time after which a request that nothing holds back counts as stuck. It is generous,
// because a verdict depends on it.
func (m *Model) Bound() (limit time.Duration) {
	for _, r := range m.Requests {
		limit = max(limit, 20*r.Took+min(r.Lease(), m.LongestLease()))
	}
	return limit + m.Margin()
}

// Margin is the part of Bound that allows for a busy machine.
func (m *Model) Margin() time.Duration { return min(m.config.Timeout, 15*time.Second) }
