// Package normalize turns the changes that requests made to the data into rows that can be compared. It learns from
// serial runs which values are generated, and which differences do no harm. No rule goes by a name of the user's.
// docs/reference/compare.md states the rules.
package normalize

import (
	"regexp"
	"strings"

	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// Changes are the changes to all stores at one moment.
type Changes = []contents.Change

// column names a column, or a path in its JSON without the indexes. The name "" stands for whole rows.
type column struct{ table, name string }

func (c column) String() string { return strings.TrimSuffix(c.table+"."+c.name, ".") }

// Filter knows which changes count. Its methods must not be called concurrently.
type Filter struct {
	generated
	uses
	locks
	timers
	masks
	ignored []*ignore
	sources map[string]bool              // the keys that hand out ids or tokens
	tokens  map[column]bool              // the columns that do
	books   bookkeeping                  // of a queue
	shared  map[uint64]map[string]string // see share
	left    map[string]string            // why each name was left out, for Notes
}

// ignore is an entry of --ignore.
type ignore struct {
	text    string
	pattern *regexp.Regexp
	used    bool
}

// NewFilter returns a filter that has learnt nothing. hide masks the secrets in a text, and must know all of them by the first view.
func NewFilter(ignored []string, hide func(string) string) *Filter {
	f := &Filter{uses: uses{}, locks: newLocks(), timers: newTimers(), masks: newMasks(hide), sources: map[string]bool{}, tokens: map[column]bool{}, shared: map[uint64]map[string]string{}, left: map[string]string{}}
	f.excuses = f.excuse
	for _, text := range ignored {
		name := wildcard(strings.ToValidUTF8(strings.TrimPrefix(strings.TrimSpace(text), "public."), "?"))
		f.ignored = append(f.ignored, &ignore{text: text, pattern: regexp.MustCompile(`(?i)^(?:\w+[. ])?` + name + `(?:$|\.)`)})
	}
	return f
}

// wildcard returns the regular expression for a name in which * matches any text.
func wildcard(name string) string { return strings.ReplaceAll(regexp.QuoteMeta(name), `\*`, ".*") }

// Reasons to leave out a row or a column. A queue has further ones.
const (
	isLock    = "locks"
	isNoise   = "values that differ between equal runs"
	isTimer   = "rows that idle copies change"
	isCounter = "counters"
	isIgnored = "--ignore"
)

// excuse returns why a column of a row does not count, or "". The name "" asks about the whole row.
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

func (f *Filter) isIgnored(c contents.Change, name string) (ignored bool) {
	for _, i := range f.ignored {
		at := columnOf(c, name)
		byKey := column{wholeOf(c)[contents.KeyColumn], at.name}
		if i.pattern.MatchString(at.String()) || contents.Pattern(byKey.table) == c.Table && i.pattern.MatchString(byKey.String()) {
			ignored, i.used = true, true
		}
	}
	return ignored
}

// Ignores reports whether --ignore names a whole database, and remembers that for Notes.
func (f *Filter) Ignores(database string) bool {
	ignored := f.isIgnored(contents.Change{Table: database}, "")
	if ignored {
		f.left[database] = isIgnored
	}
	return ignored
}

// Notes says what the filter has left out so far, and which entries of --ignore have matched nothing.
func (f *Filter) Notes() []string { return f.Omissions().Lines() }
