package page

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
)

// fault is a fault with its time in effect.
type fault struct {
	Kind   string   `json:"kind"`
	On     []string `json:"on"`
	From   int64    `json:"from"` // in effect
	To     int64    `json:"to"`   // healed, or end of the history
	Open   bool     `json:"open,omitempty"`
	Failed string   `json:"failed,omitempty"` // why it did not come into effect
	Proof  string   `json:"proof,omitempty"`
}

// faultsOf returns the faults that took effect or failed.
func faultsOf(h *history.History) (all []fault) {
	last := h.End()
	for _, s := range record.FaultsOf(h.Other).Settled {
		f := fault{Kind: s.Kind, On: s.On, From: s.Outcome.Time, To: s.Over}
		if s.Over == history.Never {
			f.To, f.Open = last, true
		}
		var v struct {
			Proof any `json:"proof"`
		}
		if s.Outcome.Type == history.Fail {
			f.Failed = truncate(s.Outcome.Error)
		} else if json.Unmarshal(s.Outcome.Value, &v) == nil && v.Proof != nil {
			f.Proof = truncate(string(record.Encode(v.Proof)))
		}
		all = append(all, f)
	}
	return all
}

// injected names the kinds of faults that took effect, and whom they hit.
func injected(faults []fault) string {
	var all []string
	for _, f := range faults {
		name := f.Kind
		if len(f.On) > 0 {
			name += " on " + strings.Join(f.On, ", ")
		}
		if f.Failed == "" && !slices.Contains(all, name) {
			all = append(all, name)
		}
	}
	if len(all) > mostNamed {
		return fmt.Sprintf("%d faults", len(faults))
	}
	return strings.Join(all, "; ")
}

// mostNamed is the largest number of faults that the page's introduction names.
const mostNamed = 4

// jump is a link on the page to a violation.
type jump struct {
	Property string `json:"property"`
	At       int64  `json:"at"`
	To       int64  `json:"to"`
	Text     string `json:"text"`
}

// firstViolations returns the first violation of each property. It leaves out Mutex and
// Fence, because the timeline shows each of their violations.
func firstViolations(properties []*checker.Property) []jump {
	all := []jump{} // never nil: the page's script needs a list
	for _, p := range properties {
		if p.Verdict != checker.Violated || p.Name == checker.Mutex || p.Name == checker.Fence {
			continue
		}
		all = append(all, jump{p.Name, p.First, p.First, truncate(p.Why)})
	}
	return all
}
