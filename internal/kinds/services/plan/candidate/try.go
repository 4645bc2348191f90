package candidate

import (
	"strings"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
)

// Try is what a request of a sample has done when it was sent alone.
type Try struct {
	InOwnData      bool // the request started from the same data as in the tests
	RecordedStatus int
	Status         int
	Failure        string   // describes the answer if the request has failed, and is "" otherwise
	Wrote          bool     // the request has sent a write, or has changed data
	MissingWrite   string   // a write that the request sent in the tests but not in this try, or ""
	Suspects       []string // the left-out routes whose late work may explain MissingWrite
	OnNewCopy      bool     // the copy has had no other request
	Rejection      string   // describes a call to which a server has answered with an error, or is ""
}

// Check returns nil if the request can be raced. A failure in the request's own data is an obstacle.
// A failure in other data is an ErrNoRace: for example, an order cannot be paid in data from before its creation.
func (t Try) Check() error {
	advice := t.cause()
	failed := t.Failure != ""
	switch {
	case !t.InOwnData && (failed || !t.Wrote):
		return ErrNoRace
	case failed && t.Status == t.RecordedStatus:
		return learn.Inconclusive("it fails in the tests too, with %s", t.Failure)
	case failed:
		return learn.Inconclusive("it got %d in the tests, and in the same data it now gets %s. %s", t.RecordedStatus, t.Failure, advice)
	case !t.InOwnData || t.MissingWrite == "":
		return nil
	}
	explanation := advice
	if len(t.Suspects) > 0 {
		explanation += ". Or that write is late work of a route that was left out: include " + strings.Join(t.Suspects, ", ")
	}
	return learn.Inconclusive("it sent %s in the tests, but not when it is repeated in the same data. %s", t.MissingWrite, explanation)
}

// cause says what the try shows about why a request does not repeat itself.
func (t Try) cause() string {
	switch {
	case t.Rejection != "":
		return "A server rejected " + t.Rejection
	case t.OnNewCopy:
		return "A new replica does the same, so the request depends on more than the restored data, as on a token that expires or on a file"
	}
	return "The replica had answered requests before, and may remember them, as a cache or a rate limit does"
}
