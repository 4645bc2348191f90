package stories

import (
	"context"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/scenario/player"
	"github.com/lockcheck/lockcheck/internal/kinds/stories/moves"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/stage"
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
	usual := s.caseOf(cast, lease)
	usual.Player = player.Player{Endings: &s.endings}
	o := s.test.Options(usual)
	return newLanes(ctx, cast, o, newLayout(lock, usual.Spec, run.CanShare(cast, o), f, s.test.Crowd), s.Inspect)
}
