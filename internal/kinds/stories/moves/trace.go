package moves

import (
	"encoding/json"
	"slices"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/ideal"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/nemesis"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Trace is what a plan learns from a story. It is the value of a record.TraceEvent.
type Trace struct {
	Lock  Lock   `json:"lock"`
	Moves []Made `json:"moves"` // fewer than the scenario has, if the story was cut short
	// Outlived means that the lock was still refused long after an undisturbed holder's lease.
	Outlived bool `json:"outlived,omitempty"`

	Limits     Limits      `json:"limits,omitzero"`
	Paused     Paused      `json:"paused,omitzero"`
	Timeouts   []Timeout   `json:"timeouts,omitempty"`
	Vanishings []Vanishing `json:"vanishings,omitempty"`
}

// Made is a move as it happened.
type Made struct {
	Pair     string              `json:"pair,omitempty"`   // the situation and the move; "" if the move was not possible
	Messages []scenarios.Message `json:"messages"`         // nil if they are not known, or may differ next time
	Calls    []Call              `json:"calls,omitempty"`  // known when Messages are
	Missed   bool                `json:"missed,omitempty"` // the message to disturb never came
	// Late means that the machine took so long that a lease ended during the move, or just before it.
	// The move was then not tested in its situation.
	Late bool `json:"late,omitempty"`
}

// Late reports whether a move was late.
func (t *Trace) Late() bool { return slices.ContainsFunc(t.Moves, func(m Made) bool { return m.Late }) }

// Repeats reports whether each move that another play of the story has made happened here too, and in time.
func (t *Trace) Repeats(other *Trace) bool {
	happened := func(m Made) bool { return m.Pair != "" && !m.Missed }
	for i, m := range other.Moves {
		if happened(m) && (i >= len(t.Moves) || !happened(t.Moves[i])) {
			return false
		}
	}
	return !t.Late()
}

// TraceOf returns the trace in the history of a story, or nil if the story never began.
func TraceOf(h *history.History) (t *Trace) {
	for _, e := range h.Other {
		if e.Process == history.Harness && e.F == record.TraceEvent {
			_ = json.Unmarshal(e.Value, &t) // this program wrote the event
		}
	}
	return t
}

// EndingBegan returns when a story had made its last move, or history.Never.
func EndingBegan(h *history.History) int64 {
	for _, e := range h.Other {
		if e.Process == history.Harness && e.F == record.TraceEvent {
			return e.Time
		}
	}
	return history.Never
}

// pairName names a pair of situation and move.
func pairName(s ideal.State, m *move, who int) string { return m.name + " when " + s.Situation(who) }

// DescribeLock asks the stage what the lock declares, and which of its faults can hit the lock.
func DescribeLock(s *stage.Stage, who string) *Lock {
	a := s.Client(who)
	servers := s.Endpoints()
	l := &Lock{Can: a.Declared(), Permits: a.Permits(), Servers: s.Servers(), Borrowed: len(s.Given) > 0, Virtual: !s.RealTime()}
	l.Quorum = len(servers) >= 3 && !slices.ContainsFunc(servers, func(e backends.Endpoint) bool { return e.Software != servers[0].Software })
	l.Replication = s.Replication()
	l.Quorum = l.Quorum && !l.Replication.Streams // a lock may refuse without its replica
	l.Measures = a.Measures()
	l.Ends = a.Ends()
	l.Pauses = s.Hooks(who).Obstacle() == nil
	l.Evicts = s.CanEvict()
	l.ProductionTTL = a.ProductionTTL()
	for _, use := range s.Faults {
		kind, err := nemesis.Find(use.Fault)
		f := fault{use.Fault, use.On[0] == onServers}
		target := who
		if f == eviction { // the move deletes single entries, which the nemesis's fault of that name cannot do
			continue
		}
		if len(servers) == 0 && (f.onServers || slices.Contains(kind.Needs, nemesis.Links)) {
			continue
		}
		if f.onServers {
			target = servers[0].Name
		}
		if err == nil {
			_, err = s.Target(kind, target)
		}
		if err == nil {
			l.Faults = append(l.Faults, f.id())
		}
	}
	if l.Evicts {
		l.Faults = append(l.Faults, eviction.id())
	}
	return l
}
