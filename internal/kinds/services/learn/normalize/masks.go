package normalize

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
)

// masks prepares names and values for reports: it hides secrets and shortens long values.
// A suffix such as "#2" keeps different originals different, so that masking hides no damage.
type masks struct {
	hide      func(string) string
	aliases   map[string]int    // the suffix of each value that was masked or shortened
	namesakes map[string]int    // for each masked name, how many originals it stands for
	names     map[string]string // the results of showName
	values    map[cell]string   // cached results of show
}

// cell is a value in a column of a table.
type cell struct{ table, name, value string }

// mostCached limits the number of entries in the cache of rows, and in the cache of values.
const mostCached = 100_000

func newMasks(hide func(string) string) masks {
	return masks{
		hide:      hide,
		aliases:   map[string]int{},
		namesakes: map[string]int{},
		names:     map[string]string{},
		values:    map[cell]string{},
	}
}

// showName returns the name of a table or a column with its secrets hidden.
func (m masks) showName(name string) string {
	if shown, known := m.names[name]; known {
		return shown
	}
	shown := strings.ToValidUTF8(m.hide(name), "?")
	if shown != name {
		m.namesakes[shown]++
		// The first name gets no suffix, so that it equals the masked name in the recorded calls.
		if count := m.namesakes[shown]; count > 1 {
			shown = fmt.Sprintf("%s#%d", shown, count)
		}
	}
	m.names[name] = shown
	return shown
}

// isSecret reports whether value is a secret, judging by the name of its column or its key.
func isSecret(c contents.Change, name, value string) bool {
	switch {
	case value == servicelog.Varies || value == null:
		return false
	case name == contents.KeyColumn: // "key" identifies a row in a store, but is a credential in an outside call
		return c.Server == servicelog.API
	case name == contents.ValueColumn:
		name = c.Table
	}
	return secret.IsField(name, value)
}

// show returns value, from the named column of c, with its secrets hidden and its length limited.
func (m masks) show(c contents.Change, name, value string) string {
	const longest = 60
	at := cell{table: c.Table, name: name, value: value}
	if shown, known := m.values[at]; known {
		return shown
	}
	shown := strings.ToValidUTF8(secret.HideFieldsAtStart(m.hide(value), longest), "?")
	if isSecret(c, name, value) {
		shown = secret.Mask
	} else if runes := []rune(shown); len(runes) > longest {
		shown = string(runes[:longest]) + "..."
	}
	if shown != value {
		m.aliases[value] = cmp.Or(m.aliases[value], len(m.aliases)+1)
		shown = fmt.Sprintf("%s#%d", shown, m.aliases[value])
	}
	if len(m.values) < mostCached {
		m.values[at] = shown
	}
	return shown
}
