package record

// RaceEvent is an event of the process "harness", whose value is a Race.
const RaceEvent = "race"

// Race is a data race that Go's race detector has reported in the process of a client.
type Race struct {
	Client   string    `json:"client"`
	Accesses [2]Access `json:"accesses"` // the later one first
}

// Access is one side of a data race.
type Access struct {
	Writes bool     `json:"writes,omitempty"`
	In     string   `json:"in"`    // the innermost function outside the standard library, such as "redsync.randomPools"
	Stack  []string `json:"stack"` // the innermost call first, each with its file and line
}

// Function names a race by the function that writes. The name does not depend on the order of the accesses.
func (r Race) Function() string {
	a := r.Accesses[0]
	b := r.Accesses[1]
	switch {
	case a.Writes && b.Writes:
		return min(a.In, b.In)
	case a.Writes:
		return a.In
	}
	return b.In
}
