package normalize

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// null is the value of a column that has lost its value.
const null = "NULL"

// flatten returns the changes with a column for each value inside JSON, such as "cart.items[0].price".
func flatten(changes Changes) Changes {
	if !slices.ContainsFunc(changes, func(c contents.Change) bool { return hasJSON(c.Old) || hasJSON(c.New) }) {
		return changes
	}
	all := slices.Clone(changes)
	for i, c := range all {
		all[i].Old, all[i].New = flattenRow(c.Old), flattenRow(c.New)
	}
	return all
}

func hasJSON(row contents.Row) bool {
	for _, text := range row {
		if mayBeJSON(text) {
			return true
		}
	}
	return false
}

func mayBeJSON(text string) bool { return text != "" && (text[0] == '{' || text[0] == '[') }

func flattenRow(row contents.Row) contents.Row {
	if !hasJSON(row) {
		return row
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

// longID is the length from which a name with digits is taken for a generated one.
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
		if !mayBeJSON(v) || !json.Valid([]byte(v)) {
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

// columnOf returns the column of a value, which is its path without the indexes.
func columnOf(c contents.Change, name string) column {
	plain := ""
	for {
		before, rest, _ := strings.Cut(name, "[")
		after, isIndex := strings.CutPrefix(strings.TrimLeft(rest, "0123456789"), "]")
		if !isIndex {
			return column{c.Table, plain + name}
		}
		plain, name = plain+before, after
	}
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
	} else if c.Old == nil {
		return c.New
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

// wholeOf returns all values of a row: the new ones, unless it was removed.
func wholeOf(c contents.Change) contents.Row {
	if c.New == nil {
		return c.Old
	}
	return c.New
}

// identity is the same for all changes of one row.
func identity(c contents.Change) string {
	parts := []string{c.Server, c.Table}
	for _, name := range c.Key {
		parts = append(parts, wholeOf(c)[name])
	}
	return strings.Join(parts, "\x00")
}

// SameRow reports whether two changes concern the same row.
func SameRow(a, b contents.Change) bool { return identity(a) == identity(b) }

func hasDigit(text string) bool { return strings.ContainsAny(text, "0123456789") }

// isNumber reports whether a value is a number, and no time.
func isNumber(value string) bool {
	_, err := strconv.ParseFloat(value, 64)
	return err == nil && hasDigit(value) && !isTime(value)
}

// rise returns by how much a column has grown, or 0 if it has no whole number. What did not exist was 0.
func rise(c contents.Change, name string) int {
	old, _ := strconv.Atoi(c.Old[name])
	if now, err := strconv.Atoi(c.New[name]); err == nil {
		return now - old
	}
	return 0
}
