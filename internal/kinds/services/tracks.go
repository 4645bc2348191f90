package services

import (
	"context"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/execute"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/candidate"
)

// track is where rounds are played, one after another. Each lane of an application is a track. Any other program has
// one track for all its lanes.
//
// The plan comes from the recording of the first track. A further track has its own recording, so it takes only the
// candidates that are the same there, and hands a round back if anything goes wrong.
type track struct {
	player
	round     *round          // the round whose model the track has or makes, or nil
	modelled  map[string]bool // the candidates for which the track has made a model, by name
	hasPlayed bool            // a story of the track has counted

	// Only a further track has these.
	further    furtherLane
	candidates map[string]candidate.Candidate // those of its own recording, by name
}

func newTrack(p player) *track { return &track{player: p, modelled: map[string]bool{}} }

func newFurtherTrack(lane furtherLane, app *execute.Application) *track {
	t := newTrack(lane)
	t.further = lane
	t.candidates = map[string]candidate.Candidate{}
	for _, c := range app.Candidates {
		t.candidates[c.Name] = c
	}
	return t
}

// take makes r the round of the track.
func (t *track) take(r *round) {
	t.round = r
	r.track = t
}

func (t *track) isFirst() bool { return t.further == nil }

func (t *track) isFree() bool { return t.round == nil || t.round.ended }

func (t *track) makesModel() bool { return !t.isFree() && !t.round.hasModel }

// isLost reports whether a further track has lost its servers. It must not be playing.
func (t *track) isLost() bool { return !t.isFirst() && t.further.isLost() }

// fits reports whether the track has the requests of a round, with the same statements as on the first track.
func (t *track) fits(r plan.Round) bool {
	if t.isFirst() {
		return true
	}
	own, found := t.candidates[r.Name]
	if !found || len(own.Samples) != len(r.Samples) {
		return false
	}
	return slices.EqualFunc(own.Operations, r.Operations, func(x, y *routes.Operation) bool { return x.Digest() == y.Digest() })
}

// growth has what decides whether an application gets another track.
type growth struct {
	wanted      int           // further tracks that may still be opened
	isOpening   bool          // the tests run on a new lane, so no other lane may open
	startUp     time.Duration // what the first track needed for its start, its recording and its survey
	testsFailed bool          // the tests have failed on the first track
	notes       []string
}

// grow opens another track in the background, if one is wanted and worth its start.
func (s *search) grow() {
	g := &s.growth
	if g.wanted == 0 || g.isOpening || !s.isWorthATrack() {
		return
	}
	g.isOpening = true
	tests := s.testsCase()
	testsMayFail := g.testsFailed
	s.background.start(func(ctx context.Context) func() {
		lane, app, err := s.executors.openLane(ctx, tests, testsMayFail)
		return func() { s.addTrack(lane, app, err) }
	})
}

// isWorthATrack reports whether enough rounds are left for another track. With --parallel, one is enough.
func (s *search) isWorthATrack() bool {
	if _, hasRounds := s.schedule.Peek(s.hasBudget()); !hasRounds || s.spec.Program.Parallel > 0 {
		return hasRounds
	}
	left := s.schedule.TimeLeft(time.Since(s.began))
	if s.hasBudget() {
		left = min(left, s.test.Left())
	}
	return left > 2*s.growth.startUp // the track then searches for longer than it starts
}

// addTrack uses the result of executors.openLane. After a failure it tries no other lane, which would fail alike.
func (s *search) addTrack(lane furtherLane, app *execute.Application, failure error) {
	g := &s.growth
	g.isOpening = false
	if failure != nil {
		g.wanted = 0
		g.notes = append(g.notes, "no further lane was opened, because "+failure.Error())
		return
	}
	g.wanted--
	s.tracks = append(s.tracks, newFurtherTrack(lane, app))
}

// room returns how many stories can be played at a time.
func (s *search) room() int { return s.executors.room() + len(s.tracks) - 1 }

// tracksUsed returns on how many tracks a story has counted.
func (s *search) tracksUsed() (n int) {
	for _, t := range s.tracks {
		if t.hasPlayed {
			n++
		}
	}
	return n
}
