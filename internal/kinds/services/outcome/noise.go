package outcome

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// noisy is a place for noise. The key of an old row is apart from that of a new one, which is often generated.
type noisy struct {
	column
	oldKey bool
}

func noisyOf(c contents.Change, name string) noisy {
	return noisy{columnOf(c, name), c.Old != nil && isKey(c, name)}
}

// noise describes the values of a column that have differed between equal runs.
type noise struct {
	short   bool     // some were short; otherwise the column's short values still count
	untimed bool     // some were no times at a fixed distance from now
	loose   bool     // some were no ids of new rows
	targets []string // the tables of those rows
}

// harmlessNumber matches the names of columns whose numbers may differ without a cache.
var harmlessNumber = regexp.MustCompile(`(?:Id|ID|Ms)$|(?i)((^|[^a])id|port|(^|[^a-z])ms|seq|sequence|rev|time|_at|_by|nonce|owner)$|duration|elapsed|latency|rand`)

// Learn takes the changes of two equal runs, and learns that their differences are noise. suspect
// describes a number in an old row that differs, as a balance does if a copy has cached it.
func (f *Filter) Learn(first, second Changes) (learnt bool, suspect string) {
	first, second = flatten(first), flatten(second)
	was, now := columnsOf(first), columnsOf(second)
	varying := map[noisy]bool{}
	for at, values := range now {
		varying[at] = was[at] != nil && !slices.Equal(was[at], values)
	}
	for _, c := range second {
		for name, value := range valuesOf(c) {
			at := noisyOf(c, name)
			if _, seen := slices.BinarySearch(was[at], value); seen || !varying[at] {
				continue
			}
			if f.noise[at] == nil {
				if f.noise[at], learnt = (&noise{}), true; f.mayBeCached(c, name) {
					suspect = fmt.Sprintf("%s is %s instead of %s", at, f.show(c, name, value), f.show(c, name, was[at][0]))
				}
			}
			n := f.noise[at]
			n.short = n.short || len(value) < longID
			n.untimed = n.untimed || !slices.ContainsFunc(was[at], func(other string) bool { return f.closeTimes(value, other) })
			if n.loose {
				continue
			}
			if target := findTarget(c, name, value, second, func(key noisy) bool { return varying[key] }); target == nil {
				n.loose = true
			} else if !slices.Contains(n.targets, target.Table) {
				n.targets = append(n.targets, target.Table)
			}
		}
	}
	return learnt, suspect
}

// mayBeCached reports whether a column is an amount in an old row, which has no good reason to vary.
func (f *Filter) mayBeCached(c contents.Change, name string) bool {
	return isAmount(name, c.New[name]) && !isKey(c, name) && !isCounterColumn(c, name) && isUpdate(c) && !f.IsQueue(c.Table) && !f.skips(c, "") && !f.skips(c, name)
}

// isAmount reports whether the value of a column is a number, and no time, id or version.
func isAmount(name, value string) bool {
	_, err := strconv.ParseFloat(value, 64)
	return err == nil && !isTime(value) && !harmlessNumber.MatchString(name) && !counterName.MatchString(name)
}

// columnsOf returns the sorted, distinct values of each column. It includes those that an update has left alone,
// because a timestamp in seconds or the name of a copy may be the old one by chance.
func columnsOf(changes Changes) map[noisy][]string {
	all := map[noisy][]string{}
	for _, c := range changes {
		row := c.New
		if row == nil {
			row = c.Old
		}
		for name, value := range row {
			all[noisyOf(c, name)] = append(all[noisyOf(c, name)], value)
		}
	}
	for at, values := range all {
		slices.Sort(values)
		all[at] = slices.Compact(values)
	}
	return all
}

func (f *Filter) closeTimes(a, b string) bool {
	s, timed := timeOf(a, f.Now)
	t, _ := timeOf(b, f.Now)
	return timed && s.Sub(t).Abs() < time.Hour
}

// findTarget returns the new row whose generated key is a value, or nil. Sequences of different tables often
// have the same numbers, so the name of the column must tell the table of a short id.
func findTarget(from contents.Change, name, value string, all Changes, generated func(noisy) bool) *contents.Change {
	stem := strings.TrimRight(strings.TrimSuffix(strings.ToLower(name[strings.LastIndex(name, ".")+1:]), "id"), "_y")
	for i, c := range all {
		if c.Old != nil || len(c.Key) != 1 || c.New[c.Key[0]] != value || c.Table == from.Table && isKey(from, name) {
			continue
		}
		named := stem != "" && regexp.MustCompile(regexp.QuoteMeta(stem)+`(?:y|ies|e?s)?$`).MatchString(strings.ToLower(c.Table))
		if generated(noisyOf(c, c.Key[0])) && (len(value) >= longID && !isTime(value) || named) {
			return &all[i]
		}
	}
	return nil
}

// rename returns what stands for a value in comparisons. The id of a new row becomes a description of
// that row, so that a reference to the wrong one still shows.
func (f *Filter) rename(c contents.Change, name, value string, others Changes) string {
	n := f.noise[noisyOf(c, name)]
	if n == nil || value == null || !n.short && len(value) < longID/2 {
		return value
	}
	if !n.loose && others != nil {
		target := findTarget(c, name, value, others, func(at noisy) bool { return slices.Contains(n.targets, at.table) })
		if target == nil {
			return value
		}
		r, _ := f.row(*target, nil)
		return fmt.Sprintf("(new in %s: %s)", r.Table, list(r.Values))
	}
	f.left[columnOf(c, name).String()] = isNoise
	// Usual periods are whole hours, so none ends near the boundary between two days.
	const day, slack = 24 * time.Hour, 7*time.Hour + 40*time.Minute
	if t, _ := timeOf(value, f.Now); !n.untimed && t.Sub(f.Now) > day-slack {
		return fmt.Sprintf("today + %d days", (t.Sub(f.Now)+slack)/day)
	}
	return servicelog.Varies
}
