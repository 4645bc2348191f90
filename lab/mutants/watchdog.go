package mutants

import (
	"context"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

// watchdog renews a grant in the background. It ends the hold when the service reports the
// loss, or when no renewal was confirmed for almost the length of a lease. So even a client
// that is cut off learns of its loss.
type watchdog struct {
	ttl   time.Duration
	valid time.Duration                       // for how long the client relies on a grant or a renewal
	renew func(context.Context) (bool, error) // reports whether the grant was still valid
	blind bool                                // a flaw: losses are not reported

	mu    sync.Mutex
	until time.Time // when the client stops believing in its grant

	lost  chan struct{} // closed when the hold is lost
	stop  context.CancelFunc
	ended chan struct{} // closed when the watchdog no longer renews
}

// margin is the part of a lease that a client leaves unused. Its loss notice
// must be sent before the service grants the lock again.
func margin(ttl time.Duration) time.Duration { return ttl / 5 }

// watch starts a watchdog for a grant. asked is the time of the request for the grant. The
// caller must end the watchdog.
func watch(ttl time.Duration, asked time.Time, blind bool, renew func(context.Context) (bool, error)) *watchdog {
	ctx, cancel := context.WithCancel(context.Background())
	w := &watchdog{ttl: ttl, valid: ttl - margin(ttl), renew: renew, blind: blind, lost: make(chan struct{}), stop: cancel, ended: make(chan struct{})}
	w.extended(asked)
	go w.run(ctx)
	return w
}

// watchFor returns a watchdog that never renews: the hold ends when it has not been extended for valid.
func watchFor(valid time.Duration, asked time.Time) *watchdog {
	ctx, cancel := context.WithCancel(context.Background())
	w := &watchdog{valid: valid, lost: make(chan struct{}), stop: cancel, ended: make(chan struct{})}
	w.extended(asked)
	go func() {
		defer close(w.ended)
		for w.left() > 0 {
			if !sleep.For(ctx, w.left()) {
				return
			}
		}
		close(w.lost)
	}()
	return w
}

// extended records that a renewal was confirmed. asked is the time of the request for the
// renewal.
func (w *watchdog) extended(asked time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.until = asked.Add(w.valid)
}

// expire ends the client's belief now, without waiting for the next renewal.
func (w *watchdog) expire() { w.extended(time.Now().Add(-w.valid)) }

// left returns how long the client will still believe in its grant.
func (w *watchdog) left() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return time.Until(w.until)
}

// holds reports whether the client believes that it holds the lock.
func (w *watchdog) holds() bool {
	select {
	case <-w.lost:
		return false
	default:
		return w.blind || w.left() > 0
	}
}

func (w *watchdog) run(ctx context.Context) {
	defer close(w.ended)
	for refused := false; ctx.Err() == nil; {
		pause := min(w.ttl/4, w.left())
		if w.blind && pause <= 0 && refused { // it would spin
			pause = w.ttl / 4
		}
		if !sleep.For(ctx, pause) {
			return
		}
		within := w.left()
		if w.blind {
			within = w.ttl
		}
		if within <= 0 {
			close(w.lost)
			return
		}
		asked := time.Now()
		bounded, cancel := context.WithTimeout(ctx, min(within, w.ttl/2))
		stood, err := w.renew(bounded)
		cancel()
		refused = !stood && (err == nil || time.Since(asked) < w.ttl/8) // a broken connection answers at once, too
		switch {
		case ctx.Err() != nil:
			return
		case err == nil && stood:
			w.extended(asked)
		case err == nil && !w.blind:
			close(w.lost)
			return
		}
	}
}

// end stops the renewals, and waits until the last one has ended.
func (w *watchdog) end() {
	w.stop()
	<-w.ended
}
