// Package watch waits for the copies of a program. It asks the wire and the servers whether a copy is working, or is
// waiting for another copy. Silence counts only where neither can tell. Every wait ends early when its context does.
package watch

import (
	"context"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/traffic"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// Tick is the shortest time between two checks of a condition.
const Tick = 2 * time.Millisecond

// Copies tells the state of the copies' processes.
type Copies interface {
	// Names returns A, B, and then the companions.
	Names() []string
	// Runs reports whether the main process of a copy is alive.
	Runs(name string) bool
	// Runnable reports whether any thread of a copy is running, or waits for a processor or a disk.
	Runnable(name string) bool
}

// Watcher waits for copies. Its methods must not be called concurrently.
type Watcher struct {
	Traffic *traffic.Traffic
	Copies  Copies
	// Waits asks the databases which sessions wait for a lock.
	Waits func(context.Context) ([]contents.Wait, error)
}

// Await waits until condition holds, but no longer than limit. It reports whether the condition holds.
func (w *Watcher) Await(ctx context.Context, limit time.Duration, condition func() bool) bool {
	for began := time.Now(); !condition(); {
		waited := time.Since(began)
		if ctx.Err() != nil || waited > limit {
			return false
		}
		select {
		case <-w.Traffic.News():
		case <-time.After(min(max(Tick, waited/50), learn.Moment)):
		}
	}
	return true
}

// Poll waits until condition holds or fails, but no longer than limit. It returns the condition's last result.
func (w *Watcher) Poll(ctx context.Context, limit time.Duration, condition func() (bool, error)) (holds bool, err error) {
	w.Await(ctx, limit, func() bool {
		holds, err = condition()
		return holds || err != nil
	})
	return holds, err
}

// Holds reports whether a call of a copy is held back.
func (w *Watcher) Holds(name string) bool { return len(w.Traffic.Held(name)) > 0 }

// Since returns the time that has passed since at, which is a time on the traffic's clock.
func (w *Watcher) Since(at int64) time.Duration { return time.Duration(w.Traffic.Now() - at) }

// sleepMeter measures how long a copy has slept since its last call. Time in which the copy wanted a processor does
// not count, so a busy machine does not make the copy seem to wait for a lock.
type sleepMeter struct {
	copies   Copies
	name     string
	lastCall int64
	checked  time.Time
	total    time.Duration
}

func (w *Watcher) newSleepMeter(name string) *sleepMeter {
	return &sleepMeter{copies: w.Copies, name: name}
}

// reset makes the next measurement the first.
func (m *sleepMeter) reset() { m.checked = time.Time{} }

// measure returns the length of the sleep so far, given the copy's activity now.
func (m *sleepMeter) measure(a traffic.Activity) time.Duration {
	passed := min(time.Since(m.checked), 2*Tick) // cap the gap, because lockcheck's proxies may have been stalled too
	isFirst := m.checked.IsZero()
	m.checked = time.Now()
	if isFirst || a.Last != m.lastCall || a.Open > 0 {
		m.lastCall = a.Last
		m.total = 0
	} else if !a.SetsUp && !m.copies.Runnable(m.name) {
		m.total += passed
	}
	return m.total
}

// AwaitIdle waits until the processes of a copy sleep, or have ended.
func (w *Watcher) AwaitIdle(ctx context.Context, name string, limit time.Duration) {
	w.AwaitSleep(ctx, name, learn.Moment, limit, func() bool { return false })
}

// AwaitSleep waits until a copy has slept for span or has ended, or until stop returns true.
func (w *Watcher) AwaitSleep(ctx context.Context, name string, span, limit time.Duration, stop func() bool) {
	meter := w.newSleepMeter(name)
	w.Await(ctx, limit, func() bool { return !w.Copies.Runs(name) || stop() || meter.measure(traffic.Activity{}) >= span })
}

// Settle waits until all copies have been silent for the time quiet.
func (w *Watcher) Settle(ctx context.Context, quiet time.Duration) { w.SettleSooner(ctx, quiet, nil) }

// SettleOrHold waits until all copies have been silent for the time quiet, or until one of the named copies is held back.
func (w *Watcher) SettleOrHold(ctx context.Context, quiet time.Duration, names ...string) (held bool) {
	settled := w.settling(quiet, nil)
	w.Await(ctx, settleLimit(quiet), func() bool {
		held = slices.ContainsFunc(names, w.Holds)
		return held || settled()
	})
	return held
}

// SettleSooner waits until all copies have been silent for the time that needed returns, which is at most longest.
// It asks needed again and again, because the latest calls may show that the work is over.
func (w *Watcher) SettleSooner(ctx context.Context, longest time.Duration, needed func() time.Duration) {
	w.Await(ctx, settleLimit(longest), w.settling(longest, needed))
}

func settleLimit(quiet time.Duration) time.Duration { return 2*time.Second + 3*quiet }

// settling returns a condition that holds when all copies have been silent for long enough. needed may be nil.
func (w *Watcher) settling(longest time.Duration, needed func() time.Duration) func() bool {
	since := w.Traffic.Now()
	var meters []*sleepMeter
	for _, name := range w.Copies.Names() {
		meters = append(meters, w.newSleepMeter(name))
	}
	return func() bool {
		quiet := longest
		if needed != nil && longest > 3*learn.Moment {
			quiet = needed()
		}
		settled := true
		for _, meter := range meters { // each meter needs every measurement, so the loop has no early exit
			if !w.isQuiet(meter, since, quiet) {
				settled = false
			}
		}
		return settled
	}
}

func (w *Watcher) isQuiet(meter *sleepMeter, since int64, quiet time.Duration) bool {
	const lost = time.Second // a call that is open for longer has lost its connection, or blocks on purpose
	a := w.Traffic.Activity(meter.name, 0)
	if w.Since(a.Last) > lost || !w.Copies.Runs(meter.name) {
		a.Open = 0
	}
	sleeps := meter.measure(a) >= min(quiet, learn.Moment)
	return sleeps && a.Open == 0 && w.Since(max(since, a.Last)) >= quiet
}
