package learn

import (
	"fmt"
	"maps"
	"slices"
)

// Memory describes state that a service keeps inside its processes, such as a cache. Restoring the data does not reset it.
type Memory struct {
	// Fresh means that each run gets new copies, and that a serial run uses only one copy.
	Fresh bool
	// Split means that two serial requests end differently on two copies than on one.
	Split bool
}

// compareWithFirstTry returns an error if the request of run changes other data than on its first try.
// New copies must also match the first try of the old copies. Otherwise memory was not the obstacle.
func (m *Model) compareWithFirstTry(run Run) error {
	if len(run.Requests) == 0 {
		return nil
	}
	r := run.Requests[0]
	for _, tries := range [][]Run{m.firstTries.earlier, m.firstTries.runs} {
		if r.Index >= len(tries) {
			continue
		}
		first := tries[r.Index]
		m.Serials.learnNoise(first, run)
		// Extend the age back to the first try, so that a timestamp from the set-up counts as "now" in both runs or in neither.
		later := run.State
		later.Age = run.Time.Sub(first.Time) + first.Age
		if difference := m.Serials.differenceOfVariants(m.Filter.Rows(first.State), m.Filter.Rows(later)); difference != "" {
			return m.Disagree(fmt.Sprintf("when %s is sent again after a restore, it answers %s, and %s",
				m.Requests[r.Index].Title, m.Answers.Quote(r), difference))
		}
	}
	return nil
}

// Drifts reports whether a number in an existing row differs between equal runs of request, for no known reason.
func (m *Model) Drifts(request int) bool {
	return !m.Memory.Fresh && len(m.Filter.Drifting(m.Serial(request).State)) > 0
}

// Restarted observes one request on a new copy, to explain a drifting number. A number that the process has cached
// returns to its value from the first try. A generated number does not.
type Restarted struct{ Run }

func (o Restarted) teach(m *Model) error {
	i := o.Requests[0].Index
	first := m.Filter.Drifting(m.firstTries.runs[i].State)
	later := m.Filter.Drifting(m.Serial(i).State)
	now := m.Filter.Drifting(o.State)
	for _, name := range slices.Sorted(maps.Keys(first)) {
		if now[name] == first[name] && later[name] != first[name] {
			return m.Disagree(fmt.Sprintf("%s is %s instead of %s, unless the replica is new", name, later[name], first[name]))
		}
	}
	return nil
}

// Apart observes two equal requests one after another, each on a new copy.
type Apart struct{ Run }

func (o Apart) teach(m *Model) error {
	m.Memory.Split = m.Memory.Split || m.Serials.difference(o.Run) != ""
	return nil
}

// Remembers says that serial runs have disagreed, so each run gets new copies from now on.
type Remembers struct{ Difference string }

func (o Remembers) teach(m *Model) error {
	m.note("the stories ran on new replicas, because a replica remembers its requests: " + o.Difference)
	return nil
}
