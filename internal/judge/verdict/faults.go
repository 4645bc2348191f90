package verdict

import "github.com/lockcheck/lockcheck/history"

// Fault is the time from the beginning of an injection until the fault was over.
type Fault struct {
	Kind     string
	On       []string
	From, To int64 // To is history.Never if the fault was not healed
}

// Faults returns the faults of a history, in the order in which they began.
func Faults(h *history.History) (all []Fault) {
	for _, f := range read(h).faults {
		all = append(all, Fault{f.kind, f.on, f.from, f.to})
	}
	return all
}
