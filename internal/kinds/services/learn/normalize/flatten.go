package normalize

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// flatten returns changes with a column for each value inside JSON, such as "cart.items[0].price".
// If no row contains JSON, the result is the same slice.
func flatten(changes Changes) Changes {
	if !slices.ContainsFunc(changes, func(c contents.Change) bool { return hasJSON(c.Old) || hasJSON(c.New) }) {
		return changes
	}
	flat := make(Changes, len(changes))
	for i, c := range changes {
		flat[i] = flattenChange(c)
	}
	return flat
}

func flattenChange(c contents.Change) contents.Change {
	c.Old = flattenRow(c.Old)
	c.New = flattenRow(c.New)
	return c
}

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

func hasJSON(row contents.Row) bool {
	for _, text := range row {
		if mayBeJSON(text) {
			return true
		}
	}
	return false
}

func mayBeJSON(text string) bool { return text != "" && (text[0] == '{' || text[0] == '[') }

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

// addValue stores each leaf of the JSON value in row, under a path that begins with name.
// A string that contains JSON is decoded too. A null adds nothing.
func addValue(row contents.Row, name string, value any) {
	switch v := value.(type) {
	case nil:
	case map[string]any:
		for i, field := range slices.Sorted(maps.Keys(v)) {
			path := name + "." + field
			if looksGenerated(field) {
				path = fmt.Sprintf("%s[%d]", name, i) // an id in the path would make a new column in every run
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
		_ = d.Decode(&inner) // json.Valid has accepted the text
		addValue(row, name, inner)
	default:
		row[name] = fmt.Sprint(v)
	}
}

// longID is the least length at which a name with digits counts as a generated id.
const longID = 10

func looksGenerated(name string) bool {
	return len(name) >= longID && hasDigit(name) && contents.Pattern(name) == "*"
}
