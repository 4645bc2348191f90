package stories

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/hooks"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario/player"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// scout is a player that shows its stage to a function before it plays.
type scout struct {
	player.Player
	look func(*stage.Stage)
}

// Play implements run.Player.
func (s scout) Play(ctx context.Context, on *stage.Stage, sc *scenarios.Scenario) error {
	s.look(on)
	return s.Player.Play(ctx, on, sc)
}

// usualLease returns the lease of a search for which the user has chosen none. The race detector slows a client so
// much that, at the default lease, its first call to three or more servers may time out.
func usualLease(spec run.Spec) time.Duration {
	isSlow := len(spec.Client) > 0 && hooks.HasRaceDetector(spec.Client)
	if !isSlow || spec.Backend.Servers == nil || spec.OneService() {
		return defaultLease
	}
	if servers := spec.Backend.Servers(backends.Options{Nodes: spec.Nodes, TTL: defaultLease}); len(servers) < 3 {
		return defaultLease
	}
	return time.Second
}

// open plays the first story, and settles the lease of the search. A lock that counts whole seconds rounds the
// default lease down to zero, which causes false alarms. Such a lock gets a lease of one second.
func (s *search) open(ctx context.Context) (*explore.Trial, error) {
	opening, err := s.playOpening(ctx)
	if err != nil || opening == nil || !s.needsWholeSecond(ctx, opening) {
		return opening, err
	}
	s.tooShort = fmt.Sprintf("the first story had a failure at a lease of %v (%s) that it did not have at 1s, so the search used 1s",
		opening.Run.TTL, opening.Run.Outline())
	s.spec.TTL = time.Second
	err = errors.Join(opening.Discard(), s.lanes.close())
	s.lanes = nil
	if err != nil {
		return nil, err
	}
	return s.playOpening(ctx)
}

// needsWholeSecond reports whether the opening's failure disappears at one second, and returns at the default lease.
// The answer is false if the user has chosen the lease of the search, or if the production lease is unknown or below 1 s.
func (s *search) needsWholeSecond(ctx context.Context, opening *explore.Trial) bool {
	if s.lanes == nil || opening.Run.Status == reports.Pass {
		return false
	}
	shortByDefault := s.subject.TTL == 0 && s.spec.Lease(moves.Opening()) < time.Second
	if !shortByDefault || s.productionLease(s.lanes.lock) < time.Second {
		return false
	}
	longer := s.repeatOpening(ctx, time.Second)
	if longer == nil || !longer.Run.Status.Conclusive() || longer.Symptom == opening.Symptom {
		return false
	}
	again := s.repeatOpening(ctx, s.spec.TTL)
	return again != nil && again.Symptom == opening.Symptom
}

// repeatOpening plays the first story once more, and keeps no folder. It returns nil if the story could not be played.
func (s *search) repeatOpening(ctx context.Context, lease time.Duration) *explore.Trial {
	trial, err := s.test.Once(ctx, s.prepare(s.caseOf(moves.Opening(), lease)), nil, nil)
	if errors.Join(err, trial.Discard()) != nil {
		return nil
	}
	return trial
}

// playOpening plays the first story on new processes. In real time, it sets s.lanes as soon as the clients have
// started, and opens lanes while the story waits for its lease.
func (s *search) playOpening(ctx context.Context) (*explore.Trial, error) {
	first := s.caseOf(moves.Opening(), s.spec.Lease(moves.Opening()))
	playing, stop := context.WithCancel(ctx)
	defer stop()
	var once sync.Once
	if !s.virtual() {
		first.Player = scout{look: func(on *stage.Stage) {
			once.Do(func() {
				s.lanes = s.lanesLike(ctx, on, first.Spec.TTL)
				s.lanes.openEarly(playing)
			})
		}}
	}
	return s.test.Once(ctx, s.prepare(first), s.test.Patience(), nil)
}

// lanesLike returns the lanes for the lock on the stage of the opening.
func (s *search) lanesLike(ctx context.Context, on *stage.Stage, lease time.Duration) *lanes {
	cast := moves.Opening()
	lock, started := *moves.DescribeLock(on, cast.Clients[0]), len(cast.Clients)
	cast.Clients, cast.Nodes = lock.Cast()
	clients := on.ClientMemory()
	f := footprint{clients: clients * int64(len(cast.Clients)-len(cast.Nodes)) / int64(started), servers: max(0, on.Memory()-clients)}
	f.start = on.Clients()[0].StartCost() * time.Duration(len(cast.Clients)-len(cast.Nodes))
	f.short = s.spec.Short
	usual := s.caseOf(cast, lease)
	usual.Player = player.Player{Endings: &s.endings}
	o := s.test.Options(usual)
	return newLanes(ctx, cast, o, newLayout(lock, usual.Spec, run.CanShare(cast, o), f, s.test.Crowd), s.Inspect)
}
