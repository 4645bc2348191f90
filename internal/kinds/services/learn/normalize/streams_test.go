package normalize

import (
	"testing"

	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

func TestEntriesOfAStreamMayShareAMillisecond(t *testing.T) {
	members := func(inStream bool, ids ...string) (all Changes) {
		for _, id := range ids {
			row := contents.Row{contents.KeyColumn: "events", "member": id}
			all = append(all, contents.Change{Table: "events", Key: []string{contents.KeyColumn, "member"}, New: row, InStream: inStream})
		}
		return all
	}
	for name, c := range map[string]struct {
		inStream bool
		story    []string
		differs  bool
	}{
		"two milliseconds":                     {inStream: true, story: []string{"1799999999700-0", "1799999999701-0"}},
		"a doubled entry":                      {inStream: true, story: []string{"1799999999700-0", "1799999999700-1", "1799999999700-2"}, differs: true},
		"outside a stream, the counter counts": {story: []string{"1799999999700-0", "1799999999701-0"}, differs: true},
	} {
		serial := members(c.inStream, "1799999999500-0", "1799999999500-1")
		again := members(c.inStream, "1799999999600-0", "1799999999600-1")
		f := NewFilter(nil, keepText)
		f.Learn(stateOf(serial), stateOf(again), true)
		if got := differences(f, serial, members(c.inStream, c.story...)); (got != nil) != c.differs {
			t.Errorf("%s: the differences are %v", name, got)
		}
	}
}
