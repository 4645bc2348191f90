package normalize

import (
	"strconv"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

func keepText(text string) string { return text }

// observed returns the ticks of a copy that adds a row for each of two customers every second, 50 ms apart.
func observed(t *testing.T, row func(tick, customer int) contents.Change) *Ticks {
	ticks := NewTicks(NewFilter(nil, keepText))
	began := time.Now()
	var changes Changes
	for ms := 0; ms < 10_000; ms += 50 {
		if ms%1000 < 100 {
			changes = append(changes, row(ms/1000, ms%1000/50))
		}
		if ticks.Observe(State{Changes: changes, Time: began.Add(time.Duration(ms) * time.Millisecond)}) {
			break
		}
	}
	if (ticks.Period - time.Second).Abs() > 50*time.Millisecond {
		t.Fatalf("the period is %v", ticks.Period)
	}
	return ticks
}

func TestWhichTicksCountAsRepeated(t *testing.T) {
	for _, c := range []struct {
		name, column string
		ticks        []int // in three seconds
		spare        int
		repeated     bool
	}{
		{name: "each once", column: "due", ticks: []int{7, 8, 9}, repeated: false},
		{name: "one is lost", column: "due", ticks: []int{7, 9}, repeated: false},
		{name: "one is lost and one repeated", column: "due", ticks: []int{7, 7, 9}, spare: 1, repeated: true},
		{name: "a late row shares its second", column: "created_at", ticks: []int{8, 8, 9}, repeated: false},
		{name: "more than fit into the time", column: "created_at", ticks: []int{7, 8, 8, 9}, repeated: true},
		{name: "a new leader ticks at once", ticks: []int{7, 8, 8, 9}, spare: 1, repeated: false},
	} {
		row := func(tick, customer int) contents.Change {
			values := contents.Row{c.column: strconv.Itoa(1_800_000_000 + tick), "customer": strconv.Itoa(customer)}
			delete(values, "")
			return contents.Change{Table: "fees", New: values}
		}
		var changes Changes
		for _, tick := range c.ticks {
			changes = append(changes, row(tick, 0), row(tick, 1))
		}
		if serial, now := observed(t, row).Rows(changes, 3*time.Second, c.spare); (len(now) > len(serial)) != c.repeated {
			t.Errorf("%s: got %v instead of %v", c.name, now, serial)
		}
	}
}
