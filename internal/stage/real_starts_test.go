package stage

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

// imitation is a client that starts in virtual time.
type imitation struct {
	takes   time.Duration // until it answers
	share   float64       // of a processor that it gets; 0 if it wants none
	restart bool
}

func (c imitation) start(ctx context.Context, s *starter) error {
	turn, err := s.await(ctx, "lock", c.restart)
	if err != nil {
		return err
	}
	defer turn.end()
	began := time.Now()
	effort := func() guard.Effort {
		return guard.Effort{Used: time.Duration(c.share * float64(time.Since(began))), Runnable: c.share > 0}
	}
	_, err = turn.open(ctx, effort, func(ctx context.Context) error {
		sleep.For(ctx, c.takes)
		return ctx.Err()
	})
	return err
}

func TestClientsTakeTurnsAndAreNotBlamedForTheMachine(t *testing.T) {
	for name, tt := range map[string]struct {
		client imitation
		count  int // two may start at a time
		want   error
		after  time.Duration
	}{
		"starved":                      {imitation{takes: time.Minute, share: 0.05}, 1, nil, time.Minute},
		"deaf":                         {imitation{takes: time.Hour}, 1, errNoAnswer, openTimeout},
		"spinning":                     {imitation{takes: time.Hour, share: 2}, 1, errNoAnswer, openTimeout},
		"starved for good":             {imitation{takes: time.Hour, share: 0.001}, 1, errNoAnswer, longestStart},
		"costly ones take turns":       {imitation{takes: 2 * time.Second, share: 1}, 40, nil, 40 * time.Second},
		"cheap ones stop taking turns": {imitation{takes: 100 * time.Millisecond, share: 1}, 40, nil, 200 * time.Millisecond},
		"waiting ones make way":        {imitation{takes: 10 * time.Second}, 4, nil, 10*time.Second + startPoll},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newStarter(2)
				began := time.Now()
				var starting sync.WaitGroup
				for range tt.count {
					starting.Go(func() {
						if err := tt.client.start(t.Context(), s); !errors.Is(err, tt.want) {
							t.Errorf("got %v, want %v", err, tt.want)
						}
					})
				}
				starting.Wait()
				if took := time.Since(began); took != tt.after {
					t.Errorf("it took %v of virtual time, want %v", took, tt.after)
				}
			})
		})
	}
}

func TestNeitherARestartNorTheEndWaitsForNewClients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStarter(1)
		s.first <- struct{}{}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := (imitation{}).start(ctx, s); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("a client without a turn got %v", err)
		}
		if err := (imitation{restart: true}).start(t.Context(), s); err != nil {
			t.Error(err)
		}
	})
}
