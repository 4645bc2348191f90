package normalize

import (
	"maps"
	"math"
	"slices"
	"strconv"
	"time"
)

// This file derives the rhythm of one effect of a scheduler from the moments at which the effect grew.

// growth is a state in which an effect was larger than before.
type growth struct {
	State
	size float64 // the number of new rows so far, or how far the amount has moved
}

// effect describes what each tick does to one table or one amount.
type effect struct {
	period  time.Duration
	perTick float64 // the most that one tick adds to the size
	// tickColumns has the sorted columns whose values identify a tick, such as a due date.
	// At most perTick rows may share such a value.
	tickColumns []string
}

// endsOfTicks groups seen into ticks, and returns the last growth of each tick. A pause separates two ticks if it exceeds
// a third of the longest pause. Growths at 0, 50, 1000 and 1050 ms are two ticks, which end at 50 and 1050 ms.
func endsOfTicks(seen []growth, now time.Time) (ends []growth) {
	longest := now.Sub(seen[len(seen)-1].Time)
	for i := 1; i < len(seen); i++ {
		longest = max(longest, seen[i].Time.Sub(seen[i-1].Time))
	}
	for i, g := range seen {
		if i+1 == len(seen) || seen[i+1].Time.Sub(g.Time) > longest/3 {
			ends = append(ends, g)
		}
	}
	return ends
}

// mayTickAgain reports whether an effect has ticked at least twice, and its next tick is not long overdue.
func mayTickAgain(ends []growth, now time.Time) bool {
	if len(ends) < 2 {
		return false
	}
	period := ends[1].Time.Sub(ends[0].Time)
	silence := now.Sub(ends[len(ends)-1].Time)
	return silence < 2*period+time.Second
}

// effectOf measures an effect from the ends of at least FewestTicks ticks.
// steady is false for an amount that the ticks move by different steps.
func effectOf(at column, ends []growth) (e effect, steady bool) {
	last := len(ends) - 1
	e.period = ends[last].Time.Sub(ends[1].Time) / time.Duration(last-1)
	leastStep := math.Inf(1)
	for i := 1; i < last; i++ {
		step := ends[i].size - ends[i-1].size
		e.perTick = max(e.perTick, step)
		leastStep = min(leastStep, step)
	}
	if isAmount := at.name != ""; isAmount {
		return e, e.perTick-leastStep < 1e-6
	}
	e.tickColumns = findTickColumns(at.table, ends, e.perTick)
	return e, true
}

// findTickColumns returns the sorted columns of table in which each tick writes values that no other tick writes.
func findTickColumns(table string, ends []growth, perTick float64) []string {
	var names []string
	last := len(ends) - 1
	earlier := valueCounts(table, ends[last-1].Changes)
	for name, counts := range valueCounts(table, ends[last].Changes) {
		if len(counts) < len(ends) || reusesValue(earlier[name], counts) {
			continue
		}
		mostRows := slices.Max(slices.Collect(maps.Values(counts)))
		if float64(mostRows) <= perTick && areDistinctive(slices.Collect(maps.Keys(counts))) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// reusesValue reports whether any value in earlier has a different number of rows in later.
func reusesValue(earlier, later map[string]int) bool {
	for value, count := range earlier {
		if later[value] != count {
			return true
		}
	}
	return false
}

// valueCounts counts the new rows of table in changes, by column and then by value.
func valueCounts(table string, changes Changes) map[string]map[string]int {
	all := map[string]map[string]int{}
	for _, c := range flatten(changes) {
		if c.Table != table || c.Old != nil {
			continue
		}
		for name, value := range c.New {
			if all[name] == nil {
				all[name] = map[string]int{}
			}
			all[name][value]++
		}
	}
	return all
}

// areDistinctive reports whether values are all long, or are consecutive numbers.
// Two ticks do not share such a value by chance.
func areDistinctive(values []string) bool {
	const long = 6
	var numbers []int
	for _, value := range values {
		if n, err := strconv.Atoi(value); err == nil {
			numbers = append(numbers, n)
		}
	}
	countsUp := len(numbers) == len(values) && slices.Max(numbers)-slices.Min(numbers) < len(numbers)
	return countsUp || !slices.ContainsFunc(values, func(value string) bool { return len(value) < long })
}
