package checker

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// Harm identifies a finding in a service, a job, a worker or a scheduler. It depends on no times and no values.
// docs/reference/causes.md has the rules.
type Harm struct {
	Kind     string   `json:"kind" jsonschema:"damage, stuck, answers, error or half-done"`
	Cause    string   `json:"cause" jsonschema:"what the harm takes, such as: without faults, under kill, outlived lease"`
	Requests []string `json:"requests" jsonschema:"the requests that do the harm"`
	Data     []string `json:"data,omitempty" jsonschema:"the tables, columns, outside calls or server errors that the harm concerns"`
}

// Property returns the name of the property that the harm violates.
func (h Harm) Property() string {
	if h.Kind == servicelog.Stuck {
		return Liveness
	}
	return State
}

// String names the kind, the data and the requests, as in "damage (accounts.balance) by POST /debit". It shortens long lists.
func (h Harm) String() string {
	const most = 6
	text := h.Kind
	if len(h.Data) > most {
		text += fmt.Sprintf(" (%s, and %d more)", strings.Join(h.Data[:most], ", "), len(h.Data)-most)
	} else if len(h.Data) > 0 {
		text += " (" + strings.Join(h.Data, ", ") + ")"
	}
	return text + " by " + strings.Join(h.Requests, " and ")
}

// CompareHarm orders harm by its kind, the gravest first. nil ranks with the gravest.
func CompareHarm(a, b *Harm) int {
	rank := func(h *Harm) int { return max(0, slices.Index(servicelog.HarmKinds(), cmp.Or(h, &Harm{}).Kind)) }
	return rank(a) - rank(b)
}

// CoveredBy reports whether the harm adds nothing to some known findings. Those must have its kind and its requests,
// and together all its data. A finding that takes a fault covers no harm without one, and the end of a lease is
// apart from the other faults. A known Harm without requests covers its whole kind.
func (h Harm) CoveredBy(known ...Harm) bool {
	left := slices.Clone(h.Data)
	for _, k := range known {
		if k.Kind == h.Kind && k.Requests == nil {
			return true
		}
		takesAsMuch := k.Cause == withoutFaults || h.Cause != withoutFaults && (k.Cause == OutlivedLease) == (h.Cause == OutlivedLease)
		sameStory := k.Kind == h.Kind && takesAsMuch && slices.Equal(k.Requests, h.Requests)
		onlyForData := len(h.Data) == 0 && len(k.Data) > 0
		if !sameStory || onlyForData {
			continue
		}
		left = slices.DeleteFunc(left, func(name string) bool { return slices.Contains(k.Data, name) })
		if len(left) == 0 {
			return true
		}
	}
	return false
}
