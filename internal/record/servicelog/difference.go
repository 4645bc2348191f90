package servicelog

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// Difference says how a table differs from a serial run.
type Difference struct {
	Table          string
	Serial, Now    []Row // all its rows
	Missing, Extra []Row // those without a counterpart
}

// Compare returns the tables that differ, ordered by name. Its time grows with the number of rows.
func Compare(serial, now []Row) (all []Difference) {
	for _, d := range pairRows(serial, now) {
		if (d.Missing != nil || d.Extra != nil) && !d.isExcused() {
			all = append(all, d)
		}
	}
	return all
}

// CompareExactly is like Compare, but also reports tokens that are ahead and keys that have expired.
func CompareExactly(serial, now []Row) []Difference {
	exact := func(rows []Row) (all []Row) {
		if !slices.ContainsFunc(rows, Row.isLenient) {
			return rows
		}
		for _, r := range rows {
			if len(r.Counters) > 0 {
				r.Values = maps.Clone(r.Values)
				for column := range r.Counters {
					r.Values[column] = r.value(column)
				}
			}
			r.Counters, r.Spare, r.Expires = nil, false, false
			all = append(all, r)
		}
		return all
	}
	return Compare(exact(serial), exact(now))
}

// pairRows returns a Difference for each table.
func pairRows(serial, now []Row) (all []Difference) {
	tables := map[string]*Difference{}
	of := func(r Row) *Difference {
		if tables[r.Table] == nil {
			tables[r.Table] = &Difference{Table: r.Table}
		}
		return tables[r.Table]
	}
	now = lowestFirst(now)
	unpaired, paired := map[uint64][]int{}, make([]bool, len(now))
	for i, r := range now {
		d, h := of(r), r.Hash()
		d.Now, unpaired[h] = append(d.Now, r), append(unpaired[h], i)
	}
	for _, r := range lowestFirst(serial) {
		d, h := of(r), r.Hash()
		d.Serial = append(d.Serial, r)
		like := unpaired[h]
		n := slices.IndexFunc(like, func(i int) bool { return now[i].matches(r) })
		if n < 0 {
			d.Missing = append(d.Missing, r)
			continue
		}
		paired[like[n]] = true
		copy(like[1:], like[:n])
		unpaired[h] = like[1:]
	}
	for i, r := range now {
		if !paired[i] {
			of(r).Extra = append(of(r).Extra, r)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(tables)) {
		all = append(all, *tables[name])
	}
	return all
}

var seed = maphash.MakeSeed()

// Hash is equal for rows that may match.
func (r Row) Hash() uint64 {
	h := maphash.Comparable(seed, [2]string{r.Table, r.Change})
	for column, value := range r.Values {
		h += maphash.Comparable(seed, [2]string{column, value})
	}
	return h
}

// lowestFirst orders rows so that each row of a serial run takes the lowest counters and times that match it.
func lowestFirst(rows []Row) []Row {
	sum := func(r Row) (n int64) {
		for _, counter := range r.Counters {
			n += counter
		}
		for _, d := range r.Ahead {
			n += d[1]
		}
		return n
	}
	if !slices.ContainsFunc(rows, func(r Row) bool { return sum(r) != 0 }) {
		return rows
	}
	return slices.SortedStableFunc(slices.Values(rows), func(a, b Row) int { return cmp.Compare(sum(a), sum(b)) })
}

// keyColumn names the key that a row of a key-value store belongs to.
const keyColumn = "key"

// memberColumn names the element or the field of a key that has several rows.
const memberColumn = "member"

// isReceipt reports whether a row is a receipt: a short-lived key with a generated name, which the release of a lock
// has added. Redisson's unlock latch is one. A receipt has a single row, so two equal rows come from two releases.
func (r Row) isReceipt() bool {
	_, isPart := r.Values[memberColumn]
	isWholeNewKey := r.Change == Added && !isPart
	hasGeneratedName := strings.Contains(r.Values[keyColumn], Varies)
	isAddedByRelease := r.OfRelease && isWholeNewKey
	isThrowaway := hasGeneratedName && r.ExpiresSoon()
	return isAddedByRelease && isThrowaway
}

// isExcused reports whether all extra rows are spare, and all missing ones belong to keys that the story lacks as a whole.
func (d Difference) isExcused() bool {
	if slices.ContainsFunc(d.Extra, func(r Row) bool { return !r.Spare }) {
		return false
	}
	exists := map[string]bool{} // for the keys that the story has changed
	for _, r := range d.Now {
		exists[r.Values[keyColumn]] = r.Change != Removed || !r.Spare
	}
	return !slices.ContainsFunc(d.Missing, func(r Row) bool {
		if r.isReceipt() {
			return false
		}
		there, changed := exists[r.Values[keyColumn]]
		return !r.Expires || there || !changed && r.Change != Added
	})
}

// MayBeChance reports whether the rows differ only in generated values. Two of those may be equal by chance.
func (d Difference) MayBeChance() bool {
	return d.Columns() != nil && !slices.ContainsFunc(d.Columns(), func(column string) bool {
		return !strings.Contains(d.Missing[0].value(column), Varies)
	})
}

// Outside reports whether the rows are calls of the outside API.
func (d Difference) Outside() bool { return slices.Concat(d.Now, d.Serial)[0].Change == Called }

// Columns returns the columns in which the first missing row differs from the first extra one, with the times last. It
// returns nil if the number of rows differs.
func (d Difference) Columns() []string {
	if len(d.Missing) != len(d.Extra) {
		return nil
	}
	a, b := d.Missing[0], d.Extra[0]
	all := slices.Compact(slices.Sorted(slices.Values(append(a.columns(), b.columns()...))))
	return slices.DeleteFunc(d.timesLast(all), func(column string) bool {
		if d, isTime := a.Ahead[column]; isTime {
			return d.Meets(b.Ahead[column]) && a.Values[column] == b.Values[column]
		}
		return a.value(column) == b.value(column)
	})
}

// timestamp matches a value that ends with a time of day, perhaps as part of a line NAME=VALUE.
var timestamp = regexp.MustCompile(`(^|=)\d{4}-\d\d-\d\d[ T]\d\d:\d\d:[\d.:+Z -]+$`)

// isTime reports whether a column has a timestamp, or a generated value without a note, in a row that differs.
func (d Difference) isTime(column string) bool {
	return slices.ContainsFunc(slices.Concat(d.Missing, d.Extra), func(r Row) bool {
		return r.value(column) == Varies || timestamp.MatchString(r.value(column))
	})
}

// timesLast moves the columns with times behind the others. A time usually only follows from another change.
func (d Difference) timesLast(columns []string) []string {
	var others, times []string
	for _, column := range columns {
		if d.isTime(column) {
			times = append(times, column)
		} else {
			others = append(others, column)
		}
	}
	return append(others, times...)
}

// Names returns the columns that differ, as TABLE.COLUMN, with the times last. If the number of added or removed rows differs, it returns the table.
func (d Difference) Names() (names []string) {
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
	for _, column := range d.timesLast(slices.Sorted(maps.Keys(columns))) {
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
		columns = d.timesLast(slices.Sorted(maps.Keys(odd[0].Was)))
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
