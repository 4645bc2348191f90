package verdict

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/history"
)

// Effects follows the events of a history, in order, and knows which faults are in effect.
// The zero value is the state at the beginning of a run.
type Effects struct {
	total int // faults that took effect so far

	now []string // faults in effect, in order of injection
}

// Observe handles the next event.
func (x *Effects) Observe(e history.Event) {
	if e.Process != history.Nemesis {
		return
	}
	switch {
	case e.Type == history.OK:
		x.total++
		x.now = append(x.now, effect(e.F, e.Value))
	case e.F == history.Heal:
		if at := slices.Index(x.now, effect("", e.Value)); at >= 0 {
			x.now = slices.Delete(x.now, at, at+1)
		}
	}
}

// Now returns the faults in effect, such as "pause on A".
func (x *Effects) Now() []string { return slices.Clone(x.now) }

// effect describes the fault of an event, such as "pause on A". If value names no kind of
// fault, effect uses the given kind.
func effect(kind string, value json.RawMessage) string {
	var v struct {
		Fault string   `json:"fault"`
		On    []string `json:"on"`
	}
	if json.Unmarshal(value, &v) == nil && v.Fault != "" {
		kind = v.Fault
	}
	return kind + " on " + strings.Join(v.On, ",")
}

// countFaults counts the faults that took effect in a history, and the grants confirmed
// during at least one fault.
func countFaults(h *history.History) (faults, granted int) {
	type span struct{ from, to int64 }
	var spans []span // periods with faults in effect; disjoint and sorted
	var x Effects
	for _, e := range h.Other {
		before := len(x.now)
		x.Observe(e)
		switch after := len(x.now); {
		case before == 0 && after > 0:
			spans = append(spans, span{e.Time, history.Never})
		case before > 0 && after == 0:
			spans[len(spans)-1].to = e.Time
		}
	}
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Kind != history.KindAcquire || op.Outcome != history.Done {
			continue
		}
		// Find the last span that began before the answer.
		at, found := slices.BinarySearchFunc(spans, op.Ret, func(s span, t int64) int { return cmp.Compare(s.from, t) })
		if !found {
			at--
		}
		if at >= 0 && op.Ret < spans[at].to {
			granted++
		}
	}
	return x.total, granted
}
