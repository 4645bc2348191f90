package verdict

import (
	"cmp"
	"encoding/json"
	"sort"
	"strings"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
)

// Fault is the time from the beginning of an injection until the fault was over.
type Fault struct {
	Kind     string
	On       []string
	From, To int64 // To is history.Never if the fault was not healed
	// Victim is the old primary of a failover, and else the first target or "".
	Victim  string
	mayKill bool // it may end the clients among its targets, and is over when one starts again
	// oneError means that a server has answered exactly one request with an error, however long the fault lasted.
	oneError bool
}

// Faults returns the faults of a history, in the order in which they began.
func Faults(h *history.History) []Fault { return injections(record.FaultsOf(h.Other)) }

func injections(faults *record.Faults) (all []Fault) {
	for _, s := range faults.Asked {
		var v struct {
			MayEnd bool `json:"may_end"`
		}
		_ = json.Unmarshal(s.Request.Value, &v) // histories from elsewhere have other values
		f := Fault{s.Kind, s.On, s.Asked, s.Over, victimOf(s), v.MayEnd || s.Request.EndsClients(), gaveOneError(s)}
		if f.mayKill {
			f.To = min(s.Over, s.Restarted)
		}
		all = append(all, f)
	}
	return all
}

// victimOf reads the old primary from the proof of a failover, whose targets are all servers that share the data.
func victimOf(s *record.Span) string {
	if name, _, ok := strings.Cut(proofIn(s.Outcome), " was the primary"); ok {
		return name
	}
	return cmp.Or(s.On...)
}

func gaveOneError(s *record.Span) bool {
	return s.Kind == record.ServerError || strings.HasSuffix(proofIn(s.End), record.ErrorCount+"1")
}

func proofIn(e history.Event) string {
	var value struct{ Proof string }
	_ = json.Unmarshal(e.Value, &value) // histories from elsewhere have other values
	return value.Proof
}

// grantsUnderFault counts the grants that were confirmed while a fault was certainly in effect.
func (f *facts) grantsUnderFault() (n int) {
	until := make([]int64, 1, len(f.effects)+1) // until[i] is the latest end of the first i faults
	for i, s := range f.effects {
		until = append(until, max(until[i], s.Until()))
	}
	for i := range f.h.Ops {
		if op := &f.h.Ops[i]; op.Kind == history.KindAcquire && op.Outcome == history.Done {
			if begun := sort.Search(len(f.effects), func(i int) bool { return f.effects[i].Effective > op.Ret }); begun > 0 && op.Ret < until[begun] {
				n++
			}
		}
	}
	return n
}
