package race

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/schema"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// This file has the rule for rows that are numbered by adding one to the highest number in their table.

const useSequence = " If the numbers may have gaps, take them from a sequence instead."

var (
	nextNumber = &flaw{
		name:   "Next number from the highest",
		text:   "{own} took its number from {first}, and {other} got the same one before {second} was committed.",
		repair: "{protect}" + useSequence,
	}
	nextNumberInStatement = &flaw{
		name:     nextNumber.name,
		text:     "{first} does not see a row that is not committed yet, so both requests got the same number.",
		repair:   "Before {first}, and in its transaction, lock a row that all these requests need, such as the parent of the new row (`SELECT … FOR UPDATE`)." + useSequence,
		ownEdges: true,
	}
)

// blameNumber applies if serial runs count up in the new rows of a table, and both copies have derived the same number
// from that table. It leaves a lock that has failed to the other rules.
func blameNumber(e *evidence) *cause {
	if e.hasFault() || e.isMirrored() || !e.lacksLock() {
		return nil
	}
	for _, read := range e.own.Where(func(c *call) bool { return c.Does.Any(fact.Reduces) && (!e.measured || c == e.first) }) {
		insert := slices.Concat(calls{read}, e.own.After(read)).Where(func(w *call) bool {
			return isInsert(w) && w.Affects(read) && slices.ContainsFunc(w.Written, e.repeatsNumber)
		}).First()
		if insert == read {
			return &cause{flaw: nextNumberInStatement, first: read}
		} else if insert != nil {
			return &cause{flaw: nextNumber, first: read, second: insert}
		}
	}
	return nil
}

// lacksLock reports whether the suspect has no lock that could keep a new row out of the window.
func (e *evidence) lacksLock() bool {
	c := blameWindow(e)
	if c == nil {
		return !slices.ContainsFunc(e.own.locks, func(lock *call) bool { return !lock.Does.Any(fact.RowLock) })
	}
	return slices.Contains([]*flaw{noLock, noLockInside, noSharedLock, insideStatement, missingRow}, c.flaw)
}

// repeatsNumber reports whether a serial run counts up in a column of a table, where the story has one number twice,
// or where a unique index has rejected a row.
func (e *evidence) repeatsNumber(table string) bool {
	wasRejected := slices.ContainsFunc(e.Calls, func(c *call) bool { return c.ServerError() == servicelog.UniqueViolation && writes(c, table) })
	indexed := slices.Concat(e.Tables.Find(table).Unique...)
	now := newValues(e.Rows, table)
	for _, run := range e.Serial {
		serial := newValues(run.Rows, table)
		for value, times := range serial {
			if serial[value.next()] == 0 {
				continue
			}
			isIndexed := slices.ContainsFunc(indexed, func(column string) bool { return schema.Same(column, value.column) })
			if now[value] > times || wasRejected && isIndexed {
				return true
			}
		}
	}
	return false
}

// numbered is a value with a number in it. In the column code, "T-0009/b" has the prefix "T-", the number 9 and the suffix "/b".
type numbered struct {
	column, prefix, suffix string
	number                 int
}

func (n numbered) next() numbered {
	n.number++
	return n
}

// longestNumbered is the length in bytes above which a value is a document, and no number.
const longestNumbered = 100

var digits = regexp.MustCompile(`\d+`)

// newValues counts the values in the added rows of a table, once for each number that a value contains.
func newValues(rows []servicelog.Row, table string) map[numbered]int {
	counts := map[numbered]int{}
	for _, row := range rows {
		if row.Change != servicelog.Added || !schema.Same(row.Table, table) {
			continue
		}
		for column, value := range row.Values {
			refersToRow := strings.Contains(value, servicelog.Varies+"[")
			if refersToRow || len(value) > longestNumbered {
				continue
			}
			for _, at := range digits.FindAllStringIndex(value, -1) {
				if number, err := strconv.Atoi(value[at[0]:at[1]]); err == nil {
					counts[numbered{column: column, prefix: value[:at[0]], suffix: value[at[1]:], number: number}]++
				}
			}
		}
	}
	return counts
}
