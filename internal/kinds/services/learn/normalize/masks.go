package normalize

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
)

// masks gives names and values the form that reports may have. What differs stays different.
type masks struct {
	hide      func(string) string
	aliases   map[string]int       // numbers for the values that cannot be shown
	namesakes map[string][]string  // the names that have the same masked form
	names     map[string]string    // a cache of showName
	values    map[[3]string]string // a cache of show, by table, column and value
}

// mostCached limits the caches for rows and values.
const mostCached = 100_000

func newMasks(hide func(string) string) masks {
	return masks{hide, map[string]int{}, map[string][]string{}, map[string]string{}, map[[3]string]string{}}
}

// showName returns the name of a table or a column as reports may have it.
func (m masks) showName(name string) string {
	if shown, known := m.names[name]; known {
		return shown
	}
	shown := strings.ToValidUTF8(m.hide(name), "?")
	if shown != name {
		if m.namesakes[shown] = append(m.namesakes[shown], name); slices.Index(m.namesakes[shown], name) > 0 { // the first keeps the name that the calls have for it
			shown = fmt.Sprintf("%s#%d", shown, len(m.namesakes[shown]))
		}
	}
	m.names[name] = shown
	return shown
}

func isSecret(c contents.Change, name, value string) bool {
	switch {
	case value == servicelog.Varies || value == null:
		return false
	case name == contents.KeyColumn: // in a store it names the row, and in a call it is the key of the API
		return c.Server == servicelog.API
	case name == contents.ValueColumn:
		name = c.Table
	}
	return secret.IsField(name, value)
}

// show returns a value as reports may have it.
func (m masks) show(c contents.Change, name, value string) string {
	const longest = 60
	at := [3]string{c.Table, name, value}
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
