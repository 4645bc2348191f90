package normalize

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// This file finds the effects of a scheduler that have occurred more often than one copy would cause them.

// Jitter is the fraction of a period by which a tick may be early or late.
const Jitter = 0.25

// Rows returns the effects that have occurred too often: serial has the rows that one copy would write, and now has the
// actual rows. changes must reach from the end of one tick to the end of a later tick, and span is the time between the two.
// spare is the number of extra ticks to allow.
func (t *Ticks) Rows(changes Changes, span time.Duration, spare int) (serial, now []servicelog.Row) {
	sizes := t.sizes(changes)
	for at, e := range t.effects {
		row := t.addedRow(at.table, changes)
		allowed := float64(t.mostTicks(e, span)+spare) * e.perTick
		repeated := t.findRepetition(at.table, e, changes, span)
		switch {
		case repeated.rows > 0:
			value := t.filter.show(contents.Change{Table: at.table}, repeated.name, repeated.value)
			row.Values = map[string]string{t.filter.hide(repeated.name): value}
			serial = appendCopies(serial, row, int(e.perTick))
			now = appendCopies(now, row, repeated.rows)
		case sizes[at] < allowed+e.perTick*0.99:
		// Ignore a surplus below the effect of one tick. The 0.99 allows for rounding errors.
		case at.name == "":
			serial = appendCopies(serial, row, int(allowed))
			now = appendCopies(now, row, int(sizes[at]))
		default:
			serial = append(serial, t.movedRow(at, allowed))
			now = append(now, t.movedRow(at, sizes[at]))
		}
	}
	return serial, now
}

func appendCopies(rows []servicelog.Row, row servicelog.Row, count int) []servicelog.Row {
	return append(rows, slices.Repeat([]servicelog.Row{row}, count)...)
}

// addedRow returns a row without values that stands for one new row of table, or for one outside call.
func (t *Ticks) addedRow(table string, changes Changes) servicelog.Row {
	row := servicelog.Row{Table: t.filter.hide(table), Change: servicelog.Added}
	if slices.ContainsFunc(changes, func(c contents.Change) bool { return c.Table == table && c.Server == servicelog.API }) {
		row.Change = servicelog.Called
	}
	return row
}

// movedRow returns a row that says how far an amount has moved.
func (t *Ticks) movedRow(amount column, by float64) servicelog.Row {
	return servicelog.Row{
		Table:  t.filter.hide(amount.table),
		Change: servicelog.Changed,
		Values: map[string]string{t.filter.hide(amount.name): fmt.Sprintf("moved by %.6g", by)},
	}
}

// repetition is a value that identifies one tick, but occurs in more rows than one tick writes.
type repetition struct {
	name  string // of the column
	value string
	rows  int
}

// findRepetition returns the first repetition among the new rows of table, or the zero value.
// A repetition that late rows explain is skipped, and its column is recorded as an omission.
func (t *Ticks) findRepetition(table string, e effect, changes Changes, span time.Duration) repetition {
	counts := valueCounts(table, changes)
	for _, name := range e.tickColumns {
		for _, value := range slices.Sorted(maps.Keys(counts[name])) {
			rows := counts[name][value]
			if rows <= int(e.perTick) {
				continue
			}
			if !e.hasLateRows(counts[name], value, span) {
				return repetition{name: name, value: value, rows: rows}
			}
			t.filter.omitted[column{table: table, name: name}.String()] = isLateRow
		}
	}
	return repetition{}
}

// hasLateRows reports whether late writes explain why too many rows have the time value. counts has the rows for each time.
// With one row a second, the times 8, 8, 9 in a span of three seconds are harmless: the row of second 7 was written late.
// The times 7, 7, 9 are not, because no earlier tick lacks a row.
func (e effect) hasLateRows(counts map[string]int, value string, span time.Duration) bool {
	repeated, isTime := timeOf(value, time.Time{})
	if !isTime {
		return false
	}
	rowsUntil := 0
	var timeAfter time.Duration
	for other, count := range counts {
		if t, _ := timeOf(other, time.Time{}); t.After(repeated) {
			timeAfter = max(timeAfter, t.Sub(repeated))
		} else {
			rowsUntil += count
		}
	}
	ticksUntil := math.Round(float64(span-timeAfter) / float64(e.period))
	return float64(rowsUntil) <= ticksUntil*e.perTick
}

// mostTicks returns how many ticks of e can fit into span.
func (t *Ticks) mostTicks(e effect, span time.Duration) int {
	const exactTicks = 4 // beyond this many ticks, the error in the measured period adds up
	ticks := float64(span) / float64(e.period)
	// The span begins with a tick of the rarest effect, so a more frequent effect may be partway through its period.
	if float64(e.period) < float64(t.Period)*(1-Jitter) {
		ticks++
	}
	return int(math.Ceil(ticks - Jitter + Jitter*max(0, ticks-exactTicks)))
}
