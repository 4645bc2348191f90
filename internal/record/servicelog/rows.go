package servicelog

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// What has happened to a row.
const (
	Added   = "added"
	Changed = "changed"
	Removed = "removed"
	Called  = "called" // the row is a call of the outside API
)

// Varies stands for a value that differs between equal serial runs.
const Varies = "…"

// KeyedColumn is in the row of each outside call that had an idempotency key.
const KeyedColumn = "idempotency key"

// Row is a change to the data, without noise and secrets.
type Row struct {
	Table  string            `json:"table"`
	Change string            `json:"change"`
	Values map[string]string `json:"values"`        // of a changed row, only its key and what has changed
	Was    map[string]string `json:"was,omitempty"` // the old values of what has changed; they are not compared
	// Counters are versions, fencing tokens and the like. They may be ahead of a serial run, because a
	// request that is refused can use one up.
	Counters map[string]int64 `json:"counters,omitempty"`
	// Spare means that only counters have changed, so a serial run need not have the row.
	Spare bool `json:"spare,omitempty"`
}

// matches reports whether a row of a story stands for one of a serial run.
func (r Row) matches(serial Row) bool {
	for column, n := range serial.Counters {
		if r.Counters[column] < n {
			return false
		}
	}
	return r.Table == serial.Table && r.Change == serial.Change && maps.Equal(r.Values, serial.Values)
}

func (r Row) value(column string) string {
	if n, ok := r.Counters[column]; ok {
		return strconv.FormatInt(n, 10)
	}
	return r.Values[column]
}

func (r Row) columns() []string {
	return slices.Concat(slices.Sorted(maps.Keys(r.Values)), slices.Sorted(maps.Keys(r.Counters)))
}

// describe lists the values of a row, beginning with some columns.
func (r Row) describe(first []string) string {
	const most = 6
	var values []string
	for _, column := range slices.Concat(first, r.columns()) {
		if text := column + "=" + r.value(column); r.value(column) != Varies && r.value(column) != "" && !slices.Contains(values, text) {
			values = append(values, text)
		}
	}
	if len(values) > most {
		values = append(values[:most], Varies)
	}
	return strings.TrimSuffix(r.Change+": "+strings.Join(values, ", "), ": ")
}

// Difference says how a table differs from a serial run.
type Difference struct {
	Table          string
	Serial, Now    []Row // all its rows
	Missing, Extra []Row // those without a counterpart
}

// Compare returns the tables that differ, ordered by name.
func Compare(serial, now []Row) (all []Difference) {
	tables := map[string]Difference{}
	for _, r := range byCounters(now) {
		d := tables[r.Table]
		d.Now, d.Extra = append(d.Now, r), append(d.Extra, r)
		tables[r.Table] = d
	}
	for _, r := range byCounters(serial) {
		d := tables[r.Table]
		d.Serial = append(d.Serial, r)
		if i := slices.IndexFunc(d.Extra, func(extra Row) bool { return extra.matches(r) }); i >= 0 {
			d.Extra = slices.Delete(d.Extra, i, i+1)
		} else {
			d.Missing = append(d.Missing, r)
		}
		tables[r.Table] = d
	}
	for _, name := range slices.Sorted(maps.Keys(tables)) {
		if d := tables[name]; d.Missing != nil || slices.ContainsFunc(d.Extra, func(r Row) bool { return !r.Spare }) {
			d.Table = name
			all = append(all, d)
		}
	}
	return all
}

// byCounters orders rows so that each row of a serial run takes the lowest counters that match it.
func byCounters(rows []Row) []Row {
	sum := func(r Row) (n int64) {
		for _, counter := range r.Counters {
			n += counter
		}
		return n
	}
	return slices.SortedStableFunc(slices.Values(rows), func(a, b Row) int { return cmp.Compare(sum(a), sum(b)) })
}

// Outside reports whether the rows are calls of the outside API.
func (d Difference) Outside() bool { return slices.Concat(d.Now, d.Serial)[0].Change == Called }

// Columns returns the columns in which the first missing row differs from the first extra one. It
// returns nil if the number of rows differs.
func (d Difference) Columns() []string {
	if len(d.Missing) != len(d.Extra) {
		return nil
	}
	a, b := d.Missing[0], d.Extra[0]
	all := slices.Compact(slices.Sorted(slices.Values(append(a.columns(), b.columns()...))))
	return slices.DeleteFunc(all, func(column string) bool { return a.value(column) == b.value(column) })
}

// names returns the columns that differ, as TABLE.COLUMN. If the number of added or removed rows differs, it returns the table.
func (d Difference) names() (names []string) {
	odd, asMany, columns := slices.Concat(d.Missing, d.Extra), len(d.Missing) == len(d.Extra), map[string]string{}
	for _, r := range odd {
		if maps.Copy(columns, r.Was); r.Change != Changed && asMany {
			maps.Copy(columns, r.Values)
		}
	}
	values := func(rows []Row, column string) (all []string) {
		for _, r := range rows {
			if r.value(column) != "" {
				all = append(all, r.value(column))
			}
		}
		return slices.Sorted(slices.Values(all))
	}
	for column := range columns {
		if !slices.Equal(values(d.Missing, column), values(d.Extra, column)) {
			column, _, _ = strings.Cut(column, "[") // the length of a JSON array depends on the story
			names = append(names, d.Table+"."+column)
		}
	}
	if names == nil || !asMany && slices.ContainsFunc(odd, func(r Row) bool { return r.Change != Changed }) {
		names = append(names, d.Table)
	}
	return names
}

// String tells the difference in a clause.
func (d Difference) String() string {
	odd, columns := slices.Concat(d.Extra, d.Missing), d.Columns()
	if len(odd) == 1 { // the other side has the row as it was
		columns = slices.Sorted(maps.Keys(odd[0].Was))
	}
	if len(columns) > 0 {
		name := columns[0]
		value := func(rows []Row) string {
			return cmp.Or(append(slices.Clone(rows), Row{})[0].value(name), odd[0].Was[name], odd[len(odd)-1].Was[name], "not set")
		}
		return fmt.Sprintf("%s.%s is %s instead of %s", d.Table, name, value(d.Extra), value(d.Missing))
	}
	change := odd[0].Change
	count := func(rows []Row) int {
		return len(slices.DeleteFunc(slices.Clone(rows), func(r Row) bool { return r.Change != change }))
	}
	plural := "s"
	if count(d.Now) == 1 {
		plural = ""
	}
	if change == Called {
		return fmt.Sprintf("%s was called %d time%s instead of %d", d.Table, count(d.Now), plural, count(d.Serial))
	}
	return fmt.Sprintf("%s has %d %s row%s instead of %d", d.Table, count(d.Now), change, plural, count(d.Serial))
}

// Lines describes the rows of both sides whose number differs, such as "2 × added: amount=70".
func (d Difference) Lines() (serial, now []string) {
	const most = 4
	odd := map[string]bool{}
	for _, r := range slices.Concat(d.Missing, d.Extra) {
		odd[r.describe(d.Columns())] = true
	}
	lines := func(rows []Row) (all []string) {
		counts := map[string]int{}
		for _, r := range rows {
			if text := r.describe(d.Columns()); odd[text] || len(rows) <= most {
				counts[text]++
			}
		}
		for _, text := range slices.Sorted(maps.Keys(counts)) {
			all = append(all, fmt.Sprintf("%d × %s", counts[text], text))
		}
		if len(all) > most {
			return append(all[:most], fmt.Sprintf("and %d more", len(all)-most))
		} else if all == nil {
			return []string{"no such change"}
		}
		return all
	}
	return lines(d.Serial), lines(d.Now)
}
