package services

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/services/replicas"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
)

// lane is a set of servers with its player. Each lane makes its own serial runs, so lanes share nothing.
type lane struct {
	*run.Lane // nil until a story needs it
	player    *replicas.Player
}

// lanes plays stories on whichever lane is idle.
type lanes struct {
	test    *explore.Test
	setting replicas.Setting
	control explore.Case
	ctx     context.Context // of all lanes
	idle    chan *lane
	ready   atomic.Int64  // how many lanes take stories
	roomier chan struct{} // receives when that number has grown
	closing chan struct{}
	opening sync.WaitGroup

	mu      sync.Mutex
	failure error // of closing a lane
}

// mostLanes limits --parallel, because each lane has servers of its own.
const mostLanes = 16

func newLanes(ctx context.Context, t *explore.Test, setting replicas.Setting, control explore.Case) *lanes {
	l := &lanes{test: t, setting: setting, control: control, ctx: ctx, idle: make(chan *lane, mostLanes), roomier: make(chan struct{}, 1), closing: make(chan struct{})}
	l.add(&lane{})
	return l
}

func (l *lanes) add(one *lane) {
	l.idle <- one
	l.ready.Add(1)
	select {
	case l.roomier <- struct{}{}:
	default:
	}
}

func (l *lanes) room() int { return int(l.ready.Load()) }

// grow opens further lanes in the background. One whose control does not pass is left out.
func (l *lanes) grow(n int) {
	for range min(n, mostLanes-1) {
		l.opening.Go(func() {
			one := &lane{}
			if played, err := l.playOn(one, l.control, replicas.Pace{Abort: l.closing}); err == nil && played.Status == reports.Pass {
				l.add(one)
			} else {
				l.shut(one)
			}
		})
	}
}

// play plays a case on an idle lane.
func (l *lanes) play(c explore.Case, pace replicas.Pace) (*run.Played, replicas.Result, error) {
	one := <-l.idle
	defer func() { l.idle <- one }()
	played, err := l.playOn(one, c, pace)
	if err != nil {
		return nil, replicas.Result{}, err
	}
	return played, one.player.Result(), nil
}

// locate lets an idle lane find the lines of some calls.
func (l *lanes) locate(ctx context.Context, calls []replicas.Blamed) []servicelog.Origin {
	one := <-l.idle
	defer func() { l.idle <- one }()
	if one.Lane == nil { // it could not be opened
		return nil
	}
	return one.player.Locate(ctx, calls...)
}

func (l *lanes) playOn(one *lane, c explore.Case, pace replicas.Pace) (_ *run.Played, err error) {
	if one.Lane != nil && !one.player.CanPlay() {
		l.shut(one)
	}
	if one.Lane == nil {
		one.player = &replicas.Player{Setting: l.setting}
		c.Player = one.player
		if one.Lane, err = run.OpenLane(l.ctx, c.Scenario, l.test.Options(c)); err != nil {
			return nil, err
		}
	}
	one.player.Pace = pace
	played, err := one.Play(c.Scenario, "")
	if err != nil || played.Status == reports.Pass {
		return played, err
	}
	keep, logs := played.Keep, one.player.Logs()
	played.Keep = func() (*reports.Run, error) {
		r, err := keep()
		if err == nil && r.Unsaved == nil {
			r.Unsaved = logs().Save(r.Dir)
		}
		return r, err
	}
	return played, nil
}

func (l *lanes) shut(one *lane) {
	if one.Lane == nil {
		return
	}
	err := errors.Join(one.player.Close(), one.Close(nil))
	l.mu.Lock()
	defer l.mu.Unlock()
	one.Lane, l.failure = nil, errors.Join(l.failure, err)
}

// close ends all lanes. No story may be in progress.
func (l *lanes) close() error {
	close(l.closing)
	l.opening.Wait()
	var shutting sync.WaitGroup
	for range l.room() {
		shutting.Go(func() { l.shut(<-l.idle) })
	}
	shutting.Wait()
	return l.failure
}
