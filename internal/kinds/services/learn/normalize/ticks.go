package normalize

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// Ticks knows what the ticks of a scheduler do. An effect is a table that gets new rows, or an amount that
// moves. Its methods must not be called concurrently.
type Ticks struct {
	Period time.Duration // of the rarest effect; 0 until Observe has seen enough

	filter  *Filter
	growth  map[column][]growth
	effects map[column]effect
}

// growth is a moment at which an effect was seen to have grown.
type growth struct {
	State
	size float64
}

type effect struct {
	period  time.Duration
	perTick float64
	// names has the columns whose values belong to one tick, each with the number of rows that may share a value.
	names map[string]int
}

// NewTicks returns ticks of which nothing is known yet.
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
			all[column{c.Table, ""}]++
		}
		if c.Old == nil && !slices.Contains(c.Key, contents.KeyColumn) { // only a key begins at 0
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
	// FewestTicks is the number of ticks that Observe needs. The first may be early, and the last incomplete.
	FewestTicks = 4
	// shortestWatch is long enough to tell the rows of one tick from several ticks.
	shortestWatch = 2500 * time.Millisecond
)

// Observe takes the states of one undisturbed copy, one soon after the other. It reports whether it knows the ticks now.
func (t *Ticks) Observe(s State) (enough bool) {
	for at, size := range t.sizes(s.Changes) {
		if seen := t.growth[at]; len(seen) == 0 || size > seen[len(seen)-1].size {
			t.growth[at] = append(seen, growth{s, size})
		}
	}
	clear(t.effects)
	var longest time.Duration
	for at, seen := range t.growth {
		ends := endsOfTicks(seen, s.Time)
		n, watched := len(ends), s.Time.Sub(seen[0].Time)
		switch {
		case n >= FewestTicks && watched >= shortestWatch:
			if e, steady := effectOf(at, ends); steady {
				t.effects[at], longest = e, max(longest, e.period)
			}
		case n > 1 && s.Time.Sub(ends[n-1].Time) < 2*ends[1].Time.Sub(ends[0].Time)+time.Second:
			return false // a rarer effect needs more time
		}
	}
	t.Period = longest
	return longest > 0
}

// Grows reports whether Observe has seen anything that may be an effect.
func (t *Ticks) Grows() bool { return len(t.growth) > 0 }

// endsOfTicks returns the last growth of each tick. The pauses between ticks are the long ones.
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

// effectOf describes an effect by its ticks. An amount is not steady if it moves by other steps each time.
func effectOf(at column, ends []growth) (e effect, steady bool) {
	n, least := len(ends), math.Inf(1)
	e.period = ends[n-1].Time.Sub(ends[1].Time) / time.Duration(n-2)
	for i := 1; i < n-1; i++ {
		step := ends[i].size - ends[i-1].size
		e.perTick, least = max(e.perTick, step), min(least, step)
	}
	if at.name != "" {
		return e, e.perTick-least < 1e-6
	}
	e.names = map[string]int{}
	earlier := valueCounts(at.table, ends[n-2].Changes)
	for name, counts := range valueCounts(at.table, ends[n-1].Changes) {
		returns := slices.ContainsFunc(slices.Collect(maps.Keys(earlier[name])), func(value string) bool { return counts[value] != earlier[name][value] })
		most := slices.Max(slices.Collect(maps.Values(counts)))
		if !returns && len(counts) >= n && float64(most) <= e.perTick && namesTick(slices.Collect(maps.Keys(counts))) {
			e.names[name] = int(e.perTick)
		}
	}
	return e, true
}

// valueCounts returns how many new rows of a table have each value, by column.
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

