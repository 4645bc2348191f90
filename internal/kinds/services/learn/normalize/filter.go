// Package normalize turns the changes that requests made to the data into rows that can be compared. It learns from
// serial runs which values are generated, and which differences do no harm.
// No rule depends on how the user names a table or a column.
// docs/reference/services.md states the rules, under "What is compared".
package normalize

import (
	"strings"

	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// column identifies a column, or a JSON path without its indexes, such as "cart.items.price".
// The name "" stands for the table's rows as a whole.
type column struct{ table, name string }

func (c column) String() string { return strings.TrimSuffix(c.table+"."+c.name, ".") }

// Filter decides which changes count in a comparison. Its methods must not be called concurrently.
type Filter struct {
	generated
	uses
	locks
	timers
	masks
	ignored []*ignore
	sources map[string]bool // the keys that hand out ids or fencing tokens
	tokens  map[column]bool // the columns that contain fencing tokens
	books   bookkeeping
	shared  map[uint64]map[string]string // the interned values of rows, by the row's hash
	omitted map[string]string            // the reason for each table or column that was left out
}

// NewFilter returns a filter that has learnt nothing. ignored has the entries of --ignore.
// hide masks the secrets in a text. Its results are cached, so hide must know every secret before the first call of View.
func NewFilter(ignored []string, hide func(string) string) *Filter {
	f := &Filter{
		uses:    uses{},
		locks:   newLocks(),
		timers:  newTimers(),
		masks:   newMasks(hide),
		sources: map[string]bool{},
		tokens:  map[column]bool{},
		shared:  map[uint64]map[string]string{},
		omitted: map[string]string{},
	}
	f.excuses = f.excuse
	for _, text := range ignored {
		f.ignored = append(f.ignored, newIgnore(text))
	}
	return f
}

// Reasons to leave out a row or a column, as reports word them. Each preset also has a reason of its own.
const (
	isLock    = "locks"
	isNoise   = "values that differ between equal runs"
	isTimer   = "rows that idle replicas change"
	isCounter = "counters"
	isIgnored = "--ignore"
	isQueue   = "the queue's bookkeeping"
	isLateRow = "a late row had the time of the next tick"
)

// excuse returns the reason to leave out the named column of c, or "" if the column counts.
// An empty name stands for the whole row.
func (f *Filter) excuse(c contents.Change, name string) string {
	switch {
	case f.isIgnored(c, name):
		return isIgnored
	case f.books.excuse(c, name) != "":
		return f.books.excuse(c, name)
	case f.isLock(c, name):
		return isLock
	case f.sources[c.Table] && placeOf(c).isKey:
		return isCounter
	case f.isTimer(c, name):
		return isTimer
	}
	return ""
}
