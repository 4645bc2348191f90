package servicelog

import (
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// This file decides whether a report offers the entries of --ignore that accept a story.
// People paste what a report offers, so any sign of real damage withholds the offer.

// mostEntries keeps the offered line short.
const mostEntries = 3

// Ignorable returns the entries of --ignore with which the story would pass, or nil if they could hide real damage.
// The entries never name data on which a request has decided.
func (l *Log) Ignorable() []string {
	entries := l.acceptingEntries()
	if entries == nil || len(entries) > mostEntries || l.Failure() != nil {
		return nil
	}
	nearest, _ := l.Nearest()
	for _, d := range Compare(nearest.Rows, l.Rows) {
		if l.hasDecidedOn(d) || !l.mayBeByProduct(d) {
			return nil
		}
	}
	isField := func(entry string) bool { return strings.HasPrefix(entry+".", AnswerTable+".") }
	if slices.ContainsFunc(entries, isField) && (l.hasStaleRead() || l.repeatsAnswer(nearest)) {
		return nil
	}
	return entries
}

// hasDecidedOn reports whether a call has read the data that differs, or has tested it in a condition.
// No call says which columns it reads, so a read counts for its whole table.
func (l *Log) hasDecidedOn(d Difference) bool {
	names := d.Names()
	isDiffering := func(column string) bool {
		column = strings.TrimSuffix(column, fact.IsNull)
		return slices.ContainsFunc(names, func(name string) bool { return schema.Same(name, column) })
	}
	return slices.ContainsFunc(l.Calls, func(c *Call) bool {
		if d.Outside() || !c.Uses(d.Table) {
			return false
		}
		checksRows := c.Does.Any(fact.Subquery) && slices.Contains(names, d.Table)
		testsColumn := slices.ContainsFunc(slices.Concat(c.Sought, c.Below), isDiffering)
		return c.returnsData() || checksRows || testsColumn
	})
}

// returnsData reports whether the call reads for the program. A write in SQL reads only for the database.
func (c *Call) returnsData() bool {
	writesRows := c.IsSQL() && c.Does.Any(fact.Writes)
	return c.Role == Reads || (c.Does.Any(fact.Reads) && !writesRows)
}

// mayBeByProduct reports whether d has one of the forms that correct programs cause.
func (l *Log) mayBeByProduct(d Difference) bool {
	if d.isSurplus() {
		return l.mayBeTraceOfAttempt(d)
	}
	inSomeColumns := len(d.Missing) == len(d.Extra) && !slices.Contains(d.Names(), d.Table)
	// A key may be a cache, whose value must agree with its source.
	isTable := slices.ContainsFunc(l.Calls, func(c *Call) bool { return c.IsSQL() && c.Uses(d.Table) })
	if !inSomeColumns || !isTable || l.hasStaleRead() {
		return false
	}
	switch {
	case d.hasOnly(Added): // such as the number of retries in a new row
		return !d.repeatsValue()
	case d.hasOnly(Changed):
		return l.lastWriterWins(d)
	}
	return false
}

// hasOnly reports whether all rows without a counterpart have one kind of change.
func (d Difference) hasOnly(change string) bool {
	return !slices.ContainsFunc(slices.Concat(d.Missing, d.Extra), func(r Row) bool { return r.Change != change })
}

// isSurplus reports whether the story has more new rows or outside calls than the serial run, and no other difference.
func (d Difference) isSurplus() bool {
	return len(d.Extra) > len(d.Missing) && (d.hasOnly(Added) || d.hasOnly(Called))
}

// mayBeTraceOfAttempt reports whether the surplus in d may only record a request that had no effect, as an audit log does.
func (l *Log) mayBeTraceOfAttempt(d Difference) bool {
	wasRefused := slices.ContainsFunc(l.Requests, func(r Request) bool { return r.Outcome == Refused })
	hasFault := l.Fault() != "" && l.Fault() != Delay
	lostRace := l.Kind == Service && wasRefused && !hasFault
	switch {
	case d.Outside(): // after a fault, a further call is the usual double charge
		return lostRace
	case l.isRepeat() && !hasFault && !wasRefused: // HTTP lets both succeed
		return true
	case l.Kind == Worker: // a queue hands out an interrupted item again by design, and a worker may log each try
		return l.Unfinished()
	}
	return (lostRace || l.Unfinished()) && !l.copiesWork(d)
}

// copiesWork reports whether a surplus row in d equals a row that a request writes when it runs alone.
func (l *Log) copiesWork(d Difference) bool {
	return slices.ContainsFunc(d.Extra, func(extra Row) bool { return slices.ContainsFunc(l.rowsAlone(), extra.matches) })
}

// rowsAlone returns the rows of all serial runs that have a single request.
func (m Model) rowsAlone() (rows []Row) {
	for _, s := range m.Serial {
		if len(s.Order) == 1 {
			rows = append(rows, s.Rows...)
		}
	}
	return rows
}

// lastWriterWins reports whether d only says which request has written last: the story and the serial run each end with
// a row that a request also writes alone. A lost update does not fit, because its serial run has the sum of two changes.
func (l *Log) lastWriterWins(d Difference) bool {
	alone := l.rowsAlone()
	isCombined := func(r Row) bool { return !slices.ContainsFunc(alone, r.matches) }
	return !slices.ContainsFunc(slices.Concat(d.Missing, d.Extra), isCombined)
}

// repeatsValue reports whether a column has fewer different values than in the serial run, like a number that two rows share.
func (d Difference) repeatsValue() bool {
	return slices.ContainsFunc(d.Columns(), func(column string) bool {
		value := func(r Row) string { return r.value(column) }
		isWrongID := strings.Contains(value(d.Extra[0]), Varies+"[") // the id repeats, or leads to another row
		return isWrongID || countDistinct(d.Now, value) < countDistinct(d.Serial, value)
	})
}

// repeatsAnswer reports whether the story has fewer different answers than a serial run, like a seat that two clients get.
func (l *Log) repeatsAnswer(serial Serial) bool {
	now := countDistinct(l.Requests, func(r Request) string { return r.Body })
	return now < countDistinct(serial.Answers, func(a Answer) string { return a.Body })
}

func countDistinct[T any](items []T, value func(T) string) int {
	values := map[string]bool{}
	for _, item := range items {
		values[value(item)] = true
	}
	return len(values)
}

// hasStaleRead reports whether a copy has written after a rival had changed what the copy had read.
// If all calls come from one copy, they cannot be told apart, so each write counts as a rival's.
func (l *Log) hasStaleRead() bool {
	writes := l.Calls.With(Writes).Where(func(w *Call) bool { return !w.HadNoEffect() })
	hasOneCopy := len(l.Calls) > 0 && len(l.Calls.Of(l.Calls[0].Copy)) == len(l.Calls)
	return slices.ContainsFunc(l.Calls.Where((*Call).returnsData), func(read *Call) bool {
		later := l.Calls.After(read).Of(read.Copy)
		if again := later.Where(read.Repeats).First(); again != nil { // a retry loop reads again
			later = later.Before(again)
		}
		last := later.Where(func(c *Call) bool { return slices.Contains(writes, c) }).Last()
		return last != nil && slices.ContainsFunc(writes, func(w *Call) bool {
			isRival := w.Copy != read.Copy || hasOneCopy
			fallsBetween := read.From() < l.Calls.End(w).At() && w.From() < last.At()
			return isRival && fallsBetween && w.Affects(read)
		})
	})
}
