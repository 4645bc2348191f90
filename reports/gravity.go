package reports

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/checker"
)

// Gravity ranks failures by what it takes to cause them. A lower value is graver.
type Gravity int

// Gravities, the gravest first.
const (
	NoFault       Gravity = iota // clients that merely run at the same time
	OrdinaryFault                // a death, a broken connection, a restart, a wrong clock, or a short delay
	LongDelay                    // a pause, a cut or work that lasts longer than the lease
	Narrow                       // such a delay, at the very answer that grants the lock
)

var whatItTakes = []string{"no fault", "an ordinary fault", "a delay longer than the lease"}

// Takes returns the words for Run.Takes.
func (g Gravity) Takes() string { return whatItTakes[min(g, LongDelay)] }

// Gravity returns how grave the failure of a run is. A run that does not say what it took counts as
// one with an ordinary fault.
func (r *Run) Gravity() Gravity {
	if p := r.Primary(); r.Status == Violation && r.Faults > 0 && p != nil && p.LateGrant() {
		return Narrow
	}
	if i := slices.Index(whatItTakes, r.Takes); i >= 0 {
		return Gravity(i)
	}
	return OrdinaryFault
}

// WorstFirst orders runs that did not pass: violations, then errors, then those that proved nothing.
// Within each, the gravest harm comes first, and then what takes less.
func WorstFirst(a, b *Run) int {
	return cmp.Or(cmp.Compare(b.Status.severity(), a.Status.severity()), checker.CompareHarm(a.Harm(), b.Harm()), cmp.Compare(a.Gravity(), b.Gravity()))
}

// Rate says how often a failure showed.
type Rate struct {
	Hits int `json:"hits" jsonschema:"runs that failed in this way"`
	Runs int `json:"runs" jsonschema:"runs that were made"`
}

// String returns the rate in words, such as "1 of 7 runs".
func (r Rate) String() string { return fmt.Sprintf("%d of %s", r.Hits, Counted(r.Runs, "run")) }
