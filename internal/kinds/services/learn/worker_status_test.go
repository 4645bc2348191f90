package learn

import (
	"testing"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// If such a key stayed between serial runs, its amount would seem random, and a lost update would pass.
func TestAKeyThatResemblesAHeartbeatIsRestored(t *testing.T) {
	field := func(key, name string) contents.Change {
		row := contents.Row{contents.KeyColumn: key, "member": name, name: "1"}
		return contents.Change{Table: contents.Pattern(key), Key: []string{contents.KeyColumn, "member"}, New: row, Expires: true}
	}
	beat, paid := field("shop:4711:0a1b2c3d4e5f", "busy"), field("shop:17:f5e4d3c2b1a0", "paid")
	w := &Worker{filter: normalize.NewFilter(nil, func(text string) string { return text })}
	w.idle.Changes = normalize.Changes{beat}
	w.item = normalize.Item{Loaded: w.idle.Changes, End: normalize.Changes{beat, paid}, Polled: []string{"queues", beat.Table}}
	w.filter.LearnTimers(w.idle)
	w.filter.LearnQueue(w.item)
	w.filter.LearnTimers(w.idle) // a second copy joins
	if w.BelongsToItems(beat) || !w.BelongsToItems(paid) {
		t.Errorf("the heartbeat is restored: %v; the amount: %v", w.BelongsToItems(beat), w.BelongsToItems(paid))
	}
	if !w.ShowsEffect() {
		t.Error("the amount is not compared")
	}
}
