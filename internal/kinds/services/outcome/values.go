package outcome

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// null is the value of a column that has lost its value.
const null = "NULL"

// flatten returns the changes with a column for each value inside JSON, such as "cart.items[0].price".
func flatten(changes Changes) Changes {
	all := slices.Clone(changes)
	for i, c := range all {
		all[i].Old, all[i].New = flattenRow(c.Old), flattenRow(c.New)
	}
	return all
}

func flattenRow(row contents.Row) contents.Row {
	if row == nil {
		return nil
	}
	flat := contents.Row{}
	for name, text := range row {
		addValue(flat, name, text)
	}
	return flat
}

// Fields returns the values in a JSON object by their paths, such as "user.id".
func Fields(object string) map[string]string {
	fields := map[string]string{}
	for name, value := range flattenRow(contents.Row{"": strings.TrimSpace(object)}) {
		if path, ok := strings.CutPrefix(name, "."); ok {
			fields[path] = value
		}
	}
	return fields
}

// longID is the length from which a generated value does not occur twice by chance.
const longID = 10

func addValue(row contents.Row, name string, value any) {
	switch v := value.(type) {
	case nil:
	case map[string]any:
		for i, field := range slices.Sorted(maps.Keys(v)) {
			path := name + "." + field
			if len(field) >= longID && strings.ContainsAny(field, "0123456789") && contents.Pattern(field) == "*" {
				path = fmt.Sprintf("%s[%d]", name, i) // the field is a generated id
			}
			addValue(row, path, v[field])
		}
	case []any:
		for i, item := range v {
			addValue(row, fmt.Sprintf("%s[%d]", name, i), item)
		}
	case string:
		if strings.IndexAny(v, "{[") != 0 || !json.Valid([]byte(v)) {
			row[name] = v
			return
		}
		var inner any
		d := json.NewDecoder(strings.NewReader(v))
		d.UseNumber()
		_ = d.Decode(&inner) // it is valid
		addValue(row, name, inner)
	default:
		row[name] = fmt.Sprint(v)
	}
}

var index = regexp.MustCompile(`\[\d+\]`)

func columnOf(c contents.Change, name string) column {
	if strings.Contains(name, "[") {
		name = index.ReplaceAllString(name, "")
	}
	return column{c.Table, name}
}

func isKey(c contents.Change, name string) bool {
	base, _, _ := strings.Cut(columnOf(c, name).name, ".")
	return slices.Contains(c.Key, base)
}

func isUpdate(c contents.Change) bool { return c.Old != nil && c.New != nil }

func changeOf(c contents.Change) string {
	switch {
	case c.Server == servicelog.API:
		return servicelog.Called
	case c.Old == nil:
		return servicelog.Added
	case c.New == nil:
		return servicelog.Removed
	}
	return servicelog.Changed
}

// valuesOf returns a row that came or went. Of an updated row, it returns the key and what has changed.
func valuesOf(c contents.Change) contents.Row {
	if c.New == nil {
		return c.Old
	}
	values := maps.Clone(c.New)
	for name, old := range c.Old {
		if now, exists := values[name]; !exists {
			values[name] = null
		} else if now == old && !isKey(c, name) {
			delete(values, name)
		}
	}
	return values
}

var unixTime = regexp.MustCompile(`^([12]\d{9})(?:\.(\d+)|(\d{3}|\d{6}|\d{9}))?$`)

// timeOf reads a timestamp or a Unix time. One without a zone is in UTC or in local time, whichever is nearer to now.
func timeOf(value string, now time.Time) (_ time.Time, ok bool) {
	if m := unixTime.FindStringSubmatch(value); m != nil {
		seconds, _ := strconv.ParseFloat(m[1]+"."+m[2]+m[3], 64)
		return time.UnixMilli(int64(seconds * 1e3)), true
	}
	value = strings.Replace(value, " ", "T", 1)
	if t, err := time.Parse(time.RFC3339, value); err == nil {
		return t, true
	}
	const layout = "2006-01-02T15:04:05"
	t, err := time.Parse(layout, value)
	if local, _ := time.ParseInLocation(layout, value, now.Location()); local.Sub(now).Abs() < t.Sub(now).Abs() {
		t = local
	}
	return t, err == nil
}

func isTime(value string) bool {
	_, ok := timeOf(value, time.Time{})
	return ok
}

// OnlyTimes reports whether a change only moves timestamps in a row, as a heartbeat does.
func OnlyTimes(c contents.Change) bool {
	for name, value := range valuesOf(c) {
		if !isTime(value) && !isKey(c, name) {
			return false
		}
	}
	return isUpdate(c)
}
