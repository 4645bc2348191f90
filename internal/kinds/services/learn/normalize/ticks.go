package normalize

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Ticks learns the effects of a scheduler's ticks. An effect is a table that gets new rows, or an amount that moves.
// The methods of Ticks must not be called concurrently.
type Ticks struct {
	Period time.Duration // of the rarest effect; 0 until Observe has seen enough

	filter  *Filter
	growth  map[column][]growth
	effects map[column]effect
}

// NewTicks returns a Ticks that has observed nothing. f decides which changes count.
func NewTicks(f *Filter) *Ticks {
	return &Ticks{filter: f, growth: map[column][]growth{}, effects: map[column]effect{}}
}

// sizes returns the number of new rows in each table, and how far each amount has moved.
func (t *Ticks) sizes(changes Changes) map[column]float64 {
	all := map[column]float64{}
	for _, c := range flatten(changes) {
		if c.New == nil || c.Expires || t.filter.excuse(c, "") != "" {
			continue
		}
		if c.Old == nil {
			all[column{table: c.Table}]++
		}
		// A number in a new key has moved from 0, as with INCR. A number in a new SQL row has not moved.
		if c.Old == nil && !placeOf(c).isKey {
			continue
		}
		for name, value := range valuesOf(c) {
			at := columnOf(c, name)
			if isNumber(value) && !isKey(c, name) && t.filter.excuse(c, name) == "" {
				now, _ := strconv.ParseFloat(value, 64)
				old, _ := strconv.ParseFloat(c.Old[name], 64)
				all[at] += math.Abs(now - old)
			}
		}
	}
	return all
}

const (
	// FewestTicks is the number of ticks that Observe needs. The first tick may be early, and the last may be incomplete.
	FewestTicks = 4
	// shortestWatch is the least time to observe an effect, so that the writes of one tick are not mistaken for several ticks.
	shortestWatch = 2500 * time.Millisecond
)

// Observe records the next state of one undisturbed copy, and reports whether the effects and Period are known now.
// The caller must pass states at short intervals.
func (t *Ticks) Observe(s State) (enough bool) {
	t.recordGrowth(s)
	clear(t.effects)
	var longest time.Duration
	for at, seen := range t.growth {
		ends := endsOfTicks(seen, s.Time)
		watched := s.Time.Sub(seen[0].Time)
		switch {
		case len(ends) >= FewestTicks && watched >= shortestWatch:
			if e, steady := effectOf(at, ends); steady {
				t.effects[at] = e
				longest = max(longest, e.period)
			}
		case mayTickAgain(ends, s.Time):
			return false // a rarer effect needs more time
		}
	}
	t.Period = longest
	return longest > 0
}

func (t *Ticks) recordGrowth(s State) {
	for at, size := range t.sizes(s.Changes) {
		seen := t.growth[at]
		if len(seen) == 0 || size > seen[len(seen)-1].size {
			t.growth[at] = append(seen, growth{State: s, size: size})
		}
	}
}

// Grows reports whether Observe has seen anything that may be an effect.
func (t *Ticks) Grows() bool { return len(t.growth) > 0 }

// Ticked reports whether every effect has grown between before and now.
func (t *Ticks) Ticked(before, now Changes) bool {
	oldSizes := t.sizes(before)
	newSizes := t.sizes(now)
	for at := range t.effects {
		if newSizes[at] <= oldSizes[at] {
			return false
		}
	}
	return true
}

// DropLock forgets the effects in table, which the program uses as a lock. It does nothing if no effect would remain.
func (t *Ticks) DropLock(table string) {
	t.drop(func(at column) bool { return at.table == table }, isLock)
}

// DropLibrary forgets the effects in a queue library's bookkeeping, if table reveals that the program uses the library.
// It does nothing if no effect would remain.
func (t *Ticks) DropLibrary(table string) {
	for _, p := range presetsFor(table) {
		t.drop(func(at column) bool { return p.owns(at.table) }, p.reason())
	}
}

// drop forgets the chosen effects and records them as omissions, unless every effect is chosen.
func (t *Ticks) drop(isChosen func(column) bool, reason string) {
	var chosen []column
	for at := range t.effects {
		if isChosen(at) {
			chosen = append(chosen, at)
		}
	}
	if len(chosen) == len(t.effects) {
		return
	}
	for _, at := range chosen {
		delete(t.effects, at)
		t.filter.omitted[at.String()] = reason
	}
}

// String describes the period and the effects for a report.
func (t *Ticks) String() string {
	var names []string
	for at := range t.effects {
		names = append(names, t.filter.hide(at.String()))
	}
	slices.Sort(names)
	period := t.Period.Round(100 * time.Millisecond)
	return fmt.Sprintf("one replica ticks every %v, and changes %s", period, strings.Join(names, ", "))
}
