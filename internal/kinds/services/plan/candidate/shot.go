package candidate

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/rows"
	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// This file decides from serial runs whether a changed request is valid.

// Aim says what the changed request of a sample must do.
type Aim struct {
	Request *routes.Request // one of the sample's requests
	// PassesGuard is true if the request is worth a race only where a duplicate of the recorded request does no work.
	PassesGuard bool

	table           string
	rows            []*rows.Row  // the request must change one of these rows; nil if it only reads them
	needsOtherState bool         // in the tests, the two requests found their rows in different states
	recorded        *rows.Update // what the request did before its values were varied; nil if they were not
}

// Shot is what a changed request has done when it was sent alone.
type Shot struct {
	Status  int
	Failure string // describes the answer if the request has failed, and is "" otherwise
	Calls   servicelog.Calls
	Changes []contents.Change // those that are compared
}

var (
	// ErrNotAimed means that no changed request of a candidate is valid.
	ErrNotAimed = errors.New("could not be aimed at one row")
	// ErrOtherState means that a changed request has reached its row, and needs that row in another state.
	ErrOtherState = errors.New("needs the row in another state")
)

// NotAimed returns the error for a candidate without a valid sample. It wraps ErrNotAimed.
func NotAimed(c Candidate, reason string) error {
	return fmt.Errorf("they %w of %s: %s", ErrNotAimed, c.Table, reason)
}

// Check returns nil if the changed request has done its work at the intended row.
func (a *Aim) Check(s Shot) error {
	route := a.Request.Route
	wasTurnedAway := s.Status == http.StatusUnauthorized || s.Status == http.StatusForbidden || s.Status >= http.StatusInternalServerError
	sawRow := !wasTurnedAway && slices.ContainsFunc(s.Calls, func(c *servicelog.Call) bool { return c.Uses(a.table) })
	didNothing := s.Failure != "" || len(s.Changes) == 0
	switch {
	case didNothing && sawRow && a.needsOtherState:
		return fmt.Errorf("%s %w", route, ErrOtherState)
	case s.Failure != "":
		return fmt.Errorf("the changed %s got %s", route, s.Failure)
	case didNothing:
		return fmt.Errorf("the changed %s changed no data", route)
	case a.rows != nil && !slices.ContainsFunc(s.Changes, a.hits):
		return fmt.Errorf("the changed %s changed other rows", route)
	}
	return nil
}

func (a *Aim) hits(c contents.Change) bool {
	return schema.Fold(c.Table) == a.table && slices.ContainsFunc(a.rows, func(row *rows.Row) bool { return row.IsChangedBy(c) })
}

// DidWork reports whether a request has changed more than times. before is the shot of the request before it.
func (s Shot) DidWork(before Shot) bool {
	withoutTimes := func(row contents.Row) contents.Row {
		row = maps.Clone(row)
		maps.DeleteFunc(row, func(_, value string) bool { return timeValue.MatchString(value) })
		return row
	}
	return s.Failure == "" && !slices.EqualFunc(s.Changes, before.Changes, func(a, b contents.Change) bool {
		return a.Table == b.Table && maps.Equal(withoutTimes(a.New), withoutTimes(b.New))
	})
}

// IsVaried reports whether the request has got values that the tests never sent.
func (a *Aim) IsVaried() bool { return a.recorded != nil }

// IsOverwritten reports whether the recorded request leaves no trace of a varied one before it. The last request then
// wins by design, and no update can get lost. varied has the changes of the varied request, and both those of the two.
func (a *Aim) IsOverwritten(varied, both []contents.Change) bool {
	first := slices.IndexFunc(varied, a.hits)
	last := slices.IndexFunc(both, a.hits)
	if first < 0 || last < 0 {
		return false
	}
	var overwritten bool
	for column, value := range varied[first].New {
		usual := a.recorded.New[column]
		if value == usual || timeValue.MatchString(usual) {
			continue
		}
		if both[last].New[column] != usual {
			return false
		}
		overwritten = true
	}
	return overwritten
}

var timeValue = regexp.MustCompile(`^\d{4}-\d\d-\d\d[ T]\d`)

// Misses adds up the samples of a candidate whose changed requests were not valid. The zero value has none.
type Misses struct {
	first      error
	otherState []*routes.Operation // the operations that have refused the state of the other's row
}

// Add notes an error of [Aim.Check].
func (m *Misses) Add(a *Aim, err error) {
	if m.first == nil || errors.Is(m.first, ErrOtherState) {
		m.first = err
	}
	if errors.Is(err, ErrOtherState) && !slices.Contains(m.otherState, a.Request.Operation) {
		m.otherState = append(m.otherState, a.Request.Operation)
	}
}

// Settles reports whether further samples need no try, because each operation refuses the state that the other needs.
func (m *Misses) Settles() bool { return len(m.otherState) == 2 }

// Err returns the result of a candidate that has no valid sample: an ErrNotAimed, or else ErrNoRace.
func (m *Misses) Err(c Candidate) error {
	if m.first == nil || m.Settles() || !c.MustBeAimed {
		return ErrNoRace
	}
	return NotAimed(c, m.first.Error())
}
