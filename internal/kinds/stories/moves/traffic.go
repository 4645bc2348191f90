package moves

import (
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/wire"
)

// This file counts the requests of a client that waits, or has nothing to do.

// hearRequests calls hear with each request of a client's process during some work. hear is not called concurrently.
func (p *player) hearRequests(i int, hear func(wire.Heard), work func()) {
	stop := p.stage.Overhear(p.cast[i].name, func(m wire.Heard) {
		if m.Request {
			hear(m)
		}
	})
	work()
	if stop != nil {
		stop()
	}
}

// listenIdly counts a client's requests for one lease. It also returns one that contains a text, or "".
func (p *player) listenIdly(i int, text string) (requests int64, named string) {
	p.hearRequests(i, func(m wire.Heard) {
		requests++
		if strings.Contains(m.Text, text) {
			named = m.Text
		}
	}, func() { p.idle(p.lease, nil) })
	return requests, p.quote(named)
}

// notePolling records how often a waiter calls its servers while another process holds the lock.
func (p *player) notePolling(waiter, holder int, hold func()) {
	byServer := map[string][]time.Time{}
	began := time.Now()
	p.hearRequests(waiter, func(m wire.Heard) { byServer[m.Server] = append(byServer[m.Server], time.Now()) }, hold)
	if p.ShareProcess(waiter, holder) || len(byServer) == 0 || p.lock.Virtual {
		return
	}
	var polling record.Polling
	for _, times := range byServer {
		polling.PerSecond = max(polling.PerSecond, float64(len(times))/time.Since(began).Seconds())
		polling.Peak = max(polling.Peak, peakRate(times))
	}
	record.Note(p.stage.Events, history.Event{F: record.PollingEvent, Value: record.Encode(polling)})
}

// peakRate returns the calls a second in the quickest run of 32 calls, or 0 if there are fewer. A busy machine lowers
// the average of a busy loop to that of a client that pauses, but not its peak.
func peakRate(times []time.Time) (peak float64) {
	for i := repetitions; i < len(times); i++ {
		took := max(times[i].Sub(times[i-repetitions]), time.Millisecond)
		peak = max(peak, repetitions/took.Seconds())
	}
	return peak
}
