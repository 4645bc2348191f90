package normalize

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// null stands for the value of a column that an update has cleared.
const null = "NULL"

// columnOf returns the column for the path name in c. It drops array indexes: "items[0].price" becomes "items.price".
func columnOf(c contents.Change, name string) column {
	plain := ""
	for {
		before, rest, _ := strings.Cut(name, "[")
		after, isIndex := strings.CutPrefix(strings.TrimLeft(rest, "0123456789"), "]")
		if !isIndex {
			return column{table: c.Table, name: plain + name}
		}
		plain += before
		name = after
	}
}

// isKey reports whether the path name is in a column that identifies the row of c.
func isKey(c contents.Change, name string) bool {
	base, _, _ := strings.Cut(columnOf(c, name).name, ".")
	return slices.Contains(c.Key, base)
}

func isUpdate(c contents.Change) bool { return c.Old != nil && c.New != nil }

// changeOf returns the word with which reports describe c, such as servicelog.Added.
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

// valuesOf returns the values that c affects: the whole of an added or removed row, or the key and the changed columns
// of an updated row.
func valuesOf(c contents.Change) contents.Row {
	if c.New == nil {
		return c.Old
	}
	if c.Old == nil {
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

// wholeOf returns all new values of the row of c, or the old values if c removes the row.
func wholeOf(c contents.Change) contents.Row {
	if c.New == nil {
		return c.Old
	}
	return c.New
}

// identity returns a text that identifies the row of c by its server, table and key.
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

// isNumber reports whether value is a number. A Unix time does not count as a number.
func isNumber(value string) bool {
	_, err := strconv.ParseFloat(value, 64)
	return err == nil && hasDigit(value) && !isTime(value)
}

// rise returns how much c has added to the column name, or 0 if the new value is not an integer.
// A missing old value counts as 0.
func rise(c contents.Change, name string) int {
	old, _ := strconv.Atoi(c.Old[name])
	if now, err := strconv.Atoi(c.New[name]); err == nil {
		return now - old
	}
	return 0
}

// with sets m[key] to value and returns m. It allocates the map if m is nil.
func with[V any](m map[string]V, key string, value V) map[string]V {
	if m == nil {
		m = map[string]V{}
	}
	m[key] = value
	return m
}
