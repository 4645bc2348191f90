package execute

import (
	"net/http"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// sharedRuns keeps the runs in which a recorded request was alone, for the later rounds with that request in the same
// data: its pairs, its last unit and its faults. The zero value is ready for use.
type sharedRuns struct {
	byKey map[aloneKey]*aloneRuns
	rows  int // the number of changed rows in all runs that were ever kept
}

type aloneKey struct {
	request *routes.Request
	data    *contents.Point
	// isUsualRefusal means that the request's status of 4xx counts as success, as it does in a race with itself.
	isUsualRefusal bool
}

// aloneRuns is what is known about one request in one state of the data. Each field may be missing.
type aloneRuns struct {
	try         *learn.Run
	trace       *learn.Trace
	isUnlimited bool // repeats of the request use nothing up
}

func aloneKeyOf(f fixture, i int) aloneKey {
	request := f.requests[i]
	return aloneKey{request: request, data: f.data, isUsualRefusal: len(f.requests) == 1 && request.Status >= http.StatusBadRequest}
}

// of returns the entry for request i of a fixture, which the caller may fill in.
func (s *sharedRuns) of(f fixture, i int) *aloneRuns {
	key := aloneKeyOf(f, i)
	if s.byKey == nil {
		s.byKey = map[aloneKey]*aloneRuns{}
	}
	if s.byKey[key] == nil {
		s.byKey[key] = &aloneRuns{}
	}
	return s.byKey[key]
}

func (s *sharedRuns) hasAny(f fixture) bool {
	for i := range f.requests {
		if known := s.of(f, i); known.try != nil || known.trace != nil {
			return true
		}
	}
	return false
}

func (s *sharedRuns) drop(f fixture) {
	for i := range f.requests {
		delete(s.byKey, aloneKeyOf(f, i))
	}
}

// hasRoomFor reports whether some states fit into the memory for shared runs, and reserves that memory.
func (s *sharedRuns) hasRoomFor(states ...normalize.State) bool {
	const mostRows = 30_000
	rows := s.rows
	for _, state := range states {
		rows += 1 + len(state.Changes)
	}
	if rows > mostRows {
		return false
	}
	s.rows = rows
	return true
}
