package candidate

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// LastUnitSearch decides when the repeats of a request have used something up. For example, with three seats left,
// the fourth booking is refused. The third booking then takes the last unit, where a race can sell a seat twice.
// The zero value is ready for use.
type LastUnitSearch struct {
	successes int
	cost      int             // in calls
	tables    map[string]bool // the tables that the latest success has changed
}

// Progress is the state of a LastUnitSearch.
type Progress int

// The results of LastUnitSearch.Add.
const (
	GoOn       Progress = iota // the request has succeeded, and should be sent again
	UsedUp                     // the previous request has taken the last unit
	NoLastUnit                 // the request is never refused, or its recorded data had only one unit anyway
)

// Add takes the next repeat, with only its own calls and changes. failed says whether its answer was a failure.
func (s *LastUnitSearch) Add(run learn.Run, failed bool) Progress {
	// Many requests use nothing up, so the search must give up. docs/limits.md tells users to keep their stocks below these limits.
	const (
		fewestRepeats = 5
		mostRepeats   = 250
		mostCost      = 750
		costOfPoll    = 50
	)
	tables := map[string]bool{}
	for _, c := range run.Changes {
		tables[c.Table] = true
	}
	if failed || len(tables) == 0 || s.doesLess(tables) {
		if s.successes > 1 {
			return UsedUp
		}
		return NoLastUnit
	}
	s.successes++
	s.tables = tables
	s.cost += len(run.Calls)
	if slices.ContainsFunc(run.Calls, func(c *servicelog.Call) bool { return c.Polled && !c.Waited() }) {
		s.cost += costOfPoll
	}
	if s.successes >= mostRepeats || (s.successes >= fewestRepeats && s.cost >= mostCost) {
		return NoLastUnit
	}
	return GoOn
}

// doesLess reports whether tables lacks a table that the previous repeat has changed.
func (s *LastUnitSearch) doesLess(tables map[string]bool) bool {
	if s.successes < 2 { // do not compare with the first request, which may create rows that later requests reuse
		return false
	}
	for table := range s.tables {
		if !tables[table] {
			return true
		}
	}
	return false
}
