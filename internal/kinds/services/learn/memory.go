package learn

import (
	"errors"
	"fmt"
	"maps"
	"slices"
)

// Memory is what the serial runs have shown about state in the processes of a service, which no restore reaches.
type Memory struct {
	// Fresh means that each run gets new copies, and that a serial run uses only one.
	Fresh bool
	// Split means that two copies in turn end differently from one.
	Split bool

	earlier []Run // the first tries from before Fresh was set
}

// compareWithFirstTry returns an error if a request does less, or something else, than it did the first time.
// New copies must bring back that first time, or else the obstacle is not their memory.
func (m *Model) compareWithFirstTry(x Run) error {
	for _, tries := range [][]Run{m.earlier, m.serial.firstTries} {
		if len(x.Requests) == 0 || x.Requests[0].Index >= len(tries) {
			continue
		}
		r, first := x.Requests[0], tries[x.Requests[0].Index]
		m.Filter.Learn(m.withAnswers(first), m.withAnswers(x), false)
		a, b, later := view{}, view{}, x.State
		later.Age = x.Time.Sub(first.Time) + first.Age // a time from the set-up may still have looked like the present at first
		a.Rows, b.Rows = m.Filter.Rows(first.State), m.Filter.Rows(later)
		if difference := m.differenceOf(a, b); difference != "" {
			return m.Disagree(fmt.Sprintf("when %s is sent again after a restore, it answers %s, and %s", m.Requests[r.Index].Title, m.quote(r), difference))
		}
	}
	return nil
}

// Drifts reports whether a number in an old row differs between equal runs of a request, for no known reason.
func (m *Model) Drifts(i int) bool {
	return !m.Fresh && len(m.Filter.Drifting(m.Serial(i).State)) > 0
}

// Restarted is a request alone on a new copy, after [Model.Drifts]. A number that the process has cached is
// as in the first try again, and a generated one is not.
type Restarted struct{ Run }

func (o Restarted) teach(m *Model) error {
	i := o.Requests[0].Index
	first, later, now := m.Filter.Drifting(m.serial.firstTries[i].State), m.Filter.Drifting(m.Serial(i).State), m.Filter.Drifting(o.State)
	for _, name := range slices.Sorted(maps.Keys(first)) {
		if now[name] == first[name] && later[name] != first[name] {
			return m.Disagree(fmt.Sprintf("%s is %s instead of %s, unless the copy is new", name, later[name], first[name]))
		}
	}
	return nil
}

// Apart is two equal requests one after another, each on a new copy.
type Apart struct{ Run }

func (o Apart) teach(m *Model) error {
	m.Split = m.Split || m.difference(o.Run) != ""
	return nil
}

// Remembers says that serial runs have disagreed, so that each run gets new copies from now on.
type Remembers struct{ Difference string }

func (o Remembers) teach(m *Model) error {
	m.notes = append(m.notes, "the stories ran on new copies, because a copy remembers its requests: "+o.Difference)
	return nil
}

// DifferenceIn returns what has differed if an error is from [Model.Disagree], and otherwise "".
func DifferenceIn(err error) string {
	d, _ := errors.AsType[disagreement](err)
	return d.difference
}
