package services

import (
	"errors"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/candidate"
)

// This file moves a round from a further track to the first one. So only the first track can leave anything untested.

// mustHandBackModel reports whether the first track must try a round whose model has failed.
func mustHandBackModel(r *round, failure error) bool {
	isHarmless := errors.Is(failure, candidate.ErrNoRace) && !r.IsMain() // true of most pairs and last units
	return !r.track.isFirst() && !isHarmless
}

// mustHandBackStory reports whether the first track must play a story again, because a further track gave it no verdict.
func mustHandBackStory(t *explore.Trial, on *track) bool {
	switch {
	case on.isFirst():
		return false
	case t.Fate == explore.Dropped: // without an error, the test has ended
		return t.Err() != nil
	case t.Fate == explore.Unconfirmed:
		return on.isLost()
	}
	return !t.Run.Status.Conclusive()
}

// handBack frees the track of a round. The round stays open, and keeps the stories that have counted.
func (r *round) handBack() {
	r.track.round = nil
	r.track = nil
	r.hasModel = false
}

// handedBack returns the oldest round that waits for the first track, or nil.
func (s *search) handedBack() *round {
	for _, r := range s.open {
		if r.track == nil {
			return r
		}
	}
	return nil
}