// namesTick reports whether two ticks cannot have the same value in a column by chance: its values are long, or they count up.
func namesTick(values []string) bool {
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

// Ticked reports whether each effect has grown from some changes to later ones.
func (t *Ticks) Ticked(before, now Changes) bool {
	was, is := t.sizes(before), t.sizes(now)
	return !slices.ContainsFunc(slices.Collect(maps.Keys(t.effects)), func(at column) bool { return is[at] <= was[at] })
}

// Rows takes the changes from the end of a tick until the end of one that came some time later. It returns
// the effects that have occurred too often: as one copy would have them, and as they are. spare is the number
// of further ticks to allow.
func (t *Ticks) Rows(changes Changes, span time.Duration, spare int) (serial, now []servicelog.Row) {
	sizes := t.sizes(changes)
	for at, e := range t.effects {
		row := servicelog.Row{Table: t.filter.hide(at.table), Change: servicelog.Added}
		if slices.ContainsFunc(changes, func(c contents.Change) bool { return c.Table == at.table && c.Server == servicelog.API }) {
			row.Change = servicelog.Called
		}
		allowed := float64(t.mostTicks(e, span)+spare) * e.perTick
		name, value, count := e.repeated(valueCounts(at.table, changes), span, func(name string) {
			t.filter.left[column{at.table, name}.String()] = "a late row had the time of the next tick"
		})
		switch {
		case count > 0:
			row.Values = map[string]string{t.filter.hide(name): t.filter.show(contents.Change{Table: at.table}, name, value)}
			serial, now = append(serial, slices.Repeat([]servicelog.Row{row}, e.names[name])...), append(now, slices.Repeat([]servicelog.Row{row}, count)...)
		case sizes[at] < allowed+e.perTick*0.99:
		case at.name == "":
			serial, now = append(serial, slices.Repeat([]servicelog.Row{row}, int(allowed))...), append(now, slices.Repeat([]servicelog.Row{row}, int(sizes[at]))...)
		default:
			moved := func(by float64) servicelog.Row {
				return servicelog.Row{Table: row.Table, Change: servicelog.Changed, Values: map[string]string{t.filter.hide(at.name): fmt.Sprintf("moved by %.6g", by)}}
			}
			serial, now = append(serial, moved(allowed)), append(now, moved(sizes[at]))
		}
	}
	return serial, now
}

// repeated returns a value that more rows have than one tick writes. count is 0 if there is none. It tells excuse of a column with late rows.
func (e effect) repeated(counts map[string]map[string]int, span time.Duration, excuse func(name string)) (name, value string, count int) {
	for _, name := range slices.Sorted(maps.Keys(e.names)) {
		for _, value := range slices.Sorted(maps.Keys(counts[name])) {
			if counts[name][value] <= e.names[name] {
				continue
			} else if !e.hasLateRows(counts[name], value, span) {
				return name, value, counts[name][value]
			}
			excuse(name)
		}
	}
	return "", "", 0
}

// hasLateRows reports whether the surplus of rows with a time is missing from the ticks before it. The column may
// then say when a row was written, and a late row shares its second with the next tick's.
func (e effect) hasLateRows(counts map[string]int, value string, span time.Duration) bool {
	at, isTime := timeOf(value, time.Time{})
	rows, after := 0, time.Duration(0)
	for other, n := range counts {
		if t, _ := timeOf(other, time.Time{}); t.After(at) {
			after = max(after, t.Sub(at))
		} else {
			rows += n
		}
	}
	return isTime && float64(rows) <= math.Round(float64(span-after)/float64(e.period))*e.perTick
}

// DropLock forgets the effects in a table that a lock writes, unless there are no others.
func (t *Ticks) DropLock(table string) {
	t.drop(func(at column) bool { return at.table == table }, isLock)
}

// DropLibrary does the same for the bookkeeping of a library, if a table is its sign.
func (t *Ticks) DropLibrary(table string) {
	for _, p := range presets() {
		if p.sign.MatchString(table) {
			t.drop(func(at column) bool { return p.owns(at.table) }, "preset "+p.Library)
		}
	}
}

func (t *Ticks) drop(chosen func(column) bool, why string) {
	all := slices.Collect(maps.Keys(t.effects))
	for _, at := range all {
		if chosen(at) && slices.ContainsFunc(all, func(other column) bool { return !chosen(other) }) {
			delete(t.effects, at)
			t.filter.left[at.String()] = why
		}
	}
}

// Jitter is the part of a period by which a tick may be early or late.
const Jitter = 0.25

// mostTicks returns how many ticks of an effect fit into a span.
func (t *Ticks) mostTicks(e effect, span time.Duration) int {
	const exact = 4 // over more ticks, the error in the measured period adds up
	n := float64(span) / float64(e.period)
	if float64(e.period) < float64(t.Period)*(1-Jitter) { // the span does not begin with a tick of this effect
		n++
	}
	return int(math.Ceil(n - Jitter + Jitter*max(0, n-exact)))
}

// String says what each tick does.
func (t *Ticks) String() string {
	var names []string
	for at := range t.effects {
		names = append(names, t.filter.hide(at.String()))
	}
	slices.Sort(names)
	return fmt.Sprintf("one copy ticks every %v, and changes %s", t.Period.Round(100*time.Millisecond), strings.Join(names, ", "))
}
