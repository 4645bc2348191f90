package moves

import (
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
)

// awaitHangs follows a story that could not go on. It waits for the open requests for as long as the checker
// allows them, and records those that still have no answer.
func (p *player) awaitHangs() {
	if !record.IsInconclusive(p.err) || p.disturbed() {
		return
	}
	limit := checker.HangLimit(p.stage.Lease) + p.briefly(tryPause)
	for _, m := range p.cast {
		r := m.pending.Load()
		if r == nil || time.Since(r.sent) < r.wait {
			continue
		}
		due := slices.MaxFunc([]time.Time{r.sent.Add(r.wait), p.calmSince}, time.Time.Compare)
		for m.pending.Load() == r && time.Since(due) < limit {
			if !p.sleep(p.briefly(tryPause)) {
				return
			}
		}
		if m.pending.Load() == r {
			hang := record.Hang{Client: m.name, Wait: r.wait.Milliseconds()}
			record.Note(p.stage.Events, history.Event{F: record.HangEvent, Value: record.Encode(hang)})
		}
	}
}
