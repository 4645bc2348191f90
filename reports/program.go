package reports

import (
	"cmp"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
)

// OfProgram reports whether the run tested copies of a whole program, instead of clients of a lock.
func (r *Run) OfProgram() bool { return r.Resource == worklog.Resource }

// Harm returns the harm of the primary violation. It is nil unless the run is that of a program that is judged by its data.
func (r *Run) Harm() *checker.Harm { return cmp.Or(r.Primary(), &checker.Property{}).Harm }

// heldOfProgram says in a sentence what held in the run of a program.
func (r *Run) heldOfProgram() string {
	var held []string
	for _, p := range r.Ordered() {
		if p.Verdict == checker.Held {
			held = append(held, p.Why)
		}
	}
	return cmp.Or(strings.Join(held, "; "), "nothing else was judged") + "."
}
