package record

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/history"
)

// Span is the course of one fault. A time is history.Never if the history does not have that event.
type Span struct {
	Kind string
	On   []string

	Asked     int64 // the injection began
	Effective int64 // the fault had proved its effect
	Healing   int64 // healing began, so the targets may work again
	Over      int64 // the fault was healed, or its injection had failed
	Restarted int64 // a client among the targets first ran as a new process, before the fault was over

	Request history.Event // at Asked; it describes the fault
	Outcome history.Event // ok with the proof, or fail with the error
	End     history.Event // at Over; it has the proof of the healing
}

// Until returns the time until which the fault was certainly in effect, if it took effect.
func (s *Span) Until() int64 { return min(s.Healing, s.Over) }

// Faults joins the events of a history into spans. The zero value has seen no event.
//
// An event belongs to the latest fault of its kind with the same targets that can be followed by it.
// If there is none, an event without targets belongs to the latest such fault with any targets.
type Faults struct {
	// Loose treats every event like one without targets in that last step. In a history from
	// elsewhere, the end of a fault may name other targets than its beginning.
	Loose bool

	// A history from elsewhere may lack either event, so a span may be in only one of these lists.
	Asked   []*Span // in the order of their requests
	Settled []*Span // in the order of their outcomes

	open map[group][]*Span
}

// group names the faults of one kind that are in the same phase.
type group struct {
	kind string
	phase
}

type phase int

const (
	injecting phase = iota
	inEffect
	healing
)

// FaultsOf reads all faults among the events of a history.
func FaultsOf(events []history.Event) *Faults {
	var f Faults
	for _, e := range events {
		f.Observe(e)
	}
	return &f
}

// Observe reads the next event of a history. It returns the span to which an event of the nemesis
// belongs, or nil.
func (f *Faults) Observe(e history.Event) (s *Span) {
	if e.Process == history.Harness && e.F == StartedEvent {
		f.restart(e.Targets(), e.Time)
	}
	if e.Process != history.Nemesis {
		return nil
	}
	kind, on := FaultKind(e), e.Targets()
	switch {
	case e.F == history.Heal:
		if s = f.take(kind, on, inEffect); s != nil {
			s.Healing = e.Time
			f.put(s, healing)
		}
	case e.Type == history.Invoke:
		s = newSpan(kind, on)
		s.Asked, s.Request, f.Asked = e.Time, e, append(f.Asked, s)
		f.put(s, injecting)
	case e.Type == history.Info:
		if s = f.take(kind, on, healing, inEffect, injecting); s != nil {
			s.Over = e.Time
			s.End = e
		}
	default:
		if s = f.take(kind, on, injecting); s == nil {
			s = newSpan(kind, on)
		}
		s.Outcome, f.Settled = e, append(f.Settled, s)
		if e.Type == history.OK {
			s.Effective = e.Time
			f.put(s, inEffect)
		} else {
			s.Over = e.Time
		}
	}
	return s
}

func newSpan(kind string, on []string) *Span {
	const never = history.Never
	return &Span{Kind: kind, On: on, Asked: never, Effective: never, Healing: never, Over: never, Restarted: never}
}

func (f *Faults) put(s *Span, p phase) {
	if f.open == nil {
		f.open = map[group][]*Span{}
	}
	f.open[group{s.Kind, p}] = append(f.open[group{s.Kind, p}], s)
}

// take removes and returns the open span to which an event belongs, or nil. It prefers the phases in
// the given order.
func (f *Faults) take(kind string, on []string, phases ...phase) *Span {
	for _, anyTargets := range []bool{false, f.Loose || len(on) == 0} {
		for _, p := range phases {
			g := group{kind, p}
			for i, s := range slices.Backward(f.open[g]) {
				if anyTargets || slices.Equal(s.On, on) {
					f.open[g] = slices.Delete(f.open[g], i, i+1)
					return s
				}
			}
		}
	}
	return nil
}

func (f *Faults) restart(clients []string, t int64) {
	for _, spans := range f.open {
		for _, s := range spans {
			if s.Restarted == history.Never && slices.ContainsFunc(s.On, func(name string) bool { return slices.Contains(clients, name) }) {
				s.Restarted = t
			}
		}
	}
}

// Effective returns the faults that took effect, in that order.
func (f *Faults) Effective() []*Span {
	return slices.DeleteFunc(slices.Clone(f.Settled), func(s *Span) bool { return s.Effective == history.Never })
}

// Now describes the faults that are still in effect, such as "pause on A".
func (f *Faults) Now() (all []string) {
	for _, s := range f.Settled {
		if s.Until() == history.Never {
			all = append(all, s.Kind+" on "+strings.Join(s.On, ","))
		}
	}
	return all
}

// FaultKind returns the kind of fault that an event of the nemesis is about, or "" if it names none.
func FaultKind(e history.Event) string {
	if e.F != history.Heal {
		return e.F
	}
	var v struct {
		Fault string `json:"fault"`
	}
	_ = json.Unmarshal(e.Value, &v)
	return v.Fault
}
