package normalize

import (
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

func TestSidekiqsKeysAreKnownByTheirContents(t *testing.T) {
	const process = "web-1.example:4711:0a1b2c3d4e5f"
	for _, tt := range []struct {
		key, member, value string
		lasts, counts      bool
	}{
		{key: process, member: "busy", value: "1"},
		{key: process, member: "info", value: `{"pid": 4711}`},
		{key: process + ":workers", member: "1x3f", value: `{"queue": "default", "run_at": 1}`},
		{key: process + ":work", member: "1x3f", value: `{"queue": "default", "run_at": 1}`},
		{key: "j|20270102|20:7", member: "Shop::Ship|ms", value: "3"},
		{key: "Shop::Ship-02-20:7", value: "\x00\x01"},

		{key: process, member: "paid", value: "1", counts: true},
		{key: process, value: "1", counts: true},
		{key: process, member: "busy", value: "1", lasts: true, counts: true},
		{key: "room:4:17", member: "busy", value: "1", counts: true},
		{key: process + ":work", member: "hours", value: "8", counts: true},
		{key: "j|20270102", member: "sales", value: "3", counts: true},
		{key: "Sales-02-20:7", value: "3", counts: true},
		{key: "schedule", member: `{"class": "Remind"}`, value: "3", lasts: true, counts: true},
	} {
		f := NewFilter(nil, keepText)
		beat := contents.Row{contents.KeyColumn: process, "member": "quiet", "quiet": "false"}
		f.LearnTimers(stateOf(Changes{{Table: contents.Pattern(process), Key: []string{contents.KeyColumn}, New: beat, Expires: true}}))
		f.LearnQueue(Item{Polled: []string{"queues"}})
		if f.IsBackground(contents.Pattern(process)) {
			t.Fatal("the application's keys with the heartbeat's pattern would not be restored")
		}
		c := contents.Change{
			Table:   contents.Pattern(tt.key),
			Key:     []string{contents.KeyColumn, "member"},
			New:     contents.Row{contents.KeyColumn: tt.key, "member": tt.member, contents.ValueColumn: tt.value},
			Expires: !tt.lasts,
			Left:    time.Minute,
		}
		if rows := f.Rows(stateOf(Changes{c})); (len(rows) > 0) != tt.counts {
			t.Errorf("%+v: the rows that count are %v", tt, rows)
		}
	}
}
