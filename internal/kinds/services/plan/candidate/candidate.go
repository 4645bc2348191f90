// Package candidate chooses which operations of an application are raced, with which requests, and in which data.
// It touches no process, server or clock.
package candidate

import (
	"errors"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
)

// Type says what a request is raced against.
type Type int

// The types of race candidates, in the order in which they are tested.
const (
	Self     Type = iota // a request races its own duplicate
	LastUnit             // a request races its duplicate when only one more can succeed, as for the last seat
	Pair                 // a request races a later request of the recording
	Varied               // a request races one of the same operation that has other values, rows or credentials
	Aimed                // a request races one of another operation that was changed to reach the same row
	Sequence             // two clients each send a check and then a write
)

// IsPair reports whether the candidate has two different requests.
func (t Type) IsPair() bool { return t >= Pair }

// IsDerived reports whether the candidate's requests were derived from the recorded ones.
func (t Type) IsDerived() bool { return t > Pair }

// Candidate is a possible race between the requests of one or two operations.
type Candidate struct {
	Name       string // equal in each run of the tests
	Type       Type
	Operations []*routes.Operation
	// Samples has the ways to set up the race, the most promising first.
	Samples []Sample
	// Obstacle says why there is no sample, or is "".
	Obstacle string

	// Only derived candidates have these.
	Table       string // the table in which the requests are to meet
	Variation   string // how the rival of a Varied candidate differs, such as "with other values"
	MustBeAimed bool   // without a valid sample, the candidate counts as not tested
}

// Sample is one way to set up a race: the recorded requests to send, and the data to start from.
type Sample struct {
	Requests []*routes.Request
	// Data selects the starting data: the state just before the tests sent this request.
	Data *routes.Request
	// Undone is true if the changes of Requests[0] must be taken out of the starting data.
	Undone bool
	// Undo has further requests whose changes must be taken out of the starting data, the latest first.
	Undo []*routes.Request
	// Aim is nil unless the candidate is Varied or Aimed.
	Aim *Aim
	// Contest is nil unless the candidate is a Sequence.
	Contest *Contest

	evidence evidence
}

// ErrNoRace means that a candidate needs no story: its requests do not affect each other, or no state of the data suits both.
var ErrNoRace = errors.New("these requests cannot race")

// Find returns the race candidates among operations, which must belong to catalog. It modifies neither argument.
//
// The order is breadth first, so that a short budget reaches many routes: one operation of each route against itself,
// then the remaining operations, then the last units, and then the pairs.
func Find(catalog *routes.Catalog, operations []*routes.Operation) []Candidate {
	var firstOfRoute, remaining, lastUnits []Candidate
	covered := map[string]bool{}
	for _, o := range operations {
		if !o.Changed {
			continue
		}
		self := againstItself(o)
		if covered[o.Route] {
			remaining = append(remaining, self)
		} else {
			firstOfRoute = append(firstOfRoute, self)
			covered[o.Route] = true
		}
		if len(self.Samples) > 0 {
			lastUnits = append(lastUnits, atLastUnit(self))
		}
	}
	return slices.Concat(firstOfRoute, remaining, lastUnits, findPairs(catalog.Requests, operations))
}

func againstItself(o *routes.Operation) Candidate {
	c := Candidate{Name: o.Name, Type: Self, Operations: []*routes.Operation{o}}
	for _, r := range o.Representatives() {
		c.Samples = append(c.Samples, Sample{Requests: []*routes.Request{r}, Data: r})
	}
	if len(c.Samples) == 0 {
		c.Obstacle = o.Requests[0].Obstacle
	}
	return c
}

func atLastUnit(self Candidate) Candidate {
	return Candidate{Name: self.Name + "+last-unit", Type: LastUnit, Operations: self.Operations, Samples: self.Samples[:1]}
}

// HadName reports whether a stored run may refer to the candidate by name, with the former names of its operations.
func (c Candidate) HadName(name string) bool {
	first, second, _ := strings.Cut(name, "+")
	had := func(i int, part string) bool { return slices.Contains(c.Operations[i].FormerNames, part) }
	switch c.Type {
	case Self:
		return had(0, name)
	case LastUnit:
		return had(0, first) && second == "last-unit"
	case Varied, Aimed, Sequence:
		return false
	}
	inOrder := had(0, first) && had(1, second)
	return inOrder || (had(0, second) && had(1, first))
}

// Routes returns the distinct routes of the candidate's operations, sorted.
func (c Candidate) Routes() []string {
	var all []string
	for _, o := range c.Operations {
		all = append(all, o.Route)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// Alternatives returns the samples in untried that are worth a try after s has failed.
// independent is true if the requests of s did not affect each other. An alternative then needs different requests,
// and stronger evidence than a shared value.
func (s Sample) Alternatives(untried []Sample, independent bool) []Sample {
	alternatives := slices.Clone(untried)
	if !independent {
		return alternatives
	}
	return slices.DeleteFunc(alternatives, func(other Sample) bool {
		return other.evidence <= sharesValue || slices.Equal(other.Requests, s.Requests)
	})
}
